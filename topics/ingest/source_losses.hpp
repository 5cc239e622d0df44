#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "dataplane/ingest/run_history.hpp"
#include "protocol/time.hpp"

namespace bowline::topics {

/// Follows the losses of one source that may include datagrams without numbers, which no later datagram shows. They are
/// reported unless another line was whole at that time. Times in nanoseconds are times of arrival, and not negative.
///
/// Thread: one. Pure.
class SourceLosses {
public:
    /// Its losses that are neither reported nor covered yet.
    struct Loss {
        std::uint64_t count = 0;
        std::int64_t from_ns = 0;
        std::int64_t until_ns = 0;
        protocol::Time seen_at = {};
    };
    /// What another line does for a loss.
    enum class Cover : std::uint8_t { none, undecided, whole };

    /// Another line's own losses are known within this time.
    static constexpr protocol::Duration kKnownWithin = protocol::Duration::s(3);
    /// So long a loss waits for a source that is behind.
    static constexpr protocol::Duration kWaitMax = protocol::Duration::s(10);

    /// Its ingest has begun, or this node has begun to read it.
    void on_started() { began_ns_.reset(); }
    /// So many are missing before its next datagram. `are_drops`: anywhere in the last seconds.
    void on_missing(std::uint64_t count, bool are_drops) {
        missing_ = std::min(missing_ + std::min(count, kCountMax), kCountMax);
        has_drops_ = has_drops_ || are_drops;
    }
    /// `read_from_ns`: what has arrived before this is not wanted.
    void on_datagram(protocol::Time now, std::int64_t stamp_ns, std::int64_t wall_ns, std::int64_t read_from_ns) {
        first_ns_ = first_ns_.value_or(stamp_ns);
        began_ns_ = began_ns_.value_or(stamp_ns);
        if (stamp_ns < read_from_ns) {
            missing_ = 0;
        }
        place_missing(now, stamp_ns, wall_ns);
        reached_ns_ = stamp_ns;
    }
    /// No datagram may follow.
    void on_down(protocol::Time now, std::int64_t wall_ns) { place_missing(now, wall_ns, wall_ns); }

    [[nodiscard]] const std::optional<Loss>& loss() const { return loss_; }
    void on_settled() { loss_.reset(); }

    /// What this source does for that loss of another.
    [[nodiscard]] Cover cover_for(const Loss& loss, protocol::Time now, bool is_down) const {
        const bool is_last_look = now - loss.seen_at >= kWaitMax;
        if (!began_ns_) {
            return is_last_look || (is_down && first_ns_) ? Cover::none : Cover::undecided;
        }
        if (*began_ns_ - kSkewNs > loss.from_ns || (lost_ns_ && *lost_ns_ >= loss.from_ns - kSkewNs)) {
            return Cover::none;
        }
        if (reached_ns_ - kSkewNs >= loss.until_ns && now - loss.seen_at >= kKnownWithin) {
            return Cover::whole;
        }
        if (is_down || is_last_look) {
            return !is_down && reached_ns_ >= loss.until_ns - kSkewNs ? Cover::whole : Cover::none;
        }
        return Cover::undecided;
    }

private:
    static constexpr std::int64_t kSkewNs = dataplane::ingest::kClockSkewMax.ns();
    static constexpr std::uint64_t kCountMax = dataplane::ingest::kNumberMax;

    /// A source whose topic had no room reports its drops before datagrams that have arrived long before those.
    void place_missing(protocol::Time now, std::int64_t stamp_ns, std::int64_t wall_ns) {
        const bool has_drops = std::exchange(has_drops_, false);
        if (missing_ == 0) {
            return;
        }
        const std::int64_t from_ns =
            std::max(reached_ns_ - (has_drops ? kKnownWithin.ns() : 0), first_ns_.value_or(stamp_ns));
        Loss& loss = loss_ ? *loss_ : loss_.emplace(Loss{.from_ns = from_ns, .seen_at = now});
        loss.count = std::min(loss.count + std::exchange(missing_, 0), kCountMax);
        lost_ns_ = loss.until_ns = has_drops ? std::max(stamp_ns, wall_ns) : stamp_ns;
    }

    std::uint64_t missing_ = 0;  ///< since its last datagram
    bool has_drops_ = false;     ///< among those
    std::optional<std::int64_t> first_ns_;
    std::optional<std::int64_t> began_ns_;  ///< of its first datagram since it has last started
    std::optional<std::int64_t> lost_ns_;   ///< the end of its last loss
    std::int64_t reached_ns_ = 0;
    std::optional<Loss> loss_;
};

}  // namespace bowline::topics
