#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/ingest/arbiter.hpp"
#include "dataplane/ingest/requester.hpp"
#include "dataplane/large_buffer.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::dataplane::ingest::test {

/// A feed on one line, with two request servers whose answers have up to ten messages. It is polled like an Ingest:
/// without a time after each datagram, and with one only at its deadlines. Times are in microseconds.
class RequestedFeed {
public:
    struct Asked {
        std::int64_t at = 0;
        std::uint16_t server = 0;
        std::uint64_t first = 0;
        std::uint16_t count = 0;

        bool operator==(const Asked&) const = default;
    };

    /// The number 1 arrives at once. A hole is requested after 10 ms, and for 200 ms.
    explicit RequestedFeed(std::uint32_t rate = 1000)
        : requester_({.servers = {1, 2}, .rate = rate}, protocol::Duration::ms(200), counters_) {
        arrive(0, 1);
    }

    void arrive(std::int64_t at, std::uint64_t number, std::uint32_t count = 1, std::uint16_t line = 0) {
        const protocol::Time time = protocol::Time::at_ns(at * 1000);
        coming_.emplace(
            time,
            Datagram{
                .bytes = bytes_, .header = {.session = 7, .number = number, .count = count}, .at = time, .line = line});
    }
    /// Until nothing is left to do.
    void run() {
        for (protocol::Time now;;) {
            const protocol::Time due = earlier(arbiter_.deadline(), requester_.deadline());
            if (!coming_.empty() && coming_.begin()->first <= due) {
                const Datagram datagram = coming_.extract(coming_.begin()).mapped();
                now = datagram.at;
                counters_.lines[datagram.line].packets.add();
                if (arbiter_.on_datagram(datagram)) {
                    arbiter_.on_published(datagram);
                }
                serve(protocol::Time::at_ns(-1));
            } else if (due.is_never()) {
                return;
            } else {
                now = std::max(now, due);
                serve(now);
            }
        }
    }
    [[nodiscard]] std::uint64_t missed() const { return counters_.missed.get(); }

    std::array<std::optional<std::int64_t>, 2> round_trips = {100, 100};  ///< by server; none: it is dead
    std::vector<Asked> asked;

private:
    void serve(protocol::Time now) {
        namespace wire = protocol::wire;
        for (auto step = arbiter_.poll(now); step.kind != Arbiter::Step::Kind::none; step = arbiter_.poll(now)) {
            arbiter_.take(step);
        }
        requester_.follow(now, arbiter_);
        for (auto& ring = requester_.requests(); ring.front() != nullptr; ring.pop()) {
            const auto& [bytes, server] = *ring.front();
            const Asked it{now.ns() / 1000, server, wire::load_be32(&bytes[14]), wire::load_be16(&bytes[18])};
            asked.push_back(it);
            if (round_trips[server]) {
                arrive(it.at + *round_trips[server], it.first, std::min<std::uint32_t>(it.count, 10),
                       static_cast<std::uint16_t>(server + 1));
            }
        }
    }

    std::array<std::byte, 20> bytes_{};
    std::multimap<protocol::Time, Datagram> coming_;
    IngestCounters counters_{3};
    LargeBuffer memory_{Arbiter::bytes_for(3, 1U << 20U)};
    Arbiter arbiter_{{.wait = protocol::Duration::ms(10),
                      .retransmission_wait = protocol::Duration::ms(210),
                      .retransmission_lines = 2},
                     memory_.bytes(),
                     counters_};
    Requester requester_;
};

/// An outage while the first server is dead. Returns what is wrong, if anything.
inline std::string fault_of_requests() {
    RequestedFeed feed;
    feed.round_trips[0].reset();
    feed.arrive(0, 1000);
    feed.run();
    for (std::size_t last = 0; last < feed.asked.size(); ++last) {
        for (std::size_t first = 0; first < last; ++first) {
            if (std::cmp_greater(last - first + 1,
                                 Requester::kBurst + (feed.asked[last].at - feed.asked[first].at) / 1000)) {
                return "the requests exceed their rate";
            }
        }
    }
    return feed.missed() != 0 ? "a hole that a server could fill is a gap" : "";
}

}  // namespace bowline::dataplane::ingest::test
