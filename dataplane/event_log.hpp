#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "dataplane/control_messages.hpp"
#include "dataplane/large_buffer.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane {

/// A worker's decisions and inputs. event_names.hpp defines each record's `first` and `second`.
enum class LogKind : std::uint8_t {
    none,
    associated,
    dissociated,
    restarted,
    forgotten,
    opened,
    rotated,
    closed,
    peer_opened,
    peer_closed,
    need_first_sent,
    need_first_received,
    admitted,
    excluded,
    view_installed,
    gave_up,
    undelivered,
    // Kinds that can occur on every packet or turn: see EventLog::kRepeat.
    lost,
    timeout,
    window_probe,
    need_first_stale,
    excluded_data,
    stale_ack,
    stale_data,
    stale_close,
    unknown_tag,
    withdrawn,
    stalled,
};
inline constexpr std::size_t kLogKinds = static_cast<std::size_t>(LogKind::stalled) + 1;

struct LogRecord {
    std::int64_t time_ns = 0;  ///< on the engine's clock
    LogKind kind = LogKind::none;
    PeerIndex peer = kNoPeer;
    std::uint32_t times = 1;  ///< occurrences since the last record of this kind and peer
    std::uint64_t first = 0;
    std::uint64_t second = 0;

    bool operator==(const LogRecord&) const = default;
};

/// A ring of a worker's recent decisions. A write takes nanoseconds. Any thread can read the ring without the worker's
/// help, even after the worker has died.
///
/// Per-packet events (stale acks, losses) are written at most once per kRepeat for each kind and peer, with a count, so
/// that they do not evict their cause. Decisions are always written.
class EventLog {
public:
    static constexpr std::size_t kRecords = 1024;
    static constexpr protocol::Duration kRepeat = protocol::Duration::ms(100);

    /// Peer indices must be less than `peers`.
    explicit EventLog(std::size_t peers) : rows_(peers + 1), repeated_(rows_ * kRepeating * sizeof(Repeated)) {}
    /// False if reserving address space failed; the log is then unusable.
    [[nodiscard]] bool has_memory() const { return !repeated_.bytes().empty(); }

    /// Worker. Out of line, to keep callers small: they rarely log.
    void note(protocol::Time now, LogKind kind, PeerIndex peer, std::uint64_t first = 0, std::uint64_t second = 0);

    /// Any thread: total records written.
    [[nodiscard]] std::uint64_t written() const { return written_.load(std::memory_order_acquire); }
    /// Any thread: calls `take(number, record)` for each record from number `from` on, oldest first, skipping
    /// overwritten ones. Returns the next record number.
    template <typename Take>
    std::uint64_t read(std::uint64_t from, Take&& take) const {
        const std::uint64_t end = written();
        for (std::uint64_t number = std::max(from, end - std::min<std::uint64_t>(end, kRecords)); number < end;
             ++number) {
            LogRecord record;
            if (read_one(number, record)) {
                take(number, record);
            }
        }
        return std::max(from, end);
    }

private:
    static constexpr std::size_t kDecisions = static_cast<std::size_t>(LogKind::lost);
    static constexpr std::size_t kRepeating = kLogKinds - kDecisions;
    struct Repeated {  // all zeros: nothing logged yet
        protocol::Time quiet_until;
        std::uint32_t unsaid = 0;
    };
    using Words = std::array<std::atomic<std::uint64_t>, 4>;

    void write(const LogRecord& record);
    bool read_one(std::uint64_t number, LogRecord& record) const {
        const Words& words = records_[number % kRecords];
        record.time_ns = static_cast<std::int64_t>(words[0].load(std::memory_order_acquire));
        const std::uint64_t small = words[1].load(std::memory_order_acquire);
        record.kind = static_cast<LogKind>(small & 0xFFU);
        record.peer = static_cast<PeerIndex>(small >> 16U);
        record.times = static_cast<std::uint32_t>(small >> 32U);
        record.first = words[2].load(std::memory_order_acquire);
        record.second = words[3].load(std::memory_order_acquire);
        // The record that overwrites this one may be half written before written() counts it.
        return written() < number + kRecords;
    }

    std::size_t rows_;
    /// One row of kRepeating per peer, and a last row for records without a peer. A row costs nothing until first used.
    LargeBuffer repeated_;
    std::unique_ptr<Words[]> records_ = std::make_unique<Words[]>(kRecords);
    std::atomic<std::uint64_t> written_{0};
};

}  // namespace bowline::dataplane
