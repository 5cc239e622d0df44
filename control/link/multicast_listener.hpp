#pragma once

#include <cstdint>
#include <optional>

#include "protocol/random.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/ipv6.hpp"

namespace bowline::control {

/// Decides when to report that we listen to our solicited-node group (MLD, RFC 3810 §6). Without the reports, a
/// snooping switch passes us no neighbour solicitations. Sans-IO; one thread.
class MulticastListener {
public:
    /// At start, and whenever the link returns.
    void join(protocol::Time now);
    /// A query for all multicast groups or for ours.
    void on_query(protocol::Time now, const protocol::wire::ListenerQuery& query, protocol::Random& random);

    /// The report that is due, if any.
    [[nodiscard]] std::optional<protocol::wire::ListenerReport> poll(protocol::Time now);
    [[nodiscard]] protocol::Time next_deadline() const { return deadline_; }

private:
    protocol::Time deadline_ = protocol::Time::never();
    std::uint8_t joins_left_ = 0;
    bool querier_is_version_1_ = false;
};

}  // namespace bowline::control
