#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "protocol/wire/bytes.hpp"

/// The content of the stream of topics: frames, and the records inside them. Pure; any thread.
namespace bowline::protocol::topics {

/// A publisher's number for one of its topics. Another topic may get it once that one is closed and gone.
using TopicId = std::uint16_t;
inline constexpr std::size_t kTopicsMax = 1024;

/// Each kind has a struct of its name, such as OfferFrame, which says what it means. See frame_codec.hpp.
enum class FrameKind : std::uint8_t {
    hello = 1,
    // From a publisher.
    offer = 2,
    start = 3,
    refuse = 4,
    records = 5,
    part = 6,
    ask = 7,
    // From a subscriber.
    open = 8,
    progress = 9,
    close = 10,
    // From a publisher, after kOpenEpochList.
    epochs = 11,
    // From either end, to a peer whose hello has kHelloPermissions.
    permission = 12,
    // These and the five from `keys` on go only to a peer whose hello has kHelloSymbols.
    end = 13,
    end_ack = 14,
    // From a publisher, after kOpenMayRepeat.
    age = 15,
    // From a publisher, after kOpenMulticast.
    source = 16,
    cast = 17,
    uncast = 18,
    // Outside the stream.
    busy = 19,
    // A list of topics, which only a node with kHelloLists is asked for.
    list = 20,
    list_topic = 21,
    list_figures = 22,
    list_subscriber = 23,
    list_end = 24,
    // From a subscriber.
    keys = 25,
    value_request = 26,
    // From a publisher.
    keys_applied = 27,
    value = 28,
    values_end = 29,
    // These go only to a peer whose hello has kHelloReplicas.
    lead = 30,
    ping = 31,
    // Between replicas and submitters. See topics/replicas/frames.hpp.
    replica_status = 32,
    follow = 33,
    replica_state = 34,
    replica_start = 35,
    submitter_join = 36,
    submitter_leave = 37,
    resume = 38,
    submitter_start = 39,
    committed = 40,
    submitter_denied = 41,
    resigned = 42,
    repair_request = 43,
    repair = 44,
    // These go only to a peer whose hello has kHelloOrderFlow.
    snapshot_list = 45,
    snapshot_request = 46,
    snapshot_piece = 47,
    // Only a peer whose hello has kHelloCauseEpochs knows these.
    submitter_skip = 48,
    submitter_stop = 49,
    results_differ = 50,
    recalled = 51,
    // These go only to a peer whose hello has kHelloInquiries. From a subscriber:
    clock_request = 52,
    position = 53,
    inquiry = 54,
    serve = 55,
    // From a publisher.
    clock = 56,
    closed = 57,
    answered = 58,
    predecessor = 59,
    // From the publisher of an ingest's topic.
    silence = 60,
};

/// Numbers lie below this, so that counting on from one never wraps.
inline constexpr std::uint64_t kNumberLimit = std::uint64_t{1} << 63U;
/// In one topic, and in all key sets of one subscriber together.
inline constexpr std::uint32_t kKeysMax = 1U << 21U;

inline constexpr std::size_t kFrameHeaderBytes = 24;

/// kind u8, flags u8, topic u16, length of the body u16, 0 u16, a u64, b u64. What `flags`, `a` and `b` mean depends on
/// the kind, so only the struct of that kind reads and writes them.
struct FrameHeader {
    [[nodiscard]] bool has(std::uint8_t flag) const { return (flags & flag) != 0; }

