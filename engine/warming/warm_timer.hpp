#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "protocol/time.hpp"

namespace bowline::engine {

/// The code that a dry run keeps warm.
enum class WarmPath : std::uint8_t { unicast, topics, ingest };

/// When an engine makes a dry run, and of which path. The paths take turns, so that a message waits for at most one of
/// them. A send to a peer or a datagram has kept its path warm, which is then left out. That of topics never is,
/// since messages may flow in only one of its directions.
///
/// Thread: the owner. Pure.
class WarmTimer {
public:
    /// Each dry run may delay a message. So while there is traffic, only one in this many intervals has one.
    static constexpr std::uint32_t kIntervalsBesideTraffic = 4;

    /// What has happened since the last on_due().
    struct Traffic {
        std::uint64_t packets = 0;  ///< all that have moved so far
        bool has_sent = false;      ///< to a peer
        bool had_topics = false;    ///< messages, also of ingests
        bool had_datagrams = false;
    };

    /// Never due.
    WarmTimer() = default;
    /// 0: never due.
    explicit WarmTimer(protocol::Duration interval)
        : due_(interval.ns() > 0 ? protocol::Time() : protocol::Time::never()), interval_(interval) {}

    [[nodiscard]] bool is_on() const { return !due_.is_never(); }
    [[nodiscard]] bool is_due(protocol::Time now) const { return now >= due_; }
    /// Begins the next interval, and returns the path to run, if any. `is_in_use(path)`: whether the node has it.
    template <typename IsInUse>
    [[nodiscard]] std::optional<WarmPath> on_due(protocol::Time now, const Traffic& traffic, IsInUse is_in_use) {
        due_ = now + interval_;
        const bool is_silent =
            std::exchange(packets_, traffic.packets) == traffic.packets && !traffic.has_sent && !traffic.had_topics;
        if (!is_silent && ++skipped_ < kIntervalsBesideTraffic) {
            return std::nullopt;
        }
        skipped_ = 0;
        for (std::size_t tries = 0; tries != kPaths; ++tries) {
            latest_ = static_cast<WarmPath>((static_cast<std::size_t>(latest_) + 1) % kPaths);
            const bool is_warm =
                latest_ == WarmPath::unicast ? traffic.has_sent : latest_ == WarmPath::ingest && traffic.had_datagrams;
            if (!is_warm && is_in_use(latest_)) {
                return latest_;
            }
        }
        return std::nullopt;
    }

private:
    static constexpr std::size_t kPaths = 3;

    std::uint32_t skipped_ = 0;
    WarmPath latest_ = WarmPath::ingest;
    protocol::Time due_ = protocol::Time::never();
    protocol::Duration interval_;
    std::uint64_t packets_ = 0;
};

}  // namespace bowline::engine
