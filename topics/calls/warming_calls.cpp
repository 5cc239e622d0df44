#include "topics/calls/warming_calls.hpp"

#include "dataplane/topics/scheduler.hpp"
#include "dataplane/touch.hpp"
#include "topics/ingest/ingests.hpp"

namespace bowline::topics {

namespace {

using dataplane::touch;

void touch_log(const Topic& topic) {
    constexpr std::size_t kShortRecordBytes = 96;
    touch(&topic, &topic.name);
    touch(topic.writer.view().header().next_number);
    if (topic.writer.has_room(protocol::topics::RunSize{kShortRecordBytes, 1})) {
        touch(topic.writer.next_record(), kShortRecordBytes);
    }
}

}  // namespace

bool WarmingCalls::uses_topics() const {
    const FeedTable& feeds = manager_.subscribing().feeds;
    const std::size_t ingests = manager_.ingests() != nullptr ? manager_.ingests()->all().size() : 0;
    return manager_.publishing().table.topics().size() > ingests ||
           feeds.size() > feeds.source(manager_.context().self()).by_name.size();
}

void WarmingCalls::touch_poll() const {
    const TopicContext& node = manager_.context();
    touch(node.items.data(), sizeof(Item));
    touch(node.agenda);
    touch(&node.shared.ready, 2 * dataplane::kCacheLine);
    touch(manager_.mailboxes());
    touch(manager_.subscribing().progress);
    touch(manager_.subscribing().intake);
}

void WarmingCalls::touch_feed(const Feed& feed) const {
    touch(manager_.subscribing().feeds.at(feed.label));  // by way of the table, as a poll finds it
    touch(manager_.subscribing().feeds.source(feed.peer()));
}

void WarmingCalls::touch_stream(PeerIndex peer) const {
    const dataplane::topics::SharedState& shared = manager_.context().shared;
    if (const dataplane::topics::TopicStream* const stream = shared.inline_scheduler->stream_of(peer)) {
        touch(stream->send.busy_part(), stream->receive.busy_end());
        touch(stream->mailbox.ring);
    }
}

void WarmingCalls::touch_ingest(std::size_t turn) const {
    const Ingests& ingests = *manager_.ingests();
    const Ingest& ingest = *ingests.live()[turn % ingests.live().size()];
    touch_poll();
    manager_.context().shared.inline_scheduler->ingest_inbox->touch_next();
    ingests.touch_path();
    ingest.touch_path();
    touch_log(ingest.topic());
    if (ingest.reader != nullptr) {
        touch_feed(*ingest.reader);
    }
}

void WarmingCalls::touch_topics(std::size_t turn) const {
    touch_poll();
    if (const auto& feeds = manager_.subscribing().feeds.all(); !feeds.empty()) {
        const Feed& feed = feeds[turn % feeds.size()];
        if (feed.state() != Feed::State::closed && feed.peer() <= manager_.context().self()) {
            touch_feed(feed);
            touch_stream(feed.peer());
        }
    }
    if (const auto& topics = manager_.publishing().table.topics(); !topics.empty()) {
        const Topic& topic = *topics[turn % topics.size()];
        touch_log(topic.front());
        if (!topic.subscribers.empty()) {
            touch_stream(topic.subscribers.begin()->first);
        }
    }
}

}  // namespace bowline::topics
