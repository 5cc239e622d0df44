#include "topics/ingest/feed_watch.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace bowline::topics {

namespace {

std::uint64_t well_formed_on_regular_lines(Ingest& ingest) {
    const std::span<const dataplane::ingest::LineCounters> lines = ingest.counters().lines;
    std::uint64_t count = 0;
    for (const auto& line : lines.first(lines.size() - ingest.settings().retransmissions.lines)) {
        count += line.packets.get() - line.malformed.get();
    }
    return count;
}

}  // namespace

FeedWatch::FeedWatch(TopicContext& node, std::span<Ingest* const> live) : node_(node) {
    for (Ingest* const ingest : live) {
        if (ingest->settings().silence != Duration()) {
            watched_.push_back({.ingest = ingest});
        }
    }
}

void FeedWatch::look(Time now) {
    for (Watched& it : watched_) {
        look_for_silence(now, it);
        if (const std::uint64_t drops = it.ingest->counters().dropped_by_node.load(std::memory_order_relaxed);
            drops > it.told_drops && it.ingest->report_drops(drops - it.told_drops)) {
            it.told_drops = drops;
        }
    }
}

void FeedWatch::stop() {
    for (const Watched& it : watched_) {
        const dataplane::ingest::IngestCounters& counters = it.ingest->counters();
        const std::uint64_t drops = std::max(counters.dropped_by_node.load(), counters.dropped.get());
        if (it.ingest->may_hide_drops() && drops > it.told_drops) {
            it.ingest->report_missing_at_stop(drops - it.told_drops);
        }
    }
}

/// After a pause of the process, the first look may come before a worker has read the device.
void FeedWatch::look_for_silence(Time now, Watched& it) {
    const bool leaves_sources_unread = it.ingest->settings().sources != 0 && it.ingest->is_blocked();
    if (const std::uint64_t heard = well_formed_on_regular_lines(*it.ingest);
        std::exchange(it.heard, heard) != heard || leaves_sources_unread) {
        it.heard_at = now;
        it.was_quiet = it.is_silent = false;
        return;
    }
    if (!std::exchange(it.was_quiet, true) || now - it.heard_at < it.ingest->settings().silence) {
        return;
    }
    if (!std::exchange(it.is_silent, true)) {
        ++it.silences;
        if (!it.ingest->is_read_here()) {
            node_.items.push_back({.number = it.ingest->counters().next,
                                   .label = it.ingest->topic().label,
                                   .peer = node_.self(),
                                   .kind = Item::Kind::feed_silent});
        }
    }
    tell_subscribers(it);
}

/// A subscriber that is behind, or joins later, is told once it has had the last message.
void FeedWatch::tell_subscribers(const Watched& it) {
    Topic& topic = it.ingest->topic();
    const std::uint64_t next = topic.writer.next_number();
    for (auto& [peer, subscriber] : topic.subscribers) {
        if (subscriber.is_listed && subscriber.is_up && subscriber.handled + 1 >= next &&
            std::exchange(subscriber.told_silence, it.silences) != it.silences) {
            node_.outbox.send(peer, protocol::topics::SilenceFrame{topic.id, next, it.ingest->counters().next});
        }
    }
}

}  // namespace bowline::topics
