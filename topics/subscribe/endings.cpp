#include "topics/subscribe/endings.hpp"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics {

namespace {

/// Whether keys that the application has added are still owed their event or their initial values.
bool awaits_keys(const Feed& feed) {
    return feed.selection() != nullptr && feed.state() != Feed::State::closed &&
           (!feed.selection()->additions.empty() || !feed.selection()->jobs.empty()) &&
           !protocol::mutated("r32_ends_before_values");
}

void tell_unpublished(const Feed& feed, std::vector<Item>& items) {
    const auto tell = [&](std::uint64_t first, std::uint64_t dropped) {
        if ((first != 0 || dropped != 0) && !protocol::mutated("r46_stop_loss_untold")) {
            items.emplace_back(feed.event(Item::Kind::feed_incomplete, first, dropped)).size = 1;
        }
    };
    if (feed.state() != Feed::State::closed && feed.has_started() && !feed.end.is_told()) {
        tell(feed.end.unpublished().first, 0);
        tell(0, feed.end.unpublished().dropped);
    }
}

}  // namespace

bool Endings::on_end(PeerIndex peer, const EndFrame& frame) {
    if (!frame.is_valid()) {
        return false;
    }
    const bool is_gone = frame.is_gone();
    const bool has_failed = frame.has_failed();
    std::pmr::vector<Offer>& offers = feeds_.source(peer).offers;
    if (frame.topic < offers.size() && offers[frame.topic].epoch == frame.epoch) {
        offers[frame.topic].ends_at = frame.end;
        offers[frame.topic].has_failed = has_failed;
        if (is_gone) {
            offers[frame.topic].name.clear();
            feeds_.choose_all_soon();
        }
    }
    Feed* const feed = feeds_.feed_of(peer, frame.topic);
    if (feed != nullptr && feed->epoch() == frame.epoch && feed->is_replicated) {
        detach(*feed);
    } else if (feed != nullptr && feed->epoch() == frame.epoch) {
        expect_end(*feed, frame.end, has_failed);
        if (!is_gone) {
            feed->end.on_ack_wanted();
            return true;
        }
        if (feed->end.source() != FeedEnd::Source::live) {  // if it has more to read, it asks again
            suspend(*feed);
            node_.outbox.send(peer, EndAckFrame{.topic = frame.topic, .flags = frame.flags, .epoch = frame.epoch});
            return true;
        }
        start_unanswered(*feed, frame.published_from);
        if (feed->state() != Feed::State::closed && feed->has_started() && !feed->end.is_told()) {
            if (feed->is_journaled() && feed->position.wants_replay()) {
                defer_to(*feed, frame.end);
            } else if (!protocol::mutated("r32_rest_untold")) {
                feed->skip_to(frame.end, node_.items);
            }
            tell_end(*feed);
        }
        detach(*feed);
    }
    node_.outbox.send(peer, EndAckFrame{.topic = frame.topic, .flags = frame.flags, .epoch = frame.epoch});
    return true;
}

void Endings::on_ask(PeerIndex peer, const AskFrame& frame) {
    if (Feed* const feed = feeds_.feed_of(peer, frame.topic)) {
        feed->end.on_stopping(std::min(frame.end, protocol::topics::kNumberLimit));
        feed->end.set_unpublished(frame.unpublished);
        feed->progress.on_awaited();
        feeds_.look_soon();
    }
}

void Endings::take_ends(PeerIndex peer, const dataplane::topics::Mailbox& mailbox, std::uint64_t incarnation) {
    for (Feed* const feed : feeds_.source(peer).feeds) {
        if (feed != nullptr) {
            const std::uint64_t end =
                std::min(mailbox.end_of(incarnation, feed->topic()), protocol::topics::kNumberLimit);
            if (end != 0) {
                feed->end.on_stopping(std::max(feed->end.stops_at(), end));
            }
        }
    }
}

void Endings::expect_end(Feed& feed, std::uint64_t end, bool has_failed) {
    if (feed.end.closes_at() == 0) {
        ending_.push_back(&feed);
    }
    feed.end.on_closing(end, has_failed);
    feed.progress.on_awaited();
    feeds_.look_soon();
}

/// The topic is gone, so an open will get no start. If the feed knows where it would have begun, it begins there, so
/// that the application is told what it has missed. A recorder needs the list of epochs, and asks again later.
void Endings::start_unanswered(Feed& feed, std::uint64_t published_from) {
    const bool is_from_birth = feed.opening.from() == protocol::topics::kFromBirth;
    const std::uint64_t first = is_from_birth ? published_from : feed.opening.from();
    const bool is_known =
        !feed.is_journaled() || (!opener_.wants_epochs() && (is_from_birth || feed.position.epoch() == feed.epoch()));
    if (feed.state() != Feed::State::closed && !feed.has_started() && is_known && first != 0 &&
        first <= feed.end.closes_at() && !protocol::mutated("r32_unstarted_untold")) {
        opener_.start(feed, StartFrame{.first = first});
    }
}

void Endings::defer_to(Feed& feed, std::uint64_t end) {
    if (end > feed.next()) {
        node_.items.push_back(feed.event(Item::Kind::deferred, feed.next(), end - 1));
    }
}

