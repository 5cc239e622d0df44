#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "journal/log.hpp"
#include "protocol/topics/frames.hpp"

/// The bytes that docs/reference/JOURNAL_FORMAT.md defines. Pure; any thread.
namespace bowline::journal {

/// Of every file, except the head of a log that may have records with a timestamp.
inline constexpr std::uint32_t kFirstFormatVersion = 1;
inline constexpr std::uint32_t kFormatVersion = 2;
inline constexpr std::size_t kSectorBytes = 512;
inline constexpr std::size_t kSegmentHeaderBytes = 128;
inline constexpr std::uint64_t kSegmentBytesMax = std::uint64_t{1} << 30U;
inline constexpr std::size_t kMarkBytes = 64;
inline constexpr std::size_t kHeadBytesMax = std::size_t{64} << 20U;
inline constexpr std::size_t kBatchHeaderBytes = 64;
/// Of a batch's records: a run of the usual length may end with the longest record.
inline constexpr std::size_t kBatchBytesMax = protocol::topics::kRecordBytesMax + (std::size_t{1} << 20U);
inline constexpr std::string_view kBatchMagic = "\xB7\x42\x57\x4C";
/// Never zero, so that a batch whose last sector was not written can be told from a damaged one.
inline constexpr std::array<std::byte, 4> kBatchTrailer = {std::byte{0xE5}, std::byte{'E'}, std::byte{'N'},
                                                           std::byte{'D'}};

/// `before`: the CRC of the bytes that precede these.
[[nodiscard]] std::uint32_t crc32c(Bytes bytes, std::uint32_t before = 0);
[[nodiscard]] bool is_blank(Bytes bytes);

/// A place between two batches of a segment.
struct Point {
    std::uint64_t offset = kSegmentHeaderBytes;
    std::uint64_t number = 0;   ///< of the next message
    std::uint64_t time_ns = 0;  ///< of the batch before
    bool operator==(const Point&) const = default;
};

/// A place between two segments at which the system clock was set. Only there can a log's timestamps decrease.
struct ClockStep {
    std::uint64_t segment = 0;  ///< the first segment after the step
    std::uint64_t number = 0;   ///< the first number after the step, unless a later epoch begins below it
    std::uint64_t last_ns = 0;  ///< the time of the last batch before the step
    std::uint64_t from_ns = 0;  ///< what the clock would have shown without the step; `last_ns` if that is unknown
    std::uint64_t to_ns = 0;    ///< what it showed instead
};

/// What a log is, and which segments it has.
struct Head {
    bool is_open = false;      ///< a writer has it, or has not closed it
    bool is_sealed = true;     ///< the newest segment takes no more batches
    bool is_recorded = false;  ///< the last writer was a recorder
    std::uint32_t stamp = 0;   ///< of a closed log: stamp_of() its mark then. 0: none
    std::uint64_t id = 0;
    std::uint64_t serial = 0;  ///< grows with every change
    std::uint64_t salt = 0;    ///< keeps a message from passing for a batch
    std::uint64_t created_ns = 0;
    std::uint64_t first = 0;
    std::uint64_t oldest = 1;  ///< `newest` + 1 if there is no segment
    std::uint64_t newest = 0;
    std::uint64_t newest_bytes = 0;
    std::uint64_t total_bytes = 0;  ///< of all segments that there have been
    std::uint64_t retired_bytes = 0;
    Point end;               ///< of the batches. While is_growing(), only a place up to which all is synced
    std::uint64_t next = 0;  ///< from `end.number` to here is a recorded gap
    LogName name;
    std::vector<Epoch> epochs;
    /// In a recording: the publisher's epochs that the log has not reached yet. Their `segment` and `serial` are 0.
    std::vector<Epoch> announced;
    /// Of the last writer, if that was a publisher. A recorder notes only an end with `has_failed`.
    struct {
        bool delivers_synced = false;  ///< it delivers only synced messages
        bool has_ended = false;        ///< it has closed the topic. Only without `is_open`
        bool has_failed = false;       ///< the topic's ingest has played an incomplete capture. Only with `has_ended`
    } publishing;
    std::vector<ClockStep> clock_steps;  ///< oldest first
    bool has_send_times = false;         ///< records may have a timestamp, so the head has format version 2

