#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>

#include "protocol/random.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/listeners.hpp"

namespace bowline::control {

/// Decides when to report which groups of one family we listen to on one VLAN: the host's side of IGMP (RFC 3376 §5 and
/// §7) and of MLD (RFC 3810 §6 and §8). Without the reports, a snooping switch passes us nothing of a group.
///
/// Sans-IO; one thread. Allocates for each group that is joined.
class MulticastListener {
public:
    explicit MulticastListener(protocol::Random random) : random_(random) {}

    /// A group, and the one source of it that is wanted. Unspecified: all.
    using Channel = std::pair<protocol::wire::IpAddress, protocol::wire::IpAddress>;

    /// Joins those that are new, and leaves the others. Both lists are sorted. `groups` are wanted from all sources.
    void set_groups(protocol::Time now, std::span<const protocol::wire::IpAddress> groups,
                    std::span<const Channel> channels = {});
    /// On a link that is new to us, or may be.
    void join_again(protocol::Time now);
    /// False if it asks for a group that we do not listen to.
    bool on_query(protocol::Time now, const protocol::wire::ListenerQuery& query);
    /// Another host has reported the group in an older version. False if we do not listen to it.
    bool on_others_report(protocol::Time now, protocol::wire::IpAddress group);

    /// A report that is due, if any. A leave comes by itself, so that `bowline share` can hold it back.
    [[nodiscard]] std::optional<protocol::wire::ListenerReport> poll(protocol::Time now);
    [[nodiscard]] protocol::Time next_deadline() const { return deadline_; }

private:
    struct Entry {
        bool is_joined = false;
        std::uint8_t changes_told = 0;  ///< how often `is_joined` has been reported unasked
        protocol::Time change_at = protocol::Time::never();
        protocol::Time answer_at = protocol::Time::never();
    };

    [[nodiscard]] protocol::wire::ListenerVersion version(protocol::Time now) const;
    void follow_querier(protocol::Time now, const protocol::wire::ListenerQuery& query);
    [[nodiscard]] protocol::Duration delay_within(std::uint32_t most_ms);
    [[nodiscard]] std::optional<protocol::wire::ListenerReport> poll_leave(protocol::Time now);
    [[nodiscard]] std::optional<protocol::wire::ListenerReport> poll_joined(protocol::Time now);
    [[nodiscard]] std::size_t room_for(const Channel& channel) const;
    void find_deadline();

    protocol::Random random_;
    std::map<Channel, Entry> groups_;  ///< also those whose leave is still to be told
    protocol::Time deadline_ = protocol::Time::never();
    std::optional<protocol::Time> igmp_1_until_;  ///< such a querier is taken to be there
    std::optional<protocol::Time> older_until_;
    std::uint8_t robustness_ = 2;  ///< the defaults of RFC 3376 §8, until a querier tells its own
    std::uint32_t query_interval_s_ = 125;
};

}  // namespace bowline::control
