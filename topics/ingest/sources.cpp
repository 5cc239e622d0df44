#include "topics/ingest/sources.hpp"

#include <algorithm>
#include <cstddef>
#include <mutex>

#include "protocol/topics/records.hpp"
#include "topics/ingest/capture_player.hpp"

namespace bowline::topics {

IngestSources::IngestSources(TopicContext& node, Subscribing& subscribing, std::span<const IngestSource> sources,
                             std::int64_t (*wall_ns)())
    : node_(node), subscribing_(subscribing), wall_ns_(wall_ns) {
    for (const IngestSource& source : sources) {
        sources_.push_back({source});
    }
    if (!empty()) {
        collected_.resize(node.items.capacity());  // which touches its room
        collected_.clear();
    }
    look();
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

/// The source's own events are passed over: its datagrams show the arbiter the same.
Ingest& IngestSources::deliver_first(Time now, std::span<Item> items) {
    const Item item = items.front();
    Feed& feed = subscribing_.feeds.at(item.label);
    Source& source = *std::ranges::lower_bound(sources_, feed.subscription(), {}, &Source::subscription);
    Ingest& ingest = *source.to.ingest;
    source.label = item.label;
    if (!item.is_message()) {
        look_at(source);
        subscribing_.progress.on_handled(now, item, item.count);
        return ingest;
    }
    const std::int64_t wall_ns = wall_ns_();
    const std::byte* record = item.bytes;
    for (std::uint64_t number = item.number; number != item.number + item.count; ++number) {
        if (ingest.is_congested_by(source.to.line, now) && pause(source, items)) {
            break;
        }
        const protocol::topics::RecordWord word = protocol::topics::word_of(record);
        const std::int64_t stamp_ns = std::max<std::int64_t>(protocol::topics::stamp_of(record).value_or(wall_ns), 0);
        ingest.on_source_datagram(
            {.bytes = record + word.message_offset(), .at = now, .stamp_ns = stamp_ns, .size = word.length()},
            source.to.line, wall_ns);
        subscribing_.progress.advance(now, feed, number);
        record += word.size();
    }
    return ingest;
}

/// A publisher that waits for this node would take the close for leave to go on, or to stop.
bool IngestSources::pause(Source& source, std::span<Item> items) {
    Feed& feed = subscribing_.feeds.at(source.label);
    const auto cannot_come_again = [&](const Item& item) {
        return item.label == feed.label && !item.is_message() && !item.is_notice() && item.kind != Item::Kind::gap;
    };
    if (feed.state() != Feed::State::open || feed.progress.is_prompt() ||
        std::ranges::any_of(items, cannot_come_again)) {
        return false;
    }
    const std::unique_lock lock(node_.lock, std::try_to_lock);
    if (!lock) {
        return false;
    }
    subscribing_.opener.close(feed);
    feed.position.renew_serial(subscribing_.subscriptions.next_serial());
    feed.continue_at(feed.progress.handled() + 1);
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
        std::unique_lock lock(node_.lock, std::defer_lock);
        if (ingest.is_blocked() || ingest.is_congested_by(source.to.line, now) || !lock.try_lock()) {
            due = now + kIngestRetry;
            continue;
        }
        source.is_paused = false;
        // Without an offer, the publisher's next one opens the feed.
        if (Feed& feed = subscribing_.feeds.at(source.label);
            feed.subscription() == source.subscription && feed.state() == Feed::State::closed) {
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

void IngestSources::look() {
    for (const Source& source : sources_) {
        look_at(source);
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
