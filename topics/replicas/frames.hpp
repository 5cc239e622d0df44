#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "protocol/topics/frames.hpp"
#include "topics/common/frame_words.hpp"
#include "topics/replicas/epochs.hpp"

/// The frames of replication. docs/PROTOCOL.md §15.2 has their words.
namespace bowline::topics::replicas {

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
    static constexpr std::size_t kWords = 8;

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
    /// Of its frame: the fields after `epoch`.
    [[nodiscard]] std::string_view bytes() const {
        static_assert(offsetof(Status, flags) == 8 && sizeof(Status) == 8 * (1 + kWords));
        return {static_cast<const char*>(static_cast<const void*>(this)) + 8, 8 * kWords};
    }
    /// A heartbeat also says what the sender knows to be committed.
    [[nodiscard]] std::array<std::uint64_t, kWords + 3> words_with(const CommitPoint& point) const {
        return {flags,     copy,    version,       number,       round,      settings,
                log_epoch, log_end, point.history, point.number, point.epoch};
    }
    [[nodiscard]] static std::optional<CommitPoint> commit_point_in(const protocol::topics::Frame& frame) {
        const auto word = [&frame](std::size_t index) { return topics::word_in(frame.bytes, kWords + index); };
        return frame.bytes.size() >= 8 * (kWords + 3) ? std::optional(CommitPoint{word(0), word(1), word(2)})
                                                      : std::nullopt;
    }
    /// Of two copies, the one with the higher rank has all committed messages of the other.
    [[nodiscard]] std::pair<std::uint64_t, std::uint64_t> rank() const { return {log_epoch, log_end}; }
    [[nodiscard]] static Status of(const protocol::topics::Frame& frame) {
        const auto word = [&frame](std::size_t index) { return topics::word_in(frame.bytes, index); };
        return {frame.b, word(0), word(1), word(2), word(3), word(4), word(5), word(6), word(7)};
    }
    /// The receiver has to hear of such a difference before the next heartbeat, and of one in `number`.
    [[nodiscard]] bool has_state_of(const Status& other) const {
        return std::tie(epoch, flags, copy, version, round) ==
               std::tie(other.epoch, other.flags, other.copy, other.version, other.round);
    }
};

/// Joins what Context::send_in_pieces() has sent. The caller checks the serial.
class Pieces {
public:
    /// Returns all bytes with the last piece.
    std::optional<std::vector<std::byte>> take(const protocol::topics::Frame& frame) {
        constexpr std::size_t kBytesMax = std::size_t{4} << 20U;
        const std::uint64_t size = topics::word_in(frame.bytes, 1);
        if (size == 0 || size > kBytesMax) {
            return std::nullopt;
        }
        bytes_.reserve(size);
        bytes_.insert(bytes_.end(), frame.bytes.begin() + 16, frame.bytes.end());
        return bytes_.size() >= size ? std::optional(std::exchange(bytes_, {})) : std::nullopt;
    }

private:
    std::vector<std::byte> bytes_;
};

/// Appends a name of up to 64 characters to a frame's words, padded with zeros. name_in() reads it.
inline void add_name(std::vector<std::uint64_t>& words, std::string_view name) {
    for (std::size_t at = 0; at < name.size(); ++at) {
        words.resize(words.size() + (at % 8 == 0 ? 1 : 0));
        words.back() |= std::uint64_t{static_cast<unsigned char>(name[at])} << (at % 8 * 8);
    }
}
/// The name that begins with that word; empty if there is none.
[[nodiscard]] inline std::string_view name_in(const protocol::topics::Frame& frame, std::size_t index) {
    const std::span<const std::byte> bytes = frame.bytes.subspan(std::min(frame.bytes.size(), 8 * index));
    const std::string_view padded(static_cast<const char*>(static_cast<const void*>(bytes.data())), bytes.size());
    return padded.substr(0, padded.find('\0'));
}

/// In `follow`, in place of a number.
inline constexpr std::uint64_t kFollowNothing = 0;
inline constexpr std::uint64_t kFollowState = UINT64_MAX;

/// What a replica's logs are made for, whatever a submitter has chosen for its own.
inline constexpr std::size_t kMessageMax = (std::size_t{256} << 10U) - 128;
/// With its timestamp and its submitter, such a message still fits the largest slot.
inline constexpr std::uint32_t kKeyedMessageMax = 60U << 10U;

}  // namespace bowline::topics::replicas