    [[nodiscard]] bool is_growing() const { return is_open && !is_sealed; }
};

/// What a head keeps of the time at which a file last changed: 24 bits, which are 0 only for 0.
[[nodiscard]] constexpr std::uint32_t stamp_of(std::uint64_t changed_ns) {
    return changed_ns == 0 ? 0 : static_cast<std::uint32_t>(changed_ns % 16'777'213 + 1);
}

struct SegmentHeader {
    std::uint64_t id = 0;
    std::uint64_t segment = 0;
    std::uint64_t epoch = 0;
    std::uint64_t first = 0;
    std::uint64_t gap_from = 0;  ///< from here to `first` is a recorded gap
    std::uint64_t time_before_ns = 0;
    std::uint64_t bytes_before = 0;
    std::uint64_t bytes = 0;  ///< as it was made
};

/// How far a segment was synced. It is written after the sync, and never waited for.
struct Mark {
    std::uint64_t id = 0;
    std::uint64_t segment = 0;
    Point synced;
};

struct BatchHeader {
    std::uint32_t length = 0;  ///< of the records; 0: a recorded gap
    std::uint64_t epoch = 0;
    std::uint64_t first = 0;
    std::uint64_t count = 0;
    std::uint64_t time_ns = 0;
    std::uint32_t synced = 0;  ///< the offset up to which the segment was synced when this was written
    std::uint32_t blank_sectors = 0;
    std::uint32_t records_crc = 0;

    [[nodiscard]] std::uint64_t end() const { return first + count; }
};

/// A batch header is valid only at the place for which it was made.
struct Place {
    std::uint64_t id = 0;
    std::uint64_t salt = 0;
    std::uint64_t segment = 0;
    std::uint64_t offset = 0;
};

/// What a batch with `length` bytes of records takes in its segment.
[[nodiscard]] constexpr std::uint64_t batch_bytes(std::uint64_t length) {
    return kBatchHeaderBytes + (length == 0 ? 0 : length + kBatchTrailer.size());
}
/// How many whole sectors of `records` hold only zeros, if their batch begins at `offset`.
[[nodiscard]] std::uint32_t count_blank_sectors(Bytes records, std::uint64_t offset);
/// The bytes of the first `count` records; nothing unless there are so many whole ones.
[[nodiscard]] std::optional<std::size_t> bytes_of_records(Bytes records, std::uint64_t count);
/// `records` are whole.
[[nodiscard]] bool has_stamped_record(Bytes records);

[[nodiscard]] std::vector<std::byte> encode(const Head& head);
[[nodiscard]] std::vector<std::byte> encode(const SegmentHeader& header);
[[nodiscard]] std::array<std::byte, kMarkBytes> encode(const Mark& mark);
[[nodiscard]] std::array<std::byte, kBatchHeaderBytes> encode(const BatchHeader& header, const Place& place);

// Each takes the start of a file. A fault is `foreign`, `later_version` or `damaged`, and its message a predicate that
// follows the file's name.
[[nodiscard]] Outcome<Head> decode_head(Bytes bytes);
[[nodiscard]] Outcome<SegmentHeader> decode_segment_header(Bytes bytes);
[[nodiscard]] Outcome<Mark> decode_mark(Bytes bytes);
/// From a head's first kHeadSerialEnd bytes, unverified.
inline constexpr std::size_t kHeadSerialEnd = 40;
[[nodiscard]] std::uint64_t peek_head_serial(std::span<const std::byte, kHeadSerialEnd> bytes);

[[nodiscard]] std::optional<BatchHeader> decode_batch_header(std::span<const std::byte, kBatchHeaderBytes> bytes,
                                                             const Place& place);

}  // namespace bowline::journal