    FrameKind kind = FrameKind::hello;
    std::uint8_t flags = 0;
    TopicId topic = 0;
    std::uint64_t a = 0;
    std::uint64_t b = 0;
};

/// A frame that has not been decoded.
struct Frame : FrameHeader {
    std::span<const std::byte> bytes = {};  ///< its body
};

/// Writes the header of a frame that `length` bytes follow, and returns the size of both.
inline std::size_t encode_frame_header(const FrameHeader& frame, std::size_t length, std::byte* out) {
    wire::store_u8(out, static_cast<std::uint8_t>(frame.kind));
    wire::store_u8(out + 1, frame.flags);
    wire::store_le16(out + 2, frame.topic);
    wire::store_le32(out + 4, static_cast<std::uint16_t>(length));
    wire::store_le64(out + 8, frame.a);
    wire::store_le64(out + 16, frame.b);
    return kFrameHeaderBytes + length;
}

/// Removes the first frame from `rest`. Nothing, and `rest` stays, if it is cut short or names no possible topic. The
/// kind is not checked: a receiver passes over those that it does not know.
[[nodiscard]] inline std::optional<Frame> take_frame(std::span<const std::byte>& rest) {
    if (rest.size() < kFrameHeaderBytes) {
        return std::nullopt;
    }
    const std::byte* const at = rest.data();
    const std::size_t length = wire::load_le32(at + 4);
    if (length > rest.size() - kFrameHeaderBytes || wire::load_le16(at + 2) >= kTopicsMax) {
        return std::nullopt;
    }
    rest = rest.subspan(kFrameHeaderBytes + length);
    return Frame{{.kind = static_cast<FrameKind>(wire::load_u8(at)),
                  .flags = wire::load_u8(at + 1),
                  .topic = wire::load_le16(at + 2),
                  .a = wire::load_le64(at + 8),
                  .b = wire::load_le64(at + 16)},
                 {at + kFrameHeaderBytes, length}};
}

/// A message as it lies in a log and on the wire alike, so that a run of them is sent with one copy: this word, a key
/// of 8 bytes if it has one, the message, a timestamp of 8 bytes if it has one, a Submission if it is of a replicated
/// topic, and padding to a multiple of 4.
struct RecordWord {
    static constexpr std::uint32_t kKeyed = 8U << 28U;
    static constexpr std::uint32_t kPresent = 1U << 27U;
    /// The length then includes the timestamp. To a release up to 0.3.0, the record is longer than any segment.
    static constexpr std::uint32_t kStamped = 1U << 26U;
    static constexpr std::uint32_t kLengthMask = kStamped - 1;
    /// Only beside kStamped: the size of the Submission, in units of 32 bytes. The length includes that too.
    static constexpr std::uint32_t kSubmissionMask = 3U << 28U;
    /// In a log only: it goes on in the next segment. As a record it would be longer than any segment.
    static constexpr std::uint32_t kNextSegment = kPresent | kStamped | kLengthMask;
    static constexpr std::size_t kBytes = 4;
    static constexpr std::size_t kKeyBytes = 8;
    static constexpr std::size_t kStampBytes = 8;  ///< an i64 of ns since 1970

    /// `length`: of the message alone.
    [[nodiscard]] static constexpr RecordWord of(std::size_t length, bool is_keyed, bool is_stamped = false) {
        return {(kPresent | (is_keyed ? kKeyed : 0)) + (is_stamped ? kStamped + std::uint32_t{kStampBytes} : 0) +
                static_cast<std::uint32_t>(length)};
    }
    /// `submission_bytes`: 32, 64 or 96.
    [[nodiscard]] static constexpr RecordWord of_submission(std::size_t length, bool is_keyed,
                                                            std::uint32_t submission_bytes) {
        return {of(length, is_keyed, true).value + (submission_bytes << 23U) + submission_bytes};
    }
    [[nodiscard]] constexpr bool is_record() const { return is_unstamped_record() || is_stamped_record(); }
    [[nodiscard]] constexpr bool is_keyed() const { return (value & kKeyed) != 0; }
    [[nodiscard]] constexpr bool is_stamped() const { return (value & kStamped) != 0; }
    /// Of the message alone.
    [[nodiscard]] constexpr std::uint32_t length() const { return (value & kLengthMask) - trailer_bytes(); }
    /// Of the timestamp and the Submission.
    [[nodiscard]] constexpr std::uint32_t trailer_bytes() const {
        return value >> 23U & (kStamped | kSubmissionMask) >> 23U;
    }
    [[nodiscard]] constexpr std::uint32_t submission_bytes() const { return (value & kSubmissionMask) >> 23U; }
    [[nodiscard]] constexpr std::size_t message_offset() const { return kBytes + (value >> 28U & kKeyBytes); }
    /// Of the whole record.
    [[nodiscard]] constexpr std::size_t size() const {
        return (message_offset() + (value & kLengthMask) + 3) & ~std::size_t{3};
    }
    [[nodiscard]] constexpr RecordWord without_stamp() const { return of(length(), is_keyed()); }
    [[nodiscard]] constexpr bool is_unstamped_record() const { return (value & ~(kKeyed | kLengthMask)) == kPresent; }
    [[nodiscard]] constexpr bool is_stamped_record() const {
        return (value & ~(kKeyed | kSubmissionMask | kLengthMask)) == (kPresent | kStamped) &&
               (value & kLengthMask) >= trailer_bytes();
    }

    /// is_record(), and without room for Notices. `takes_submissions`: that room has a Submission in this topic.
    [[nodiscard]] constexpr bool is_plain_record(bool takes_submissions) const {
        return is_unstamped_record() || (is_stamped_record() && ((value & kSubmissionMask) == 0 || takes_submissions));
    }

    std::uint32_t value = 0;  ///< 0 in a log: nothing has been written here yet
};

/// That of the largest segment.
inline constexpr std::size_t kRecordBytesMax = std::size_t{16} << 20U;

}  // namespace bowline::protocol::topics
