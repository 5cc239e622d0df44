#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "protocol/topics/frame_codec.hpp"
#include "topics/replicas/epochs.hpp"

/// What the frames of replication have in common, and `replica_status`. The others are in the folders of their
/// subjects. In each of them, `key` is the hash of the topic's name, and `epoch` is a leader's. See
/// protocol/topics/frame_codec.hpp.
namespace bowline::topics::replicas {

using protocol::topics::BodyWriter;
using protocol::topics::Frame;
using protocol::topics::FrameHeader;
using protocol::topics::FrameKind;
using protocol::topics::TopicId;
using protocol::topics::Words;

/// FNV-1a. It stands for a topic's name in frames, and for a list of replicas.
[[nodiscard]] constexpr std::uint64_t hash_of(std::string_view text, std::uint64_t hash = 0xCBF2'9CE4'8422'2325U) {
    for (const char letter : text) {
        hash = (hash ^ static_cast<unsigned char>(letter)) * 0x100'0000'01B3U;
    }
    return hash;
}

/// What each replica tells the others, regularly and whenever it changes.
struct Status {
    static constexpr std::uint64_t kLeads = 1;
    /// A leader can be followed. A follower's `number` and `round` are acknowledgements.
    static constexpr std::uint64_t kIsInEpoch = 2;
    static constexpr std::uint64_t kHearsLeader = 4;
    static constexpr std::uint64_t kLacksRecord = 8;
    static constexpr std::uint64_t kWasInSync = 16;  ///< this copy, under the present list of replicas
    static constexpr std::uint64_t kIsStopping = 32;
    static constexpr std::uint64_t kTakeOver = 64;  ///< the leader asks the receiver to
    static constexpr std::uint64_t kHasSubmitters = 128;
    static constexpr std::uint64_t kExcludes = 256;  ///< the sender's rules do not let the receiver be a replica
    static constexpr std::uint64_t kRepairs = 512;   ///< it answers `repair_request`
    static constexpr std::uint64_t kHasNoSubscribers = 1024;  ///< so a follower can wait for a new commit mark
    static constexpr std::uint64_t kIsLowPriority = 2048;
    static constexpr std::uint64_t kCannotStore = 4096;  ///< its disk takes no messages, so it acknowledges none
    static constexpr std::uint64_t kHasGateways = 8192;  ///< see Submissions::has_gateways(); in any topic of its group
    static constexpr std::uint64_t kUsesSnapshots = 16'384;
    static constexpr std::uint64_t kRetainsSinceSnapshot = 32'768;
    static constexpr std::uint64_t kLacksSnapshot = 65'536;  ///< see StartingPoints::is_lacking()
    static constexpr std::uint64_t kIsUnfit = 131'072;       ///< see Fitness
    static constexpr std::uint64_t kIsObserver = 262'144;    ///< it is not on the list, and acknowledges nothing

    std::uint64_t epoch = 0;  ///< the latest that the sender knows
    std::uint64_t flags = 0;
    std::uint64_t copy = 0;
    std::uint64_t version = 0;    ///< of its latest record of that epoch, or 0. The highest: none of those counts
    std::uint64_t number = 0;     ///< a leader's commit mark; the last message that a follower has stored
    std::uint64_t round = 0;      ///< a leader's, which its followers repeat
    std::uint64_t settings = 0;   ///< a hash of those that all replicas must share
    std::uint64_t log_epoch = 0;  ///< the last in its log; 0 if that has never had a leader
    std::uint64_t log_end = 0;    ///< the number after its last message

    [[nodiscard]] bool has(std::uint64_t flag) const { return (flags & flag) != 0; }
    /// Of two copies, the one with the higher rank has all committed messages of the other.
    [[nodiscard]] std::pair<std::uint64_t, std::uint64_t> rank() const { return {log_epoch, log_end}; }
    /// The receiver has to hear of such a difference before the next heartbeat, and of one in `number`.
    [[nodiscard]] bool has_state_of(const Status& other) const {
        return std::tie(epoch, flags, copy, version, round) ==
               std::tie(other.epoch, other.flags, other.copy, other.version, other.round);
    }
};

/// A `replica_status` without a commit point. Each commit takes several, so this reads and writes one without a copy.
struct BriefStatus {
    static constexpr std::size_t kBodyBytes = 64;

    std::uint64_t key;
    const Status& status;

