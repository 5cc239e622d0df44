#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "protocol/topics/frame_codec.hpp"
#include "protocol/topics/names.hpp"

/// The frames with which a subscriber learns of closed topics, and reads them. They go only to a peer whose hello has
/// kHelloInquiries. A subscriber has one question open at a time, so they need no serial. See frame_codec.hpp.
namespace bowline::protocol::topics {

/// Times are in ns since 1970, by the publisher's clock. A later one is read as this, which also stands for "never".
inline constexpr std::int64_t kInquiryTimeMax = std::int64_t{1} << 62U;

[[nodiscard]] constexpr std::int64_t inquiry_time_of(std::uint64_t word) {
    return static_cast<std::int64_t>(std::min<std::uint64_t>(word, kInquiryTimeMax));
}

inline constexpr std::uint8_t kClockMayInquire = 1;

/// A subscriber asks for the publisher's time. The answer follows all offers and ends that are due.
struct ClockRequestFrame {
    bool may_inquire = false;  ///< until a request without this, a publisher that stops waits for its questions

    [[nodiscard]] static ClockRequestFrame decode(const Frame& frame) {
        return {.may_inquire = frame.has(kClockMayInquire)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::clock_request, .flags = flag_if(may_inquire, kClockMayInquire)};
    }
};

/// The answer to that.
struct ClockFrame {
    std::int64_t now_ns = 0;
    std::int64_t closed_ns = 0;  ///< it knows of no topic that was closed after this; 0: of none at all

    [[nodiscard]] static ClockFrame decode(const Frame& frame) {
        return {.now_ns = inquiry_time_of(frame.a), .closed_ns = inquiry_time_of(frame.b)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::clock,
                .a = static_cast<std::uint64_t>(now_ns),
                .b = static_cast<std::uint64_t>(closed_ns)};
    }
};

inline constexpr std::uint8_t kPositionWantsEnd = 1;
inline constexpr std::uint8_t kPositionWantsLatest = 2;

/// A subscriber's position in a topic. As `position`, it is a part of the next `inquiry`. As `serve`, it asks the
/// publisher to offer that closed topic.
template <FrameKind kKind>
struct NamedPositionFrame {
    std::uint64_t epoch = 0;
    std::uint64_t next = 0;
    std::string_view name = {};
    bool wants_end = false;     ///< its application is reading the topic, and has not been told of an end
    bool wants_latest = false;  ///< it wants the newest values, which only an open topic has

    [[nodiscard]] static NamedPositionFrame decode(const Frame& frame) {
        return {.epoch = frame.a,
                .next = frame.b,
                .name = text_in(frame),
                .wants_end = frame.has(kPositionWantsEnd),
                .wants_latest = frame.has(kPositionWantsLatest)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = kKind,
                .flags = static_cast<std::uint8_t>(flag_if(wants_end, kPositionWantsEnd) |
                                                   flag_if(wants_latest, kPositionWantsLatest)),
                .a = epoch,
                .b = next};
    }
    void write_body(BodyWriter& out) const { out.add_text(name); }
    [[nodiscard]] bool is_valid() const { return next != 0 && next < kNumberLimit && fault_of_name(name) == nullptr; }
};
using PositionFrame = NamedPositionFrame<FrameKind::position>;
using ServeFrame = NamedPositionFrame<FrameKind::serve>;

inline constexpr std::uint8_t kInquiryFromNow = 1;
inline constexpr std::uint8_t kInquiryResumes = 2;
inline constexpr std::uint8_t kInquiryWantsOld = 4;

/// A subscriber asks what has become of its positions, and which other topics it has missed.
struct InquiryFrame {
    std::int64_t closed_since_ns = 0;  ///< it may not have heard of the topics that were closed from then on
    std::int64_t from_ns = 0;          ///< in those, it wants the messages from then on; 0: all
    std::string_view pattern = {};
    bool is_from_now = false;  ///< without a journal, it wants only topics that were opened from `from_ns` on
    bool resumes = false;      ///< it also wants the topics that were closed since it had those positions
    bool wants_old = false;    ///< it also wants all others that are in the journal

