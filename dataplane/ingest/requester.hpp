#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "dataplane/count.hpp"
#include "dataplane/ingest/arbiter.hpp"
#include "dataplane/ingest/counters.hpp"
#include "dataplane/spsc_ring.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::ingest {

/// Decides when to ask which request server of a MoldUDP64 feed for the lowest hole. A server answers with one
/// datagram, and only that tells where the next request begins. So there is one request at a time.
///
/// Thread: the arbiter's, unless noted. Pure; allocates only in the constructor.
class Requester {
public:
    /// So many requests may follow each other at once, after a pause that has saved them up.
    static constexpr std::uint32_t kBurst = 8;
    /// It fills any ordinary datagram, and bounds the answer of a server that sends as many datagrams as it takes.
    static constexpr std::uint64_t kMessagesMax = 1024;

    struct Settings {
        std::vector<std::uint16_t> servers = {};  ///< for each, the ingest's line on which it answers
        std::uint32_t rate = 1000;                ///< requests in a second
        std::function<void()> wake = {};          ///< optional; called when requests() has a new one
    };
    struct Request {
        std::array<std::byte, 20> bytes{};  ///< a Request Packet: the session, the first number and the count
        std::uint16_t server = 0;
    };

    /// Needs a server. `patience`: for how long a hole can be asked for. `counters` outlives this.
    Requester(Settings settings, protocol::Duration patience, const IngestCounters& counters);

    /// Whenever arbiter.poll(now) has no step. With a `now` before the last, as for a poll that must end no wait, it
    /// only updates deadline().
    void follow(protocol::Time now, const Arbiter& arbiter);
    /// When follow() has a request to make. It may be in the past.
    [[nodiscard]] protocol::Time deadline() const { return due_; }

    /// One other thread sends these. Each replaces those before it.
    [[nodiscard]] SpscRing<Request>& requests() { return requests_; }
    /// Any thread.
    [[nodiscard]] std::uint64_t count() const { return count_.get(); }
    /// Any thread: the datagrams that have come from the server's address.
    [[nodiscard]] std::uint64_t answers_of(std::size_t server) const {
        return counters_.lines[settings_.servers[server]].packets.get();
    }

private:
    [[nodiscard]] protocol::Time due_of(const Arbiter::Hole& hole) const;
    void choose_server(bool is_repeat);
    void ask(const Arbiter::Hole& hole);

    SpscRing<Request> requests_{16};
    const Settings settings_;
    const IngestCounters& counters_;
    const protocol::Duration spacing_;
    const protocol::Duration first_timeout_;
    protocol::Time now_;
    protocol::Time due_ = protocol::Time::never();
    protocol::Time rested_at_;            ///< from then on, a whole burst is allowed
    std::optional<std::uint64_t> asked_;  ///< the first number of the last request, while there is a hole
    protocol::Time repeat_at_;
    std::size_t repeats_ = 0;
    std::size_t server_ = 0;
    /// When it is left, unless it has answered. New holes do not put that off, or an outage would keep a dead server.
    protocol::Time leave_at_ = protocol::Time::never();
    std::vector<std::uint64_t> answers_;  ///< by server, at the last request
    Count count_;
};

}  // namespace bowline::dataplane::ingest