    [[nodiscard]] static bool is_in(const Frame& frame) { return frame.bytes.size() == kBodyBytes; }
    [[nodiscard]] static std::uint64_t key_in(const Frame& frame) { return frame.a; }
    [[nodiscard]] static Status status_in(const Frame& frame) {
        return {.epoch = frame.b,
                .flags = word_in(frame, 0),
                .copy = word_in(frame, 1),
                .version = word_in(frame, 2),
                .number = word_in(frame, 3),
                .round = word_in(frame, 4),
                .settings = word_in(frame, 5),
                .log_epoch = word_in(frame, 6),
                .log_end = word_in(frame, 7)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::replica_status, .a = key, .b = status.epoch};
    }
    void write_body(BodyWriter& out) const {
        static_assert(offsetof(Status, flags) == 8 && sizeof(Status) == 8 + kBodyBytes);
        out.add_bytes(std::as_bytes(std::span(&status, 1)).last(kBodyBytes));
    }
};

/// A replica's Status. A heartbeat also says what the sender knows to be committed.
struct ReplicaStatusFrame {
    std::uint64_t key = 0;
    Status status = {};
    std::optional<CommitPoint> commit_point = {};
    bool is_cut_short = false;  ///< set only by decode()

    [[nodiscard]] static ReplicaStatusFrame decode(const Frame& frame) {
        return {
            .key = frame.a,
            .status = BriefStatus::status_in(frame),
            .commit_point = Words(frame.bytes).size() >= 11
                                ? std::optional(CommitPoint{word_in(frame, 8), word_in(frame, 9), word_in(frame, 10)})
                                : std::nullopt,
            .is_cut_short = frame.bytes.size() < BriefStatus::kBodyBytes};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::replica_status, .a = key, .b = status.epoch};
    }
    void write_body(BodyWriter& out) const {
        BriefStatus{key, status}.write_body(out);
        if (commit_point) {
            out.add_words(commit_point->history, commit_point->number, commit_point->epoch);
        }
    }
    [[nodiscard]] bool is_valid() const {
        return !is_cut_short && std::max(status.number, status.epoch) < protocol::topics::kNumberLimit;
    }
};

/// A piece of an answer that may be too long for one frame. Three kinds have this layout.
template <FrameKind kKind>
struct PieceFrame {
    static constexpr std::size_t kBytesMax = 8 * (protocol::topics::kBodyWordsMax - 2);  ///< unless it is sent in bulk
    static constexpr std::size_t kSizeMax = std::size_t{4} << 20U;

    std::uint64_t key = 0;
    std::uint64_t epoch = 0;
    std::uint64_t serial = 0;  ///< of the request
    std::uint64_t size = 0;    ///< of the whole answer, padded to whole words
    std::span<const std::byte> bytes = {};
    bool is_cut_short = false;  ///< set only by decode()

    [[nodiscard]] static PieceFrame decode(const Frame& frame) {
        return {.key = frame.a,
                .epoch = frame.b,
                .serial = word_in(frame, 0),
                .size = word_in(frame, 1),
                .bytes = Words(frame.bytes).from(2).bytes(),
                .is_cut_short = frame.bytes.size() < 16};
    }
    [[nodiscard]] FrameHeader header() const { return {.kind = kKind, .a = key, .b = epoch}; }
    void write_body(BodyWriter& out) const {
        out.add_words(serial, size);
        out.add_bytes(bytes);
    }
    [[nodiscard]] bool is_valid() const { return !is_cut_short; }
    [[nodiscard]] bool has_plausible_size() const { return size != 0 && size <= kSizeMax; }
};

/// Joins the pieces of an answer. The caller checks the serial.
class Pieces {
public:
    /// Returns all bytes with the last piece.
    template <FrameKind kKind>
    std::optional<std::vector<std::byte>> take(const PieceFrame<kKind>& piece) {
        if (!piece.has_plausible_size()) {
            return std::nullopt;
        }
        bytes_.reserve(piece.size);
        bytes_.insert(bytes_.end(), piece.bytes.begin(), piece.bytes.end());
        return bytes_.size() >= piece.size ? std::optional(std::exchange(bytes_, {})) : std::nullopt;
    }
    [[nodiscard]] bool is_empty() const { return bytes_.empty(); }

private:
    std::vector<std::byte> bytes_;
};

/// What a replica's logs are made for, whatever a submitter has chosen for its own.
inline constexpr std::size_t kMessageMax = (std::size_t{256} << 10U) - 128;
/// With its timestamp and its submitter, such a message still fits the largest slot.
inline constexpr std::uint32_t kKeyedMessageMax = 60U << 10U;

}  // namespace bowline::topics::replicas
