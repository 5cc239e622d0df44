#pragma once

#include <cstdint>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"
#include "protocol/topics/data_frames.hpp"
#include "topics/subscribe/feed/part.hpp"

namespace bowline::topics {

/// How a feed's epoch ends (R32). The topic and its publisher end in either order, so each has a state of its own.
class FeedEnd : FeedPart {
public:
    enum class Stage : std::uint8_t {
        running,
        ended,           ///< the application has an item that says so. The publisher may still offer the topic
        gone,            ///< the topic is gone without such an item, so any offer of its name is a new topic
        ended_and_gone,  ///< the same after such an item
    };
    /// A farewell alone does not show that a publisher has finished, since it also follows a removal. Nor does the
    /// first end, after which a closed topic is still offered.
    enum class Publisher : std::uint8_t {
        present,
        finishing,  ///< it has said that it is stopping, or that the topic is gone
        absent,     ///< it has said farewell, and may return
        finished,   ///< it has said both
    };

    /// What its latest offer was.
    enum class Source : std::uint8_t {
        live,
        ended,    ///< a closed topic that is served from the journal (R56)
        unended,  ///< the same, but its publisher has stopped without closing it. The application gets no end
    };

    [[nodiscard]] Source source() const { return source_; }
    [[nodiscard]] Stage stage() const { return stage_; }
    [[nodiscard]] Publisher publisher() const { return publisher_; }
    [[nodiscard]] bool is_told() const { return stage_ == Stage::ended || stage_ == Stage::ended_and_gone; }
    [[nodiscard]] bool is_gone() const { return stage_ == Stage::gone || stage_ == Stage::ended_and_gone; }
    [[nodiscard]] bool has_farewell() const {
        return publisher_ == Publisher::absent || publisher_ == Publisher::finished;
    }
    /// Whether the process that publishes the epoch will never offer it again (R49).
    [[nodiscard]] bool is_final() const {
        return (is_told() && (is_certain() || protocol::mutated("r49_first_end_is_final"))) ||
               (has_farewell() && (is_certain() || protocol::mutated("r49_removal_is_final")));
    }
    /// The number after the last, once the publisher has said that it is stopping or that the topic is closed; or 0.
    [[nodiscard]] std::uint64_t stops_at() const { return stops_at_; }
    /// The same, only for a closed topic. While it is not 0, the feed is in the list of Endings.
    [[nodiscard]] std::uint64_t closes_at() const { return closes_at_; }
    /// See kEndFailed.
    [[nodiscard]] bool has_failed() const { return has_failed_; }
    [[nodiscard]] bool owes_ack() const { return owes_ack_; }
    /// As the publisher has said at its stop.
    [[nodiscard]] protocol::topics::Unpublished unpublished() const { return unpublished_; }

    /// The feed begins another epoch or subscription.
    void on_begun() {
        stage_ = Stage::running;
        publisher_ = Publisher::present;
        forget_numbers();
    }
    void on_offered() {
        if (has_farewell() && is_told() && protocol::mutated("r32_farewell_end_twice")) {
            stage_ = Stage::ended_and_gone;
        }
        forget_farewell();
    }
    void set_source(Source source) { source_ = source; }
    /// The publisher has said that it is stopping before that number.
    void on_stopping(std::uint64_t end) {
        stops_at_ = end;
        become_certain();
    }
    void set_unpublished(protocol::topics::Unpublished unpublished) { unpublished_ = unpublished; }
    /// The publisher has closed the topic before that number.
    void on_closing(std::uint64_t end, bool has_failed) {
        BOWLINE_DCHECK(end != 0);
        stops_at_ = closes_at_ = end;
        has_failed_ = has_failed;
    }
    /// The publisher waits for an `end_ack`.
    void on_ack_wanted() {
        BOWLINE_DCHECK(closes_at_ != 0);
        owes_ack_ = true;
    }
    /// That has been sent, or the stream that wanted it has been replaced.
    void on_ack_settled() { owes_ack_ = false; }
    /// The application gets the end, or had it before the feed was freed.
    void on_ended() { stage_ = is_gone() ? Stage::ended_and_gone : Stage::ended; }
    /// The journal of a closed topic goes on in the same epoch.
    void on_reopened() { forget_numbers(); }
    void on_gone() {
        stage_ = is_told() ? Stage::ended_and_gone : Stage::gone;
        become_certain();
        forget_numbers();
    }
    /// After these two, a journal may go on in the same epoch, beyond the numbers that its last process has stated.
    void on_farewell() {
        publisher_ = is_certain() ? Publisher::finished : Publisher::absent;
        forget_numbers();
    }
    void on_process_lost() {
        forget_farewell();
        forget_numbers();
    }
    /// The publisher's next process knows nothing of a topic that has ended.
    void on_restarted() {
        if (is_told()) {
            stage_ = Stage::ended_and_gone;
        }
    }
    /// The topic goes on at other replicas, wherever this one stops.
    void on_replica_left() { stops_at_ = 0; }

    void check_invariants() const {
        BOWLINE_CHECK(!owes_ack_ || closes_at_ != 0);
        BOWLINE_CHECK(stage_ != Stage::gone || is_certain());
    }

private:
    [[nodiscard]] bool is_certain() const {
        return publisher_ == Publisher::finishing || publisher_ == Publisher::finished;
    }
    void become_certain() { publisher_ = has_farewell() ? Publisher::finished : Publisher::finishing; }
    void forget_farewell() { publisher_ = is_certain() ? Publisher::finishing : Publisher::present; }
    void forget_numbers() {
        stops_at_ = closes_at_ = 0;
        unpublished_ = {};
        owes_ack_ = false;
    }

    std::uint64_t stops_at_ = 0;
    std::uint64_t closes_at_ = 0;
    protocol::topics::Unpublished unpublished_;
    Stage stage_ = Stage::running;
    Publisher publisher_ = Publisher::present;
    Source source_ = Source::live;
    bool has_failed_ = false;  ///< valid while `closes_at_` is not 0
    bool owes_ack_ = false;
};

}  // namespace bowline::topics
