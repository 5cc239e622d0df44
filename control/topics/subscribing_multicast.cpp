// Part of Subscribing: feeds whose publisher has a channel. The worker decides which packets they get, and when.
#include <cstddef>
#include <utility>

#include "control/topics/subscribing.hpp"
#include "dataplane/multicast/station.hpp"

namespace bowline::control::topics {

void Subscribing::on_channel_frame(PeerIndex peer, const protocol::topics::Frame& frame) {
    using protocol::topics::FrameKind;
    dataplane::multicast::Station* const station = post_.station();
    Feed* const feed = feed_of(peer, frame.topic);
    if (station == nullptr || feed == nullptr || feed->state != Feed::State::open || feed->shared ||
        peer == post_.self()) {
        return;
    }
    if (frame.kind != FrameKind::source) {
        feed->is_cast = feed->is_tuned && frame.kind == FrameKind::cast;
        deadline_ = protocol::Time();  // progress may have become urgent
    } else if (frame.a != 0 && !std::exchange(feed->is_tuned, true)) {
        constexpr std::uint64_t kPartsOfHistory = 16;
        feed->prompt_bytes = frame.b / kPartsOfHistory;
        station->sources.set(peer, frame.a);
        post_.tune(peer, frame.topic, frame.a);
        for (std::size_t line = 0; line < station->setup.lines.size(); ++line) {
            station->setup.join(station->setup.group_of(line, feed->name));
        }
    }
}

/// The order reaches the worker before any later `open` leaves, so nothing of the channel follows the next `start`.
void Subscribing::untune(Feed& feed) {
    if (std::exchange(feed.is_tuned, false)) {
        const dataplane::multicast::Setup& setup = post_.station()->setup;
        feed.is_cast = false;
        post_.tune(feed.peer, feed.topic, 0);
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
    if (feed == nullptr || !feed->is_tuned) [[unlikely]] {
        return true;
    }
    const bool was_lazy = feed->untold_bytes < feed->prompt_bytes;
    feed->untold_bytes += frame.bytes.size();
    if (feed->is_prompt && was_lazy && feed->untold_bytes >= feed->prompt_bytes) [[unlikely]] {
        deadline_ = protocol::Time();
    }
    return take(*feed, frame);
}

}  // namespace bowline::control::topics
