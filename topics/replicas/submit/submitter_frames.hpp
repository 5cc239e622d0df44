#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "protocol/printable.hpp"
#include "topics/replicas/frames.hpp"
#include "topics/replicas/submit/terms.hpp"

/// The frames between a submitter and the replicas. `run` identifies the submitter's process, and `serial` the leader's
/// `resume`. See topics/replicas/frames.hpp.
namespace bowline::topics::replicas {

/// A submitter announces itself and its Terms.
struct SubmitterJoinFrame {
    std::uint64_t key = 0;
    std::uint64_t run = 0;
    std::int64_t expire_after_ns = 0;
    std::string_view service = {};
    std::uint64_t input = 0;  ///< of a service: see input_id()

    [[nodiscard]] static SubmitterJoinFrame decode(const Frame& frame) {
        return {.key = frame.a,
                .run = word_in(frame, 0),
                .expire_after_ns = static_cast<std::int64_t>(word_in(frame, 1)),
                .service = padded_text_in(frame, 2),
                .input = frame.b};
    }
    [[nodiscard]] FrameHeader header() const { return {.kind = FrameKind::submitter_join, .a = key, .b = input}; }
    void write_body(BodyWriter& out) const {
        out.add_words(run, expire_after_ns);
        out.add_padded_text(service);
    }
    [[nodiscard]] bool is_valid() const {
        return service.empty() ? expire_after_ns >= 0
                               : expire_after_ns == 0 && input <= kInputIdMax && service.size() <= kServiceNameMax &&
                                     protocol::is_printable(service);
    }
};

/// A submitter will send nothing more.
struct SubmitterLeaveFrame {
    std::uint64_t key = 0;
    std::uint64_t run = 0;

    [[nodiscard]] static SubmitterLeaveFrame decode(const Frame& frame) {
        return {.key = frame.a, .run = word_in(frame, 0)};
    }
    [[nodiscard]] FrameHeader header() const { return {.kind = FrameKind::submitter_leave, .a = key}; }
    void write_body(BodyWriter& out) const { out.add_words(run); }
};

/// The leader tells a submitter where to go on. A leader after 0.5.0 ends it with `results` for a service, and
/// otherwise with `commit` and `known_from`. Only the receiver knows which, so decode() gives both readings.
struct ResumeFrame {
    std::uint64_t key = 0;
    std::uint64_t epoch = 0;
    std::uint64_t run = 0;
    std::uint64_t serial = 0;
    std::uint64_t latest_run = 0;     ///< of the last message under the submitter's name; 0: there is none
    std::uint64_t latest_number = 0;  ///< the submitter's number of that message
    bool has_forgotten = false;       ///< the topic has forgotten some submitters' names
    std::uint64_t expired_ns = 0;     ///< the time of day up to which messages have expired
    std::uint64_t commit = 0;         ///< the topic's last message that this answer covers
    std::uint64_t known_from = 0;     ///< see Summary::known_from()
    Words results = {};               ///< see LastResults::words()

    [[nodiscard]] static ResumeFrame decode(const Frame& frame) {
        return {.key = frame.a,
                .epoch = frame.b,
                .run = word_in(frame, 0),
                .serial = word_in(frame, 1),
                .latest_run = word_in(frame, 2),
                .latest_number = word_in(frame, 3),
                .has_forgotten = word_in(frame, 4) != 0,
                .expired_ns = word_in(frame, 5),
                .commit = word_in(frame, 6),
                .known_from = word_in(frame, 7),
                .results = Words(frame.bytes).from(6)};
    }
    [[nodiscard]] FrameHeader header() const { return {.kind = FrameKind::resume, .a = key, .b = epoch}; }
    void write_body(BodyWriter& out) const {
        out.add_words(run, serial, latest_run, latest_number, has_forgotten, expired_ns);
        results.empty() ? out.add_words(commit, known_from) : out.add_bytes(results.bytes());
    }
    [[nodiscard]] bool is_valid() const { return latest_number < protocol::topics::kNumberLimit / 2; }
};

/// Withdrawn messages that the leader is to leave out after the next `submitter_start`.
struct SubmitterSkipFrame {
    static constexpr std::size_t kRangesMax = (protocol::topics::kBodyWordsMax - 1) / 2;  ///< for a sender

    std::uint64_t key = 0;
    std::uint64_t epoch = 0;
    std::uint64_t serial = 0;
    Words ranges = {};  ///< the first and the last number of each