void Endings::tell_end(Feed& feed) {
    if (feed.next() >= feed.end.closes_at()) {
        feed.position.set_tail(Tail::known);
    }
    if (feed.end.source() == FeedEnd::Source::unended) {
        return;
    }
    if (feed.selection() != nullptr) {  // the end is the last item
        requests_.give_up(feed);
    }
    values_.tell(feed, true);
    feed.end.on_ended();
    if (feed.end.has_failed()) {
        node_.items.push_back(feed.event(Item::Kind::ingest_failed, 0, 0));
    }
    node_.items.push_back(feed.event(Item::Kind::ended, 0, feed.end.closes_at() - 1));
}

void Endings::forget(const Feed& feed) {
    if (feed.end.closes_at() != 0) {
        std::erase(ending_, &feed);
    }
}

/// Its publisher's process has ended. A shared log shows how many messages are left unread, and so does an `ask`. Those
/// in a journal are not lost.
void Endings::end_log(Feed& feed) {
    if (feed.is_replicated) {
        return opener_.leave_replica(feed);
    }
    channels_.leave_groups(feed);
    if (feed.is_journaled() && feed.position.wants_replay()) {
        const std::uint64_t end =
            std::min(std::max(feed.end.stops_at(), feed.log.is_shared() ? feed.log.shared().log.next_number() : 0),
                     protocol::topics::kNumberLimit);
        if (feeds_.source(feed.peer()).has_stopped && feed.state() != Feed::State::closed && feed.has_started()) {
            defer_to(feed, end);
        }
    } else if (feed.log.has_cursor()) {
        feed.skip_to(std::min(feed.log.cursor().log().next_number(), protocol::topics::kNumberLimit), node_.items);
        feed.position.set_tail(feed.is_journaled() ? Tail::open : Tail::known);
    } else if (feed.state() != Feed::State::closed && feed.has_started()) {
        feed.skip_to(feed.end.stops_at(), node_.items);
        if (feed.end.stops_at() != 0 && !feed.is_journaled()) {
            feed.position.set_tail(Tail::known);
        }
    }
    tell_unpublished(feed, node_.items);
    if (feed.end.closes_at() != 0 && feed.next() >= feed.end.closes_at() && !feed.end.is_told() &&
        feed.state() != Feed::State::closed) {
        tell_end(feed);
    }
    forget(feed);
    feeds_.source(feed.peer()).has_stopped ? feed.end.on_farewell() : feed.end.on_process_lost();
    opener_.drop(feed);
}

/// The feed keeps its position, and starts anew if its name is offered again.
void Endings::detach(Feed& feed) {
    feed.life.on_offer_void();
    if (feed.is_replicated) {
        return opener_.leave_replica(feed);
    }
    opener_.close(feed);
    forget(feed);
    feed.end.on_gone();
    feeds_.source(feed.peer()).feeds[feed.topic()] = nullptr;
}

void Endings::suspend(Feed& feed) {
    if (feed.end.is_told() || feed.is_replicated) {
        return detach(feed);
    }
    feed.life.on_offer_void();
    opener_.close(feed);
    forget(feed);
    feed.end.on_process_lost();
    feeds_.source(feed.peer()).feeds[feed.topic()] = nullptr;
}

void Endings::leave_unoffered(PeerIndex peer) {
    for (Feed* const feed : feeds_.source(peer).feeds) {
        if (feed != nullptr && !feed->is_replicated && !feed->life.is_offered() &&
            feed->state() != Feed::State::closed) {
            suspend(*feed);
        }
    }
}

void Endings::serve() {
    for (Feed* const feed : ending_) {
        const bool awaits_latest = feed->values.lacks_end() && feed->state() != Feed::State::closed &&
                                   subscriptions_.reports_values(feed->subscription());
        if (!feed->end.is_told() && feed->subscription() != 0 && feed->has_started() && !subscriptions_.has_left() &&
            !awaits_keys(*feed) && !awaits_latest &&
            (feed->next() >= feed->end.closes_at() || protocol::mutated("r32_ends_early"))) {
            tell_end(*feed);
        }
        // Until the end, the application may add keys, and then needs the publisher for their initial values.
        const bool may_add_keys =
            feed->selection() != nullptr && feed->selection()->shared.keys && !feed->end.is_told();
        const bool is_reading =
            feed->end.source() != FeedEnd::Source::live ? feed->position.tail() == Tail::open : may_add_keys;
        const bool needs_publisher = feed->state() == Feed::State::sharing || awaits_latest ||
                                     (is_reading && feed->state() != Feed::State::closed);
        if (!needs_publisher && feed->end.owes_ack()) {
            feed->end.on_ack_settled();
            node_.outbox.send(feed->peer(), EndAckFrame{.topic = feed->topic(), .epoch = feed->epoch()});
        }
    }
}

void Endings::check_invariants() const {
    BOWLINE_CHECK(lists_exactly(ending_, feeds_.all(), [](const Feed& feed) { return feed.end.closes_at() != 0; }));
}

}  // namespace bowline::topics
