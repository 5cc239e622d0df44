#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory_resource>
#include <string>
#include <string_view>

#include "protocol/topics/frame_codec.hpp"
#include "protocol/topics/names.hpp"
#include "protocol/wire/control_body.hpp"

/// The frames in which a node lists its topics (PROTOCOL.md §12.8). See frame_codec.hpp.
namespace bowline::protocol::topics {

inline constexpr std::uint8_t kListWantsMissed = 1;

/// Asks for the topics that match a pattern.
struct ListFrame {
    std::uint64_t serial = 0;  ///< which each frame of the answer repeats
    std::string_view pattern = {};
    bool wants_missed = false;  ///< the sender knows kListedMissed

    [[nodiscard]] static ListFrame decode(const Frame& frame) {
        return {.serial = frame.a, .pattern = text_in(frame), .wants_missed = frame.has(kListWantsMissed)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::list, .flags = flag_if(wants_missed, kListWantsMissed), .a = serial};
    }
    void write_body(BodyWriter& out) const { out.add_text(pattern); }
    [[nodiscard]] bool is_valid() const { return fault_of_pattern(pattern) == nullptr; }
};

/// The next topic of an answer. Its figures and its subscribers follow.
struct ListTopicFrame {
    TopicId topic = 0;
    std::uint64_t serial = 0;
    std::uint64_t epoch = 0;
    std::string_view name = {};

    [[nodiscard]] static ListTopicFrame decode(const Frame& frame) {
        return {.topic = frame.topic, .serial = frame.a, .epoch = frame.b, .name = text_in(frame)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::list_topic, .topic = topic, .a = serial, .b = epoch};
    }
    void write_body(BodyWriter& out) const { out.add_text(name); }
    [[nodiscard]] bool is_valid() const { return fault_of_name(name) == nullptr; }
};

enum class JournalState : std::uint8_t { none, writing, full, failed };

struct TopicFigures {
    std::uint64_t sent = 0;
    std::uint64_t age_ns = 0;  ///< by the publisher's clock, when it read `sent`
    std::uint64_t oldest = 1;
    std::uint64_t synced = 0;
    std::uint64_t journal_bytes = 0;
    JournalState journal = JournalState::none;
    bool is_replicated = false;
    bool leads = false;
    bool operator==(const TopicFigures&) const = default;
};

inline constexpr std::uint8_t kListedReplicated = 1;
inline constexpr std::uint8_t kListedLeads = 2;

/// The figures of the last `list_topic`.
struct ListFiguresFrame {
    static constexpr std::size_t kBodyBytes = 33;

    TopicId topic = 0;
    std::uint64_t serial = 0;
    TopicFigures figures = {};
    bool is_cut_short = false;  ///< set only by decode()

    [[nodiscard]] static ListFiguresFrame decode(const Frame& frame) {
        return {.topic = frame.topic,
                .serial = frame.a,
                .figures = {.sent = frame.b,
                            .age_ns = word_in(frame, 0),
                            .oldest = word_in(frame, 1),
                            .synced = word_in(frame, 2),
                            .journal_bytes = word_in(frame, 3),
                            .journal = frame.bytes.size() < kBodyBytes ? JournalState::none
                                                                       : static_cast<JournalState>(frame.bytes[32]),
                            .is_replicated = frame.has(kListedReplicated),
                            .leads = frame.has(kListedLeads)},
                .is_cut_short = frame.bytes.size() < kBodyBytes};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::list_figures,
                .flags = static_cast<std::uint8_t>(flag_if(figures.is_replicated, kListedReplicated) |
                                                   flag_if(figures.leads, kListedLeads)),
                .topic = topic,
                .a = serial,
                .b = figures.sent};
    }
    void write_body(BodyWriter& out) const {
        out.add_words(figures.age_ns, figures.oldest, figures.synced, figures.journal_bytes);
        out.add_byte(static_cast<std::uint8_t>(figures.journal));
    }
    [[nodiscard]] bool is_valid() const {
        return !is_cut_short && std::max({figures.sent, figures.age_ns, figures.oldest}) < kNumberLimit &&
               figures.synced <= figures.sent && figures.journal <= JournalState::failed;
    }
};

/// What a `list_subscriber` says, in a form that outlasts the frame.
struct SubscriberFigures {
    std::pmr::string name = {};
    std::uint64_t handled = 0;
    std::uint64_t lag = 0;
    bool is_up = false;
    bool holds = false;
    bool blocks = false;
    bool replays = false;
    std::uint64_t missed = 0;
    bool operator==(const SubscriberFigures&) const = default;
};

inline constexpr std::uint8_t kListedUp = 1;
inline constexpr std::uint8_t kListedHolds = 2;
inline constexpr std::uint8_t kListedBlocks = 4;
inline constexpr std::uint8_t kListedReplays = 8;
inline constexpr std::uint8_t kListedMissed = 16;

/// A subscriber of the last `list_topic`.
struct ListSubscriberFrame {
    TopicId topic = 0;
    std::uint64_t serial = 0;
    std::string_view name = {};
    std::uint64_t handled = 0;
    std::uint64_t lag = 0;
    bool is_up = false;
    bool holds = false;
    bool blocks = false;
    bool replays = false;
    std::uint64_t missed = 0;

    [[nodiscard]] static ListSubscriberFrame decode(const Frame& frame) {
        return {.topic = frame.topic,
                .serial = frame.a,
                .name = text_in(frame, frame.has(kListedMissed) ? 2 : 1),
                .handled = frame.b,
                .lag = word_in(frame, 0),
                .is_up = frame.has(kListedUp),
                .holds = frame.has(kListedHolds),
                .blocks = frame.has(kListedBlocks),
                .replays = frame.has(kListedReplays),
                .missed = frame.has(kListedMissed) ? word_in(frame, 1) : 0};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::list_subscriber,
                .flags = static_cast<std::uint8_t>(flag_if(is_up, kListedUp) | flag_if(holds, kListedHolds) |
                                                   flag_if(blocks, kListedBlocks) | flag_if(replays, kListedReplays) |
                                                   flag_if(missed != 0, kListedMissed)),
                .topic = topic,
                .a = serial,
                .b = handled};
    }
    void write_body(BodyWriter& out) const {
        out.add_words(lag);
        if (missed != 0) {
            out.add_words(missed);
        }
        out.add_text(name);
    }
    [[nodiscard]] bool is_valid() const {
        return std::max({handled, lag, missed}) < kNumberLimit && wire::NodeName::make(name);
    }
    [[nodiscard]] SubscriberFigures figures() const {
        return {std::pmr::string(name), handled, lag, is_up, holds, blocks, replays, missed};
    }
};

/// The end of an answer.
struct ListEndFrame {
    std::uint64_t serial = 0;

    [[nodiscard]] static ListEndFrame decode(const Frame& frame) { return {.serial = frame.a}; }
    [[nodiscard]] FrameHeader header() const { return {.kind = FrameKind::list_end, .a = serial}; }
};

}  // namespace bowline::protocol::topics
