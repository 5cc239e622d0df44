// Part of Subscribing: feeds whose publisher has a channel. The worker decides which packets they get, and when.
#include <cstddef>
#include <utility>

#include "dataplane/multicast/context.hpp"
#include "topics/subscribe/subscribing.hpp"

namespace bowline::topics {

void Subscribing::on_channel_frame(PeerIndex peer, const protocol::topics::Frame& frame) {
    using protocol::topics::FrameKind;
    dataplane::multicast::MulticastContext* const context = outbox_.multicast_context();
    Feed* const feed = feed_of(peer, frame.topic);
    if (context == nullptr || feed == nullptr || feed->state != Feed::State::open || feed->shared ||
        peer == outbox_.self()) {
        return;
    }
    if (frame.kind != FrameKind::source) {
        feed->is_cast = feed->has_joined && frame.kind == FrameKind::cast;
        look_soon();  // progress may have become urgent
    } else if (frame.a != 0 && !std::exchange(feed->has_joined, true)) {
        constexpr std::uint64_t kPartsOfHistory = 16;
        feed->prompt_bytes = frame.b / kPartsOfHistory;
        context->sources.set(peer, frame.a);
        outbox_.set_source(peer, frame.topic, frame.a);
        for (std::size_t line = 0; line < context->setup.lines.size(); ++line) {
            context->setup.join(context->setup.group_of(line, feed->name));
        }
    }
}

/// The command reaches the worker before any later `open` leaves, so nothing of the channel follows the next `start`.
void Subscribing::leave_groups(Feed& feed) {
    if (std::exchange(feed.has_joined, false)) {
        const dataplane::multicast::Setup& setup = outbox_.multicast_context()->setup;
        feed.is_cast = false;
        outbox_.set_source(feed.peer, feed.topic, 0);
        for (std::size_t line = 0; line < setup.lines.size(); ++line) {
            setup.leave(setup.group_of(line, feed.name));
        }
    }
}

bool Subscribing::on_cast_data(PeerIndex peer, const protocol::topics::Frame& frame) {
    using protocol::topics::FrameKind;
    if (frame.kind != FrameKind::records && frame.kind != FrameKind::part) [[unlikely]] {
        return false;
    }
    Feed* const feed = feed_of(peer, frame.topic);
    if (feed == nullptr || !feed->has_joined) [[unlikely]] {
        return true;
    }
    const bool was_lazy = feed->untold_bytes < feed->prompt_bytes;
    feed->untold_bytes += frame.bytes.size();
    if (feed->is_prompt && was_lazy && feed->untold_bytes >= feed->prompt_bytes) [[unlikely]] {
        look_soon();
    }
    return take(*feed, frame);
}

}  // namespace bowline::topics
