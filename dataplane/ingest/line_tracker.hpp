#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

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

    /// Whether the datagram begins where the line has got to, beyond the first numbers, and nothing is in doubt.
    [[nodiscard]] bool is_continued_by(const Header& header) const {
        return header.number == high_ && header.number >= kLowNumbers && header.session == session_ &&
               doubt_ == Doubt::none && !header.is_retransmission;
    }
    /// Before the first advance() in that run.
    void enter(Run run, const Datagram& first);
    void advance(const Datagram& datagram) {
        const Header& header = datagram.header;
        if (header.number != high_ || header.number < kLowNumbers) [[unlikely]] {
            return advance_any(datagram);
        }
        continue_with(header);
    }
    /// advance() for a datagram that begins at high(), beyond the first numbers.
    void continue_with(const Header& header) {
        latest_ = header.number;
        latest_end_ = high_ = header.end();
        below_high_ = 0;
    }
    /// Whether the datagram goes back to the first numbers, and is no late copy of one that had them.
    [[nodiscard]] bool starts_over(const Datagram& datagram) const {
        return datagram.header.number < kLowNumbers &&
               ((datagram.header.number < latest_ && datagram.at > low_until_) ||
                (fingerprint_at(datagram) != 0 && !is_copy(datagram)));
    }
    /// Whether the line has had the same bytes in this run. It knows that only of the first numbers.
    [[nodiscard]] bool is_copy(const Datagram& datagram) const;
    /// Whether the line has once had `number`, but has since gone on steadily, or far, below it. It then forgets that.
    [[nodiscard]] bool has_withdrawn(std::uint64_t number);
    /// Counts a heartbeat. Those that state the same number are counted from 1.
    void count_heartbeat(std::uint64_t number) {
        heartbeats_ = heartbeats_at(number) + 1;
        heartbeat_number_ = number;
    }
    [[nodiscard]] std::uint32_t heartbeats_at(std::uint64_t number) const {
        return number == heartbeat_number_ ? heartbeats_ : 0;
    }

    // — the datagram in doubt —

    [[nodiscard]] Doubt doubt() const { return doubt_; }
    /// Valid until the next hold().
    [[nodiscard]] const Datagram& held() const { return held_; }
    void hold(const Datagram& datagram, Doubt doubt);
    void release() { doubt_ = Doubt::none; }
    /// Whether the datagram goes on from the one that is held. `its`: the doubt about the datagram itself.
    [[nodiscard]] bool confirms(const Datagram& datagram, Doubt its) const;

    /// The first time since the ingest's last progress at which the line has brought only what was known.
    protocol::Time useless_since;

private:
    void advance_any(const Datagram& datagram);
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
    std::uint64_t heartbeat_number_ = 0;
    std::uint32_t heartbeats_ = 0;
    protocol::Time low_until_;  ///< until then, a low number may be a late copy
    Datagram held_;
    std::span<std::byte> slot_;
    LineCounters* counters_;
    std::array<std::uint32_t, kLowNumbers> fingerprints_{};  ///< by number; 0: none
};

}  // namespace bowline::dataplane::ingest
