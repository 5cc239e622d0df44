#include "topics/subscribe/channels.hpp"

#include <cstddef>
#include <cstdint>

namespace bowline::topics {

Feed* Channels::feed_for_channel(PeerIndex peer, TopicId topic) const {
    Feed* const feed = feeds_.feed_of(peer, topic);
    const bool may_listen = node_.outbox.multicast_context() != nullptr && feed != nullptr &&
                            feed->state() == Feed::State::open && !feed->log.is_shared() && peer != node_.self();
    return may_listen ? feed : nullptr;
}

void Channels::on_cast(PeerIndex peer, const CastFrame& frame) {
    if (Feed* const feed = feed_for_channel(peer, frame.topic)) {
        feed->channel.on_cast();
        feeds_.look_soon();  // progress may have become urgent
    }
}

void Channels::on_uncast(PeerIndex peer, const UncastFrame& frame) {
    if (Feed* const feed = feed_for_channel(peer, frame.topic)) {
        feed->channel.on_uncast();
        feeds_.look_soon();  // progress may have become urgent
    }
}

void Channels::on_source(PeerIndex peer, const SourceFrame& frame) {
    Feed* const feed = feed_for_channel(peer, frame.topic);
    if (feed != nullptr && frame.source != 0 && !feed->channel.has_joined()) {
        dataplane::multicast::MulticastContext* const context = node_.outbox.multicast_context();
        feed->channel.on_joined(frame.history_bytes);
        context->sources.set(peer, frame.source);
        node_.outbox.set_source(peer, frame.topic, frame.source);
        for (std::size_t line = 0; line < context->setup.lines.size(); ++line) {
            context->setup.join(context->setup.group_of(line, feed->name));
        }
    }
}

/// The command reaches the worker before any later `open` leaves, so nothing of the channel follows the next `start`.
void Channels::leave_groups(Feed& feed) {
    if (feed.channel.has_joined()) {
        feed.channel.on_left();
        const dataplane::multicast::Setup& setup = node_.outbox.multicast_context()->setup;
        node_.outbox.set_source(feed.peer(), feed.topic(), 0);
        for (std::size_t line = 0; line < setup.lines.size(); ++line) {
            setup.leave(setup.group_of(line, feed.name));
        }
    }
}

bool Channels::on_data(PeerIndex peer, const Frame& frame) {
    if (!is_data(frame.kind)) [[unlikely]] {
        return false;
    }
    Feed* const feed = feeds_.feed_of(peer, frame.topic);
    if (feed == nullptr || !feed->channel.has_joined()) [[unlikely]] {
        return true;
    }
    const bool was_lazy = !feed->has_much_untold();
    const bool is_sound = intake_.take(*feed, frame);
    if (feed->progress.is_prompt() && was_lazy && feed->has_much_untold()) [[unlikely]] {
        feeds_.look_soon();
    }
    return is_sound;
}

}  // namespace bowline::topics
