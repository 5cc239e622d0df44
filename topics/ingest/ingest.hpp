#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/ingest/arbiter.hpp"
#include "dataplane/ingest/counters.hpp"
#include "dataplane/ingest/format.hpp"
#include "dataplane/ingest/requester.hpp"
#include "dataplane/large_buffer.hpp"
#include "dataplane/spsc_ring.hpp"
#include "dataplane/touch.hpp"
#include "protocol/topics/notices.hpp"
#include "topics/common/context.hpp"
#include "topics/ingest/feed_tail.hpp"
#include "topics/ingest/figures.hpp"
#include "topics/publish/message_writer.hpp"
#include "topics/subscribe/feed.hpp"

namespace bowline::topics {

struct IngestSettings {
    struct Retransmissions {
        std::size_t lines = 0;  ///< the last of the ingest's
        Duration wait = {};
        dataplane::ingest::Requester::Settings requests = {};  ///< without servers, nothing is requested
    };

    dataplane::ingest::Format format;
    Duration wait;
    std::uint32_t wait_for = 0;  ///< subscribers, before a capture is played
    // For the figures.
    std::string format_name;
    std::string capture;
    std::vector<std::string> lines;

    Retransmissions retransmissions = {};
    std::size_t sources = 0;  ///< the first of the lines, which are other ingests' topics
    Duration silence = {};    ///< after which subscribers are told that the lines bring nothing; 0: never
};

/// Publishes the datagrams of one feed on its topic, in the order that its Arbiter gives them. What it has to
/// say about the exchange's numbers becomes Notices in the record of the next datagram (R46).
///
/// Thread: the application's, unless noted. Pure; allocates only in the constructor.
class Ingest {
public:
    /// A gap or a restart, on its way to the diagnostic log.
    struct Report {
        bool is_gap = false;
        std::uint64_t first = 0;
        std::uint64_t last = 0;
    };
    /// When in a poll a call is made.
    enum class Phase : std::uint8_t {
        before_reading,  ///< an event would keep this poll from reading the topics, so it waits if it can
        reading,         ///< the same, and a datagram may become an item at once
        after_reading,
    };

    /// `topic` has timestamps. `memory`: Arbiter::bytes_for() the lines, unless the format is `none`.
    Ingest(Time now, TopicContext& node, MessageWriter& writer, Topic& topic, IngestSettings settings,
           dataplane::LargeBuffer memory);

    /// Before the first datagram.
    void go_on_from(FeedTail tail);
    /// See FeedTail.
    [[nodiscard]] std::int64_t sources_from_ns() const { return tail_.sources_from_ns(); }

    /// `arrival` has a timestamp. `line` is counted within this ingest. `heard_at` is by the node's clock, which a
    /// capture's times are not. Returns whether it has left something waiting.
    bool on_datagram(const dataplane::ingest::Arrival& arrival, std::uint16_t line, const Time& heard_at, Phase phase);
    /// The same for a line that is another ingest's topic. The stamp is not negative.
    void on_source_datagram(const dataplane::ingest::Arrival& arrival, std::uint16_t line, std::int64_t wall_ns);
    /// Publishes and reports what has waited long enough at `now`.
    void serve(Time now, Phase phase);
    /// Before stop(): gives the application the events that it would have got with the messages from that number on.
    void report_unread(std::uint64_t first);
    /// Publishes all that waits. What the topic has no room for is reported as a gap, and in Topic::Closing.
    void stop();
    /// Reports that its capture is incomplete. At most once, before the topic is closed.
    void fail(std::string why);
    /// Reports that the node has dropped so many datagrams, if their loss may show as no gap. False if it has to be
    /// called again, because other notices are waiting.
    [[nodiscard]] bool report_drops(std::uint64_t count);
    /// The same without that condition.
    [[nodiscard]] bool report_missing(std::uint64_t count);
    /// The same when no datagram will follow.
    void report_missing_at_stop(std::uint64_t count);
    /// Whether a dropped datagram may have had no number.
    [[nodiscard]] bool may_hide_drops() const { return !arbiter_ || has_unsequenced_; }
    /// See Arbiter::on_source_break().
    void on_source_break(std::uint16_t line) { arbiter_->on_source_break(line); }
    /// By the clock of the datagrams.
    [[nodiscard]] Time deadline() const {
        return earlier(arbiter_ ? arbiter_->deadline() : Time::never(),
                       requester_ ? requester_->deadline() : Time::never());
    }
    [[nodiscard]] bool has_waiting() const { return arbiter_ && (arbiter_->has_waiting() || owed_start_); }
    /// It has something to publish, and the topic or the application has no room. Only serve() tries again.
    [[nodiscard]] bool is_blocked() const { return is_blocked_; }
    /// Whether that source should keep its next datagrams, which could only fill the buffer. One that
    /// `is_stopping` cannot keep them for long, so it may use most of the buffer.
    [[nodiscard]] bool is_congested_by(std::uint16_t line, Time now, bool is_stopping) const {
        return arbiter_->is_half_full() && (!is_stopping || arbiter_->is_mostly_full()) &&
               (is_blocked_ || arbiter_->is_ahead(line, now));
    }
    /// It is not being read for that reason.
    void on_source_unread(std::uint16_t line, Time now) { arbiter_->on_source_unread(line, now); }
    /// It has left an event for a serve() after the reading.
    [[nodiscard]] bool owes_event() const { return owes_event_ || owed_start_; }
    /// Whether a datagram of that size would be published or kept, and not dropped.
    [[nodiscard]] bool has_room_for(std::size_t size);
    [[nodiscard]] bool has_subscribers() const;
    /// Whether this node's application gets the notices with the messages. Otherwise it needs events of its own.
    [[nodiscard]] bool is_read_here() const;
    [[nodiscard]] const IngestSettings& settings() const { return settings_; }
    /// Any thread.
    [[nodiscard]] dataplane::ingest::IngestCounters& counters() { return counters_; }
    /// Any thread.
    [[nodiscard]] const dataplane::ingest::Format& format() const { return settings_.format; }
    [[nodiscard]] Topic& topic() const { return topic_; }
    void on_ended() { has_ended_.store(true, std::memory_order_relaxed); }

