#include "topics/ingest/sources.hpp"

#include <algorithm>
#include <cstddef>

#include "protocol/topics/records.hpp"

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
Ingest& IngestSources::deliver(Time now, const Item& item) {
    const std::uint64_t subscription = subscribing_.feeds.at(item.label).subscription();
    Source& source = *std::ranges::lower_bound(sources_, subscription, {}, &Source::subscription);
    Ingest& ingest = *source.to.ingest;
    source.label = item.label;
    if (item.is_message()) {
        const std::int64_t wall_ns = wall_ns_();
        const std::byte* record = item.bytes;
        for (std::uint32_t left = item.count; left != 0; --left) {
            const protocol::topics::RecordWord word = protocol::topics::word_of(record);
            const std::int64_t stamp_ns =
                std::max<std::int64_t>(protocol::topics::stamp_of(record).value_or(wall_ns), 0);
            ingest.on_source_datagram(
                {.bytes = record + word.message_offset(), .at = now, .stamp_ns = stamp_ns, .size = word.length()},
                source.to.line, wall_ns);
            record += word.size();
        }
    } else {
        look_at(source);
    }
    subscribing_.progress.on_handled(now, item, item.count);
    return ingest;
}

void IngestSources::look() {
    for (const Source& source : sources_) {
        look_at(source);
    }
}

void IngestSources::look_at(const Source& source) const {
    const Feed* const feed = source.label != 0 ? &subscribing_.feeds.at(source.label) : nullptr;
    const bool is_read = feed != nullptr && feed->subscription() == source.subscription &&
                         feed->state() == Feed::State::open && !feed->end.is_told() &&
                         subscribing_.feeds.source(feed->peer()).is_up;
    source.to.ingest->counters().lines[source.to.line].is_down.store(!is_read, std::memory_order_relaxed);
}

}  // namespace bowline::topics
