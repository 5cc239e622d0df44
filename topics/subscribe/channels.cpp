#include "topics/subscribe/channels.hpp"

#include <cstddef>
#include <cstdint>

namespace bowline::topics {

void Channels::on_frame(PeerIndex peer, const Frame& frame) {
    dataplane::multicast::MulticastContext* const context = node_.outbox.multicast_context();
    Feed* const feed = feeds_.feed_of(peer, frame.topic);
    if (context == nullptr || feed == nullptr || feed->state() != Feed::State::open || feed->log.is_shared() ||
        peer == node_.self()) {
        return;
    }
    if (frame.kind != FrameKind::source) {
        frame.kind == FrameKind::cast ? feed->channel.on_cast() : feed->channel.on_uncast();
        feeds_.look_soon();  // progress may have become urgent
    } else if (frame.a != 0 && !feed->channel.has_joined()) {
        feed->channel.on_joined(frame.b);
        context->sources.set(peer, frame.a);
        node_.outbox.set_source(peer, frame.topic, frame.a);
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
    if (frame.kind != FrameKind::records && frame.kind != FrameKind::part) [[unlikely]] {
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
