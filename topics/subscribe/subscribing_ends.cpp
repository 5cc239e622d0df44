// Part of Subscribing: topics that their publishers close (R32).
#include <algorithm>
#include <utility>

#include "protocol/mutant.hpp"
#include "topics/common/frame_words.hpp"
#include "topics/subscribe/subscribing.hpp"

namespace bowline::topics {

using protocol::topics::FrameKind;

namespace {

/// Whether keys that the application has added are still owed their event or their initial values.
bool awaits_keys(const Feed& feed) {
    return feed.selection != nullptr && feed.state != Feed::State::closed &&
           (!feed.selection->additions.empty() || !feed.selection->jobs.empty()) &&
           !protocol::mutated(protocol::Mutant::r32_ends_before_values);
}

}  // namespace

bool Subscribing::on_end(PeerIndex peer, const protocol::topics::Frame& frame) {
    if (frame.b == 0 || frame.b >= protocol::topics::kNumberLimit) {
        return false;
    }
    const bool is_gone = (frame.flags & protocol::topics::kEndGone) != 0;
    std::pmr::vector<Offer>& offers = sources_[peer].offers;
    if (frame.topic < offers.size() && offers[frame.topic].epoch == frame.a) {
        offers[frame.topic].ends_at = frame.b;
        if (is_gone) {
            offers[frame.topic].name.clear();
            choose_all_soon();
        }
    }
    Feed* const feed = feed_of(peer, frame.topic);
    if (feed != nullptr && feed->epoch == frame.a && feed->is_replicated) {
        detach(*feed);
    } else if (feed != nullptr && feed->epoch == frame.a) {
        expect_end(*feed, frame.b);
        if (!is_gone) {
            feed->owes_end_ack = true;
            return true;
        }
        start_unanswered(*feed, word_in(frame.bytes, 0));
        if (feed->state != Feed::State::closed && feed->has_started() && !feed->has_ended) {
            if (feed->is_journaled && feed->wants_replay) {
                defer_to(*feed, frame.b);
            } else if (!protocol::mutated(protocol::Mutant::r32_rest_untold)) {
                feed->skip_to(frame.b, items_);
            }
            tell_end(*feed);
        }
        detach(*feed);
    }
    outbox_.send(peer, {.kind = FrameKind::end_ack, .flags = frame.flags, .topic = frame.topic, .a = frame.a});
    return true;
}

void Subscribing::expect_end(Feed& feed, std::uint64_t end) {
    feed.stops_at = end;
    feed.is_prompt = true;
    if (std::exchange(feed.ends_at, end) == 0) {
        ending_.push_back(&feed);
    }
    look_soon();
}

/// The topic is gone, so an open will get no start. If the feed knows where it would have begun, it begins there, so
/// that the application is told what it has missed. A recorder needs the list of epochs, and asks again later.
void Subscribing::start_unanswered(Feed& feed, std::uint64_t published_from) {
    const bool is_from_birth = feed.from == protocol::topics::kFromBirth;
    const std::uint64_t first = is_from_birth ? published_from : feed.from;
    const bool is_known = !feed.is_journaled || (!wants_epochs_ && (is_from_birth || feed.known_epoch == feed.epoch));
    if (feed.state != Feed::State::closed && !feed.has_started() && is_known && first != 0 && first <= feed.ends_at &&
        !protocol::mutated(protocol::Mutant::r32_unstarted_untold)) {
        start(feed, {.kind = FrameKind::start, .b = first});
    }
}

void Subscribing::tell_end(Feed& feed) {
    if (feed.selection != nullptr) {  // the end is the last item
        apply_additions(feed, UINT64_MAX, 0);
        while (!feed.selection->jobs.empty()) {
            end_value_job(feed, true);
        }
        feed.selection->token = 0;
    }
    tell_values(feed, true);
    feed.has_ended = true;
    items_.push_back(
        {.second = feed.ends_at - 1, .label = feed.label, .peer = feed.publisher, .kind = Item::Kind::ended});
}

void Subscribing::forget_end(Feed& feed) {
    if (std::exchange(feed.ends_at, 0) != 0) {
        std::erase(ending_, &feed);
    }
    feed.owes_end_ack = false;
}

/// The feed keeps its position, and starts anew if its name is offered again.
void Subscribing::detach(Feed& feed) {
    feed.is_offered = false;
    if (feed.is_replicated) {
        return leave_replica(feed);
    }
    close(feed);
    forget_end(feed);
    feed.stops_at = 0;
    feed.is_detached = true;
    sources_[feed.peer].feeds[feed.topic] = nullptr;
}

void Subscribing::follow_ends() {
    for (Feed* const feed : ending_) {
        const bool awaits_latest =
            feed->lacks_values_end && feed->state != Feed::State::closed && reports_values(*feed);
        if (!feed->has_ended && feed->subscription != 0 && feed->has_started() && !has_left_ && !awaits_keys(*feed) &&
            !awaits_latest && (feed->next >= feed->ends_at || protocol::mutated(protocol::Mutant::r32_ends_early))) {
            tell_end(*feed);
        }
        // Until the end, the application may add keys, and then needs the publisher for their initial values.
        const bool needs_publisher = feed->state == Feed::State::sharing || awaits_latest ||
                                     (feed->selection != nullptr && feed->selection->shared.keys &&
                                      feed->state != Feed::State::closed && !feed->has_ended);
        if (!needs_publisher && std::exchange(feed->owes_end_ack, false)) {
            outbox_.send(feed->peer, {.kind = FrameKind::end_ack, .topic = feed->topic, .a = feed->epoch});
        }
    }
}

}  // namespace bowline::topics
