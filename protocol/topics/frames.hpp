#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "protocol/wire/bytes.hpp"

/// The content of the stream of topics: frames, and the records inside them. Pure; any thread.
namespace bowline::protocol::topics {

/// A publisher's number for one of its topics, for the life of its process.
using TopicId = std::uint16_t;
inline constexpr std::size_t kTopicsMax = 1024;

enum class FrameKind : std::uint8_t {
    hello = 1,  ///< first in each direction of a stream
    // From a publisher.
    offer = 2,    ///< a: epoch. b: the topic's age in ns. bytes: its name
    start = 3,    ///< a: serial. b: the first number. bytes: with kStartSnapshot, the u64 with which the log goes on
    refuse = 4,   ///< a: serial
    records = 5,  ///< a: the number of the first. bytes: records; with none it only says that `a` comes next
    part = 6,     ///< a: number. b: the record's size << 32 | offset. bytes: that piece of the record
    ask = 7,      ///< the publisher is stopping, and wants progress promptly. a: the number after its last
    // From a subscriber.
    open = 8,      ///< a: serial. b: a number, or one of kFrom.... bytes: with kFromTime or kOpenEpoch, a u64
    progress = 9,  ///< a: serial. b: handled
    close = 10,    ///< a: serial. b: handled
    // From a publisher, after kOpenEpochList.
    epochs =
        11,  ///< a: serial. b: how many entries came before. bytes: entries of a u64 epoch and its u64 first number
    // From either end, to a peer whose hello has kHelloPermissions.
    permission = 12,  ///< flags: a PermissionNotice
    // These and the five from `keys` on go only to a peer whose hello has kHelloSymbols.
    end = 13,      ///< the topic is closed. a: epoch. b: the number after its last
    end_ack = 14,  ///< a: epoch. flags: as in the `end`
    // From a publisher, after kOpenMayRepeat.
    age = 15,  ///< the subscriber is to open again. a: serial. b: the topic's age in ns
    // From a publisher, after kOpenMulticast.
    source = 16,  ///< the topic has a channel. a: what its packets name as their source. b: the log's size in bytes
    cast = 17,    ///< the channel goes on from here. a: with this packet
    uncast = 18,  ///< the stream does
    // Outside the stream.
    busy = 19,  ///< the sender is copying a snapshot, and its replicas go on afterwards
    // A list of topics, which only a node with kHelloLists is asked for. See protocol/wire/topic_list.hpp.
    list = 20,
    list_topic = 21,
    list_figures = 22,
    list_subscriber = 23,
    list_end = 24,
    // From a subscriber.
    keys = 25,           ///< a: a key set. b: see kKeysLast. bytes: keys to add or remove
    value_request = 26,  ///< a: a token. b: only values below this number are wanted. bytes: keys
    // From a publisher.
    keys_applied = 27,  ///< a: from this number on. b: the key set's version
    value = 28,         ///< the newest record of a key, or a piece of it, as in `part`
    values_end = 29,    ///< a: the token. b: the keys that were left out have a message below this number
    // These go only to a peer whose hello has kHelloReplicas.
    lead = 30,  ///< the sender leads this replicated topic. a: the offer's epoch. b: the leader's, or 0
    // See topics/replicas/frames.hpp. a: the hash of the topic's name. b: a leader's epoch.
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
    recalled = 51,  ///< a retransmission has this in place of `records` or `part` that the sender has taken back
};

/// What a `permission` frame says.
enum class PermissionNotice : std::uint8_t {
    // From a publisher.
    has_rules = 1,       ///< it asks for the peer's patterns
    pattern_denied = 2,  ///< a: the subscription, which may read none of the topics that it matches
    withdrawn = 3,       ///< the topic's offer is void. b: a Denial
    // From a subscriber.
    pattern = 4,   ///< a: a subscription. bytes: its pattern; none if it has been cancelled
    declined = 5,  ///< it does not take the topic's offer. a: 1 if the name is that of a replicated topic. b: a Denial
};
/// Which end lacks the permission.
enum class Denial : std::uint8_t { none = 0, subscriber = 1, publisher = 2 };

inline constexpr std::uint8_t kHelloPermissions = 1;  ///< the node knows the frame `permission`
inline constexpr std::uint8_t kHelloLists = 2;        ///< the node answers `list`
inline constexpr std::uint8_t kOpenLatest = 1;        ///< the newest of each key, when behind
inline constexpr std::uint8_t kOpenShared = 2;        ///< the subscriber reads the log itself: send no records
inline constexpr std::uint8_t kOpenReplay = 4;        ///< from the journal, when behind
inline constexpr std::uint8_t kOpenEpoch = 8;         ///< the number is one of an earlier epoch, which the bytes name
inline constexpr std::uint8_t kOpenMulticast = 16;    ///< the subscriber can join a group
inline constexpr std::uint8_t kOfferJournaled = 1;
inline constexpr std::uint8_t kStartPrompt = 1;    ///< as by `ask`
inline constexpr std::uint8_t kStartSnapshot = 2;  ///< reading begins with the newest of each key
inline constexpr std::uint8_t kStartRewound = 4;   ///< the log has lost what lay between `b` and the number asked for
inline constexpr std::uint64_t kFromNow = 0;
inline constexpr std::uint64_t kFromFirst = UINT64_MAX;
/// These two only for a topic with a journal: the first of the publisher's present process, and the first from a time.
inline constexpr std::uint64_t kFromBirth = UINT64_MAX - 1;
inline constexpr std::uint64_t kFromTime = UINT64_MAX - 2;
/// Numbers lie below this, so that counting on from one never wraps.
inline constexpr std::uint64_t kNumberLimit = std::uint64_t{1} << 63U;

/// A flag of `open`: the subscriber wants the journal's list of epochs before the start.
inline constexpr std::uint8_t kOpenEpochList = 32;
inline constexpr std::size_t kEpochEntryBytes = 16;
inline constexpr std::size_t kEpochListMax = 16'384;

/// A flag of `hello`: the node knows key sets, timestamps, and topics that end.
inline constexpr std::uint8_t kHelloSymbols = 4;
/// A flag of `open`: the bytes are three u64, which are the usual one, the offer's epoch, and a key set or 0.
inline constexpr std::uint8_t kOpenExtended = 64;
/// A flag of `start`: the bytes are two u64, which are the snapshot's end and the version of the key set.
inline constexpr std::uint8_t kStartKeys = 8;
/// Flags of `records` and `part` that say why the numbers before `a` were left out. Without one, they are a gap.
inline constexpr std::uint8_t kPassedFiltered = 1;    ///< their keys are not in the subscriber's set
inline constexpr std::uint8_t kPassedSuperseded = 2;  ///< each has a key, and is unwanted or not the newest of it
inline constexpr std::uint8_t kKeysRemove = 1;
inline constexpr std::uint8_t kKeysDrop = 2;  ///< the whole set
/// The last frame of a change or of a request. In `keys`, `b` is then the set's version, and otherwise how many keys of
/// the change are left.
inline constexpr std::uint8_t kKeysLast = 4;
inline constexpr std::uint8_t kEndGone = 1;    ///< nothing more will be sent, and the topic's number may be reused
inline constexpr std::uint8_t kEndFailed = 2;  ///< the topic's ingest has played an incomplete capture
/// Of a `close`: the subscriber has as many feeds as `a` says, and no room for this one.
inline constexpr std::uint8_t kCloseNoRoom = 1;
/// In one topic, and in all key sets of one subscriber together.
inline constexpr std::uint32_t kKeysMax = 1U << 21U;

inline constexpr std::uint8_t kHelloReplicas = 8;    ///< the node knows replicated topics
inline constexpr std::uint8_t kOfferReplicated = 2;  ///< other nodes offer the same messages under the same numbers
/// A flag of `hello`: the node answers the `ask` of a replica with an `end_ack`.
inline constexpr std::uint8_t kHelloAnswersAsk = 16;
/// In `b` of an `ask`: the publisher wants an `end_ack`, as a replica always does.
inline constexpr std::uint64_t kAskForAnswer = 1;
/// A flag of `hello`: the node knows a submitter's terms, snapshots, groups of topics and priorities.
inline constexpr std::uint8_t kHelloOrderFlow = 32;
/// A flag of `hello`: the node knows the epochs of causes, and the frames from `submitter_skip` on.
inline constexpr std::uint8_t kHelloCauseEpochs = 64;

/// An extended `open` from now has two more words: the least age that the topic can have had when the subscription was
/// made, as an i64, and the subscription's age. Both are in ns.
inline constexpr std::size_t kTimedOpenWords = 5;
/// A flag of such an `open`: the publisher may answer with `age`.
inline constexpr std::uint8_t kOpenMayRepeat = 128;

/// A flag of `start`: some keys have no slot, so what a snapshot leaves out need not be superseded.
inline constexpr std::uint8_t kStartSlotless = 16;
/// A flag of `values_end`: the publisher may lack the newest message of a key that was asked for.
inline constexpr std::uint8_t kValuesUncertain = 1;

inline constexpr std::size_t kFrameHeaderBytes = 24;

/// kind u8, flags u8, topic u16, length of `bytes` u16, 0 u16, a u64, b u64, bytes.
struct Frame {
    FrameKind kind = FrameKind::hello;
    std::uint8_t flags = 0;
    TopicId topic = 0;
    std::uint64_t a = 0;
    std::uint64_t b = 0;
    std::span<const std::byte> bytes = {};
};

/// Writes the header of a frame that `length` bytes follow, and returns the size of both.
inline std::size_t encode_frame_header(const Frame& frame, std::size_t length, std::byte* out) {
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
    return Frame{.kind = static_cast<FrameKind>(wire::load_u8(at)),
                 .flags = wire::load_u8(at + 1),
                 .topic = wire::load_le16(at + 2),
                 .a = wire::load_le64(at + 8),
                 .b = wire::load_le64(at + 16),
                 .bytes = {at + kFrameHeaderBytes, length}};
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
