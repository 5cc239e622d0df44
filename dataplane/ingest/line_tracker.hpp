#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "dataplane/ingest/counters.hpp"
#include "dataplane/ingest/datagram.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::ingest {

/// A datagram that skips more numbers than this is believed only when its line goes on from there.
inline constexpr std::uint64_t kSkipMax = 10'000;
/// No network lets a datagram overtake this many numbers.
inline constexpr std::uint64_t kReorderMax = 64;
/// Numbers that begin anew are recognized by one below this.
inline constexpr std::uint64_t kLowNumbers = 64;
/// How late a copy of a datagram may come.
inline constexpr protocol::Duration kCopyWithin = protocol::Duration::s(1);

/// A hash of its bytes, which is never 0. The lowest byte is that of its count.
[[nodiscard]] std::uint32_t fingerprint_of(const Datagram& datagram);

/// A datagram's numbers, and when the exchange sent it. Within a run, both rise together.
struct Mark {
    std::uint64_t number = 0;
    std::uint64_t end = 0;
    std::uint64_t sent_ns = 0;  ///< 0: unknown

    [[nodiscard]] bool is_after(const Mark& other) const { return other.sent_ns != 0 && sent_ns > other.sent_ns; }
    /// The same by more than two senders' clocks would explain.
    [[nodiscard]] bool is_long_after(const Mark& other, protocol::Duration time = kCopyWithin) const {
        return is_after(other) && sent_ns - other.sent_ns > static_cast<std::uint64_t>(time.ns());
    }
    /// Whether the numbers have gone back since `other`. If it was sent only just after that, they must have gone back
    /// by more than a wrong number or clock would explain.
    [[nodiscard]] bool begins_anew_after(const Mark& other) const {
        return (is_long_after(other) && number < other.number) ||
               (is_after(other) && number + (number < kLowNumbers ? 0 : kReorderMax) < other.end);
    }
};

/// Where one line has got to in the exchange's numbers. It also holds the one datagram that does not fit there, until
/// the next shows whether the line has moved on or the datagram was wild, like the probation of RFC 3550 §A.1.
///
/// Thread: one. Pure.
class LineTracker {
public:
    enum class Doubt : std::uint8_t {
        none,
        jump,     ///< far ahead in the same run
        restart,  ///< of another session, or the numbers have begun anew
    };

    /// `slot` has kDatagramMax bytes. It and `counters` outlive this.
    LineTracker(std::span<std::byte> slot, LineCounters& counters) : slot_(slot), counters_(&counters) {}

    [[nodiscard]] Run run() const { return run_; }
    [[nodiscard]] std::uint64_t session() const { return session_; }
    /// The number of its latest datagram.
    [[nodiscard]] std::uint64_t latest() const { return latest_; }
    /// The largest end of a datagram in this run; 0 if it has had none.
    [[nodiscard]] std::uint64_t high() const { return high_; }
    /// Its first and its highest datagram in this run. One that skips far does not count. See update_top().
    [[nodiscard]] const Mark& first() const { return first_; }
    [[nodiscard]] const Mark& top() const { return top_; }

    /// Whether the datagram begins where the line has got to, beyond the first numbers, and nothing is in doubt.
    [[nodiscard]] bool is_continued_by(const Header& header) const {
        return header.number == high_ && header.number >= plain_from && header.session == session_ &&
               doubt_ == Doubt::none && !header.is_retransmission;
    }
    /// Before the first advance() in that run.
    void enter(Run run, const Datagram& first);
    void advance(const Datagram& datagram, const Mark& mark);
    /// advance() for a datagram that begins at high(), beyond the first numbers.
    void continue_with(const Header& header) {
        latest_ = header.number;
        latest_end_ = high_ = header.end();
        below_high_ = 0;
    }
    /// After that: the bytes of the datagram's send time, which are decoded only when they are needed.
    void keep_send_time(std::uint64_t word) { kept_send_time_ = word; }
    /// Makes that datagram the top(). False if there is none since the last call.
    bool update_top(const Format& format);
    /// Whether the line has gone beyond those numbers, and not by its last skip.
    [[nodiscard]] bool has_had(const Header& header) const {
        return header.number < high_ && header.end() <= high_ &&
               (header.number < skip_.first || header.number >= skip_.second);
    }
    /// Whether the datagram goes back to the first numbers, too late for a network to have delayed it.
    [[nodiscard]] bool returns_to_low_numbers(const Datagram& datagram) const {
        return datagram.header.number < std::min(kLowNumbers, latest_) && datagram.at > low_until_;
    }
    /// Whether the line has had the same bytes in this run. It knows that only of the first numbers.
    [[nodiscard]] bool is_copy(const Datagram& datagram) const;
    /// Whether it has had other bytes with that number. With `of_same_count`, not if those had more or fewer messages.
    [[nodiscard]] bool contradicts(const Datagram& datagram, bool of_same_count) const;
    /// Whether the line has once had `number`, but has since gone on steadily, or far, below it. It then forgets that.
    [[nodiscard]] bool has_withdrawn(std::uint64_t number);
    /// Forgets the latest datagram, if it has skipped far and this one goes on from before it.
    void forget_skip(const Header& header);

    // — the datagram in doubt —

    [[nodiscard]] Doubt doubt() const { return doubt_; }
    /// Valid until the next hold().
    [[nodiscard]] const Datagram& held() const { return held_; }
    void hold(const Datagram& datagram, Doubt doubt);
    void release() { doubt_ = Doubt::none; }
    /// Whether the datagram goes on from the one that is held. `is_doubted`: it does not fit the line either.
    [[nodiscard]] bool confirms(const Datagram& datagram, bool is_doubted) const;

    protocol::Time heard_at;  ///< not counting the datagrams of Arbiter::take_if_next()
    /// When it began or returned with numbers that its run had passed long before, and which may be of a later run.
    std::optional<protocol::Time> early_at;
    std::uint64_t plain_from = kLowNumbers;  ///< is_continued_by() no lower number

private:
    [[nodiscard]] std::uint32_t fingerprint_at(const Datagram& datagram) const {
        const Header& header = datagram.header;
        return header.number < kLowNumbers && !header.is_heartbeat() ? fingerprints_[header.number] : 0;
    }

    Run run_ = 0;
    Doubt doubt_ = Doubt::none;
    std::uint32_t below_high_ = 0;  ///< consecutive datagrams in a row that have ended before `high_`
    std::uint64_t session_ = 0;
    std::uint64_t latest_ = 0;
    std::uint64_t latest_end_ = 0;
    std::uint64_t high_ = 0;
    Mark first_;
    Mark top_;
    std::pair<std::uint64_t, std::uint64_t> skip_;  ///< the last one: from and to
    std::uint64_t kept_send_time_ = 0;
    protocol::Time low_until_;  ///< until then, a low number may be a late copy
    Datagram held_;
    std::span<std::byte> slot_;
    LineCounters* counters_;
    std::array<std::uint32_t, kLowNumbers> fingerprints_{};  ///< by number; 0: none
};

}  // namespace bowline::dataplane::ingest