    [[nodiscard]] static SubmitterSkipFrame decode(const Frame& frame) {
        return {.key = frame.a, .epoch = frame.b, .serial = word_in(frame, 0), .ranges = Words(frame.bytes).from(1)};
    }
    [[nodiscard]] FrameHeader header() const { return {.kind = FrameKind::submitter_skip, .a = key, .b = epoch}; }
    void write_body(BodyWriter& out) const {
        out.add_words(serial);
        out.add_bytes(ranges.bytes());
    }
    [[nodiscard]] std::size_t count() const { return ranges.size() / 2; }
    [[nodiscard]] std::pair<std::uint64_t, std::uint64_t> range(std::size_t index) const {
        return {ranges[2 * index], ranges[2 * index + 1]};
    }
};

/// A submitter answers `resume`, and its messages follow.
struct SubmitterStartFrame {
    std::uint64_t key = 0;
    std::uint64_t epoch = 0;
    std::uint64_t serial = 0;
    std::uint64_t first = 0;
    std::uint64_t end = 0;          ///< not 0 if the leader is to stop before this number
    std::uint64_t cause_epoch = 0;  ///< for a service: see ResultId::epoch
    TopicId log = 0;                ///< the submitter's private topic, which the records will name

    [[nodiscard]] static SubmitterStartFrame decode(const Frame& frame) {
        return {.key = frame.a,
                .epoch = frame.b,
                .serial = word_in(frame, 0),
                .first = word_in(frame, 1),
                .end = word_in(frame, 2),
                .cause_epoch = word_in(frame, 3),
                .log = frame.topic};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::submitter_start, .topic = log, .a = key, .b = epoch};
    }
    void write_body(BodyWriter& out) const { out.add_words(serial, first, end, cause_epoch); }
    [[nodiscard]] bool is_valid() const {
        return first != 0 && std::max(first, cause_epoch) < protocol::topics::kNumberLimit;
    }
};

/// A submitter has withdrawn messages since its start.
struct SubmitterStopFrame {
    std::uint64_t key = 0;
    std::uint64_t epoch = 0;
    std::uint64_t serial = 0;
    std::uint64_t end = 0;  ///< the leader is to stop before this number

    [[nodiscard]] static SubmitterStopFrame decode(const Frame& frame) {
        return {.key = frame.a, .epoch = frame.b, .serial = word_in(frame, 0), .end = word_in(frame, 1)};
    }
    [[nodiscard]] FrameHeader header() const { return {.kind = FrameKind::submitter_stop, .a = key, .b = epoch}; }
    void write_body(BodyWriter& out) const { out.add_words(serial, end); }
};

/// How far a submitter's messages are committed.
struct CommittedFrame {
    std::uint64_t key = 0;
    std::uint64_t epoch = 0;
    std::uint64_t run = 0;
    std::uint64_t number = 0;  ///< the submitter's own
    Words results = {};        ///< for a service, from a leader after 0.5.0: see LastResults::words()

    [[nodiscard]] static CommittedFrame decode(const Frame& frame) {
        return {.key = frame.a,
                .epoch = frame.b,
                .run = word_in(frame, 0),
                .number = word_in(frame, 1),
                .results = Words(frame.bytes).from(2)};
    }
    [[nodiscard]] FrameHeader header() const { return {.kind = FrameKind::committed, .a = key, .b = epoch}; }
    void write_body(BodyWriter& out) const {
        out.add_words(run, number);
        out.add_bytes(results.bytes());
    }
};

/// The leader refuses a submitter.
struct SubmitterDeniedFrame {
    std::uint64_t key = 0;
    std::uint64_t epoch = 0;
    std::uint64_t run = 0;
    std::string_view old_replica = {};  ///< the one that cannot keep its terms; empty if the rules forbid it

    [[nodiscard]] static SubmitterDeniedFrame decode(const Frame& frame) {
        return {.key = frame.a, .epoch = frame.b, .run = word_in(frame, 0), .old_replica = padded_text_in(frame, 1)};
    }
    [[nodiscard]] FrameHeader header() const { return {.kind = FrameKind::submitter_denied, .a = key, .b = epoch}; }
    void write_body(BodyWriter& out) const {
        out.add_words(run);
        out.add_padded_text(old_replica);
    }
};

/// The sender no longer leads.
struct ResignedFrame {
    std::uint64_t key = 0;
    std::uint64_t epoch = 0;
    std::uint64_t run = 0;

    [[nodiscard]] static ResignedFrame decode(const Frame& frame) {
        return {.key = frame.a, .epoch = frame.b, .run = word_in(frame, 0)};
    }
    [[nodiscard]] FrameHeader header() const { return {.kind = FrameKind::resigned, .a = key, .b = epoch}; }
    void write_body(BodyWriter& out) const { out.add_words(run); }
};

/// Two instances of a service have sent different results under one number.
struct ResultsDifferFrame {
    std::uint64_t key = 0;
    std::uint64_t epoch = 0;
    std::uint64_t run = 0;
    std::uint64_t number = 0;

    [[nodiscard]] static ResultsDifferFrame decode(const Frame& frame) {
        return {.key = frame.a, .epoch = frame.b, .run = word_in(frame, 0), .number = word_in(frame, 1)};
    }
    [[nodiscard]] FrameHeader header() const { return {.kind = FrameKind::results_differ, .a = key, .b = epoch}; }
    void write_body(BodyWriter& out) const { out.add_words(run, number); }
};

}  // namespace bowline::topics::replicas