    /// What the next datagram will need; see dataplane::touch().
    void touch_path() const {
        dataplane::touch(this, &requester_);
        dataplane::touch(counters_.lines.front());
    }
    /// One other thread reads these. They are left out while it does not keep up.
    [[nodiscard]] dataplane::SpscRing<Report>& reports() { return reports_; }
    /// nullptr without request servers. The host sends its requests().
    [[nodiscard]] dataplane::ingest::Requester* requester() { return requester_.get(); }
    /// Any thread.
    [[nodiscard]] IngestFigures figures(Time now) const;

    /// This node's feed of the topic, while that has had every message. It gets the item of the next from here. If it
    /// cannot, it is let go, and ReadyTopics tells it to read the log.
    Feed* reader = nullptr;

private:
    /// The beginning of the feed, while it is not known whether the application gets it with that message of the topic.
    struct OwedStart {
        std::uint64_t first;
        std::uint64_t message;
    };

    /// on_datagram() for one that is not simply the next, or finds no room.
    bool arbitrate(const dataplane::ingest::Datagram& datagram, Phase phase);
    /// Whether a source's datagram is from the past.
    bool passes_over(const dataplane::ingest::Arrival& arrival, std::uint16_t line, std::int64_t wall_ns);
    /// Needs room.
    void append(std::span<const std::byte> bytes, const std::int64_t& stamp_ns, bool may_add_item);
    [[nodiscard]] bool add_item(Feed& feed, const std::byte* record, std::size_t bytes);
    /// Its numbers before `first` are not new.
    bool publish(const dataplane::ingest::Datagram& datagram, std::uint64_t first);
    /// Whether items that wait for the application point into the part of the log that its next segment replaces.
    [[nodiscard]] bool is_next_segment_read() const;
    /// Tells the arbiter of `tail_`, before it gets its `first` datagram.
    void resume(const dataplane::ingest::Datagram& first);
    /// For the first datagram with a number, unless it goes on from the journal.
    void report_beginning(FeedTail::State tail, std::uint64_t first);
    void report_owed_start();
    /// For a gap or a restart.
    void report(const dataplane::ingest::Arbiter::Step& step, bool adds_event);
    void report(const protocol::topics::Notice& notice, bool adds_event);
    void add_event(const protocol::topics::Notice& notice);

    TopicContext& node_;
    MessageWriter& writer_;
    Topic& topic_;
    const IngestSettings settings_;
    const std::size_t datagram_max_;
    bool is_blocked_ = false;
    bool owes_event_ = false;
    bool has_unsequenced_ = false;  ///< it has published such a datagram
    std::atomic<bool> has_ended_{false};
    dataplane::ingest::IngestCounters counters_;
    dataplane::LargeBuffer memory_;
    std::optional<dataplane::ingest::Arbiter> arbiter_;  ///< unless the format is `none`
    std::unique_ptr<dataplane::ingest::Requester> requester_;
    dataplane::SpscRing<Report> reports_{16};
    protocol::topics::Notices notices_;  ///< for the next message
    FeedTail tail_;                      ///< until the first numbered datagram is published
    std::optional<OwedStart> owed_start_;
    std::string failure_;
    std::atomic<bool> has_failed_{false};  ///< any thread may read `failure_`
};

/// Where the datagrams of a line go.
struct IngestLine {
    Ingest* ingest = nullptr;
    std::uint16_t line = 0;  ///< within it
};

}  // namespace bowline::topics