    [[nodiscard]] static InquiryFrame decode(const Frame& frame) {
        return {.closed_since_ns = inquiry_time_of(frame.a),
                .from_ns = inquiry_time_of(frame.b),
                .pattern = text_in(frame),
                .is_from_now = frame.has(kInquiryFromNow),
                .resumes = frame.has(kInquiryResumes),
                .wants_old = frame.has(kInquiryWantsOld)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::inquiry,
                .flags =
                    static_cast<std::uint8_t>(flag_if(is_from_now, kInquiryFromNow) |
                                              flag_if(resumes, kInquiryResumes) | flag_if(wants_old, kInquiryWantsOld)),
                .a = static_cast<std::uint64_t>(closed_since_ns),
                .b = static_cast<std::uint64_t>(from_ns)};
    }
    void write_body(BodyWriter& out) const { out.add_text(pattern); }
    [[nodiscard]] bool is_valid() const { return fault_of_pattern(pattern) == nullptr; }
};

/// What a publisher has of a closed topic.
enum class Remains : std::uint8_t {
    unknown = 0,   ///< nothing, not even its last number
    end = 1,       ///< only its last number
    journal = 2,   ///< a journal, which it serves on request
    complete = 3,  ///< a journal that has nothing more for that position
};

/// One part of the answer to an `inquiry`.
struct ClosedFrame {
    Remains remains = Remains::unknown;
    std::uint64_t epoch = 0;
    std::uint64_t number = 0;  ///< Remains::end: the one after its last. Remains::journal: the first that is wanted
    std::string_view name = {};

    [[nodiscard]] static ClosedFrame decode(const Frame& frame) {
        return {.remains = Remains{frame.flags}, .epoch = frame.a, .number = frame.b, .name = text_in(frame)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::closed, .flags = static_cast<std::uint8_t>(remains), .a = epoch, .b = number};
    }
    void write_body(BodyWriter& out) const { out.add_text(name); }
    [[nodiscard]] bool is_valid() const {
        return remains <= Remains::complete && number != 0 && number < kNumberLimit && fault_of_name(name) == nullptr;
    }
};

/// How the answer to an `inquiry` or a `serve` has ended.
enum class Answered : std::uint8_t {
    fully = 0,
    in_part = 1,   ///< `inquiry`: it cannot name all topics of that time. `serve`: it is not going to serve that one
    later = 2,     ///< the subscriber is to repeat its `serve`
    complete = 3,  ///< `serve`: the journal has nothing more for that position
};

/// The last frame of such an answer.
struct AnsweredFrame {
    Answered how = Answered::fully;

    [[nodiscard]] static AnsweredFrame decode(const Frame& frame) { return {.how = Answered{frame.flags}}; }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::answered, .flags = static_cast<std::uint8_t>(how)};
    }
};

/// Precedes the offer of a topic if the publisher has closed an earlier one of that name.
struct PredecessorFrame {
    TopicId topic = 0;        ///< of the offer
    std::uint64_t epoch = 0;  ///< of the earlier one
    std::uint64_t end = 0;    ///< the number after its last
    std::uint64_t first = 0;  ///< the number with which it was opened
    std::int64_t opened_ago_ns = 0;
    std::int64_t closed_ago_ns = 0;

    [[nodiscard]] static PredecessorFrame decode(const Frame& frame) {
        return {.topic = frame.topic,
                .epoch = frame.a,
                .end = frame.b,
                .first = word_in(frame, 0),
                .opened_ago_ns = inquiry_time_of(word_in(frame, 1)),
                .closed_ago_ns = inquiry_time_of(word_in(frame, 2))};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::predecessor, .topic = topic, .a = epoch, .b = end};
    }
    void write_body(BodyWriter& out) const { out.add_words(first, opened_ago_ns, closed_ago_ns); }
    [[nodiscard]] bool is_valid() const { return first != 0 && first <= end && end < kNumberLimit; }
};

}  // namespace bowline::protocol::topics
