#include "topics/ingest/sources.hpp"

#include <algorithm>
#include <cstddef>
#include <mutex>
#include <optional>

#include "protocol/topics/records.hpp"
#include "topics/ingest/capture_player.hpp"

namespace bowline::topics {

namespace {

bool is_stopping(const Feed& feed) { return feed.end.stops_at() != 0 && feed.end.closes_at() == 0; }

}  // namespace

IngestSources::IngestSources(TopicContext& node, Subscribing& subscribing, std::span<const IngestSource> sources,
                             std::int64_t (*wall_ns)())
    : node_(node), subscribing_(subscribing), wall_ns_(wall_ns) {
    for (const IngestSource& source : sources) {
        sources_.push_back({source});
    }
    if (!empty()) {
        collected_.resize(node.items.capacity());  // which touches its room
        collected_.clear();
        started_ns_ = wall_ns_();
    }
    for (const Source& source : sources_) {
        look_at(source);
    }
}

bool IngestSources::collect() {
    collected_.clear();
    std::vector<Item>& items = node_.items;
    auto kept = items.begin() + static_cast<std::ptrdiff_t>(node_.first_item);
    for (const Item& item : std::span(items).subspan(node_.first_item)) {
        if (item.label != 0 && item.label < kOwnLabel &&
            subscribing_.subscriptions.is_of_ingest(subscribing_.feeds.at(item.label).subscription())) {
            collected_.push_back(item);
        } else {
            *kept++ = item;
        }
    }
    items.erase(kept, items.end());
    return !collected_.empty();
}

Ingest& IngestSources::deliver_first(Time now, std::span<Item> items) {
    const Item item = items.front();
    Feed& feed = subscribing_.feeds.at(item.label);
    Source& source = *std::ranges::lower_bound(sources_, feed.subscription(), {}, &Source::subscription);
    Ingest& ingest = *source.to.ingest;
    source.label = item.label;
    if (!item.is_message()) {
        on_event(source, item);
        look_at(source);
        subscribing_.progress.on_handled(now, item, item.count);
        return ingest;
    }
    const std::int64_t wall_ns = wall_ns_();
    const std::byte* record = item.bytes;
    for (std::uint64_t number = item.number; number != item.number + item.count; ++number) {
        if (ingest.is_congested_by(source.to.line, now, is_stopping(feed)) && pause(source, items)) {
            break;
        }
        const protocol::topics::RecordWord word = protocol::topics::word_of(record);
        const std::int64_t stamp_ns = std::max<std::int64_t>(protocol::topics::stamp_of(record).value_or(wall_ns), 0);
        const bool had_loss = source.losses.loss().has_value();
        source.losses.on_datagram(now, stamp_ns, wall_ns, ingest.sources_from_ns());
        if (!had_loss && source.losses.loss()) {
            judge_loss(now, source);
        }
        ingest.on_source_datagram(
            {.bytes = record + word.message_offset(), .at = now, .stamp_ns = stamp_ns, .size = word.length()},
            source.to.line, wall_ns);
        subscribing_.progress.advance(now, feed, number);
        record += word.size();
    }
    return ingest;
}

/// A publisher of version 0.6.0 that waits for this node would take the pause for leave to go on, or to stop.
bool IngestSources::pause(Source& source, std::span<Item> items) {
    Feed& feed = subscribing_.feeds.at(source.label);
    const auto cannot_come_again = [&](const Item& item) {
        return item.label == feed.label && !item.is_message() && !item.is_notice() && item.kind != Item::Kind::gap;
    };
    if (feed.state() != Feed::State::open ||
        (feed.progress.is_prompt() && !node_.outbox.has_said(feed.peer(), protocol::topics::kHelloInquiries)) ||
        std::ranges::any_of(items, cannot_come_again)) {
        return false;
    }
    const std::unique_lock lock(node_.lock, std::try_to_lock);
    if (!lock) {
        return false;
    }
    subscribing_.opener.pause(feed);
    for (Item& item : items) {
        item.label = item.label == feed.label ? 0 : item.label;
    }
    source.is_paused = true;
    return true;
}

Time IngestSources::read_on(Time now) {
    Time due = Time::never();
    for (Source& source : sources_) {
        if (!source.is_paused) {
            continue;
        }
        Ingest& ingest = *source.to.ingest;
        ingest.on_source_unread(source.to.line, now);
        Feed& feed = subscribing_.feeds.at(source.label);
        const bool stops = is_stopping(feed);
        std::unique_lock lock(node_.lock, std::defer_lock);
        if ((ingest.is_blocked() && !stops) || ingest.is_congested_by(source.to.line, now, stops) || !lock.try_lock()) {
            due = now + kIngestRetry;
            continue;
        }
        source.is_paused = false;
        // Without an offer, the publisher's next one opens the feed.
        if (feed.subscription() == source.subscription && feed.state() == Feed::State::closed) {
            const auto& offers = subscribing_.feeds.source(feed.peer()).offers;
            if (feed.topic() < offers.size() && offers[feed.topic()].name == feed.name &&
                !subscribing_.feeds.source(feed.peer()).has_stopped) {
                subscribing_.opener.set_poll_time(now);
                subscribing_.acceptor.accept(feed, feed.topic(), source.subscription);
            }
        }
    }
    return due;
}

/// The source's datagrams show the arbiter its gaps, restarts and overlaps, but not these.
void IngestSources::on_event(Source& source, const Item& event) {
    Ingest& ingest = *source.to.ingest;
    const bool is_incomplete = event.kind == Item::Kind::feed_incomplete;
    if (is_incomplete && event.number == 0) {
        source.losses.on_missing(event.second, true);
    } else if (event.kind == Item::Kind::gap) {
        source.losses.on_missing(ingest.format().has_unsequenced() ? event.second - event.number + 1 : 0, false);
        ingest.on_source_break(source.to.line);
    } else if (is_incomplete || event.kind == Item::Kind::started || event.kind == Item::Kind::feed_started ||
               (event.kind == Item::Kind::ingest_restarted && event.second == 0)) {
        source.losses.on_started();
        ingest.on_source_break(source.to.line);
    }
}

void IngestSources::judge_loss(Time now, Source& source) {
    using Cover = SourceLosses::Cover;
    const std::optional<SourceLosses::Loss> loss = source.losses.loss();
    if (!loss) {
        return;
    }
    Ingest& ingest = *source.to.ingest;
    Cover cover = cover_by_own_lines(now, ingest, *loss);
    for (const Source& other : sources_) {
        if (other.to.ingest == &ingest && &other != &source) {
            cover = std::max(cover, other.losses.cover_for(*loss, now, ingest.counters().lines[other.to.line].is_down));
        }
    }
    if (cover == Cover::whole || (cover == Cover::none && ingest.report_missing(loss->count))) {
        source.losses.on_settled();
    }
}

/// The ingest reports their drops in any case.
SourceLosses::Cover IngestSources::cover_by_own_lines(Time now, Ingest& ingest, const SourceLosses::Loss& loss) const {
    const IngestSettings& settings = ingest.settings();
    const std::span lines = std::span(ingest.counters().lines)
                                .first(settings.lines.size() - settings.retransmissions.lines)
                                .subspan(settings.sources);
    if (lines.empty() || started_ns_ - dataplane::ingest::kClockSkewMax.ns() > loss.from_ns) {
        return SourceLosses::Cover::none;
    }
    const auto is_alive = [&](const dataplane::ingest::LineCounters& line) {
        return line.packets.get() != 0 && line.heard_at_ns >= (loss.seen_at - dataplane::ingest::kClockSkewMax).ns();
    };
    if (std::ranges::any_of(lines, is_alive)) {
        return SourceLosses::Cover::whole;
    }
    return now - loss.seen_at < SourceLosses::kKnownWithin ? SourceLosses::Cover::undecided : SourceLosses::Cover::none;
}

void IngestSources::look(Time now) {
    for (Source& source : sources_) {
        look_at(source);
        if (source.to.ingest->counters().lines[source.to.line].is_down) {
            source.losses.on_down(now, wall_ns_());
        }
    }
    for (Source& source : sources_) {
        judge_loss(now, source);
    }
}

void IngestSources::stop() {
    for (const Source& source : sources_) {
        if (const std::optional<SourceLosses::Loss>& loss = source.losses.loss()) {
            source.to.ingest->report_missing_at_stop(loss->count);
        }
    }
}

void IngestSources::look_at(const Source& source) const {
    const Feed* const feed = source.label != 0 ? &subscribing_.feeds.at(source.label) : nullptr;
    const bool is_read = feed != nullptr && feed->subscription() == source.subscription &&
                         (feed->state() == Feed::State::open || source.is_paused) && !feed->end.is_told() &&
                         subscribing_.feeds.source(feed->peer()).is_up;
    source.to.ingest->counters().lines[source.to.line].is_down.store(!is_read, std::memory_order_relaxed);
}

}  // namespace bowline::topics
