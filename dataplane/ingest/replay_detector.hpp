#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "dataplane/ingest/datagram.hpp"
#include "dataplane/ingest/reorder_buffer.hpp"
#include "dataplane/ingest/run_history.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::ingest {

/// Notices a line that goes on through its old numbers while the feed has nothing new. Each of those datagrams looks
/// like a copy. Together they are a run, such as a capture that is sent to the network again. It keeps the first of
/// them, so that such a run loses none.
///
/// Thread: one. Pure; allocates only in the constructor.
class ReplayDetector {
public:
    static constexpr std::size_t kBytes = ReorderBuffer::kBytesMin;

    /// A datagram with numbers that its line has passed.
    struct Repeat {
        const Datagram& datagram;
        bool is_proved = false;  ///< its session, its send time or its bytes are old too
        bool is_first = false;   ///< it has the first number of its run
    };

    /// `memory` has kBytes, as a ReorderBuffer needs it.
    ReplayDetector(std::size_t lines, std::span<std::byte> memory) : streaks_(lines), kept_(memory) {}

    /// Whether it shows a new run. `quiet_since`: when the feed last had something new.
    [[nodiscard]] bool add(const Repeat& repeat, protocol::Time quiet_since) {
        constexpr protocol::Duration kQuietMin = protocol::Duration::ms(100);
        constexpr std::uint32_t kProvedMin = 16;
        constexpr std::uint32_t kUnprovedMin = 3;
        const Datagram& datagram = repeat.datagram;
        if (datagram.at - quiet_since < kQuietMin) {
            return false;
        }
        Streak& streak = streaks_[datagram.line];
        const bool turns_back = datagram.header.number + kReorderMax < streak.next;
        const bool is_sporadic = repeat.is_proved && streak.count != 0 && datagram.at - streak.at > kUselessMax;
        if (quiet_since != quiet_since_ || turns_back || is_sporadic) {
            reset();
            quiet_since_ = quiet_since;
        }
        if (streak.count == 0) {
            streak = {.since = datagram.at, .is_from_first = repeat.is_first};
        }
        streak.count += datagram.header.end() > streak.next ? 1U : 0U;
        streak.next = std::max(streak.next, datagram.header.end());
        streak.at = datagram.at;
        const protocol::Time since = streak.is_from_first ? quiet_since : streak.since;
        if (streak.count >= (repeat.is_proved ? kProvedMin : kUnprovedMin) && datagram.at - since > kUselessMax) {
            return true;
        }
        static_cast<void>(kept_.add(datagram, 0));  // what does not fit becomes a gap
        return false;
    }
    /// The line has brought a datagram that is no repeat.
    void on_other(std::uint16_t line) { streaks_[line] = {}; }
    /// The repeats of all lines before the one that has shown the run.
    [[nodiscard]] ReorderBuffer& kept() { return kept_; }
    void reset() {
        std::ranges::fill(streaks_, Streak());
        kept_.clear();
    }

private:
    struct Streak {
        protocol::Time since = {};
        bool is_from_first = false;
        std::uint32_t count = 0;  ///< of the datagrams that have raised `next`
        std::uint64_t next = 0;
        protocol::Time at = {};  ///< of its latest datagram
    };

    std::vector<Streak> streaks_;  ///< by line
    ReorderBuffer kept_;
    protocol::Time quiet_since_;
};

}  // namespace bowline::dataplane::ingest
