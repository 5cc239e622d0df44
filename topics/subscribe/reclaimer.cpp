#include "topics/subscribe/reclaimer.hpp"

#include <algorithm>
#include <cstddef>

#include "protocol/mutant.hpp"

namespace bowline::topics {

/// An ingest keeps a pointer to the feed that reads its log in place.
bool Reclaimer::is_needed(const Feed& feed) const {
    const Source& source = feeds_.source(feed.peer());
    if (feed.is_replicated && (feeds_.keeps_replicated || subscriptions_.reader_of(feed.name) != 0)) {
        return true;
    }
    return feed.state() != Feed::State::closed || feed.log.in_place() != nullptr ||
           (feed.subscription() != 0 && source.feed_of(feed.topic()) == &feed && !source.has_stopped);
}

bool Reclaimer::try_free(Feed& feed) {
    if (feed.progress.is_owed() || feed.log.is_watched() || feed.end.owes_ack() ||
        (feeds_.has_items_of(feed, node_.first_item) && !protocol::mutated("r49_freed_with_items"))) {
        return false;
    }
    bookmarks_.add(feed);
    values_.forget(feed);
    uploads_.forget(feed);
    opener_.forget(feed);
    endings_.forget(feed);
    replicas_.forget(feed);
    if (feed.selection() != nullptr) {
        std::erase(feed.selection()->shared.feeds, &feed);
        feed.detach_selection();
        selector_.forget_detached();
        requests_.forget_detached();
    }
    feeds_.free(feed);
    return true;
}

/// Freeing a feed costs less of the budget than opening one, so this keeps up with any peer.
bool Reclaimer::serve(Time now, WorkBudget& budget) {
    constexpr Duration kTryAgain = Duration::ms(1);
    while (!subscriptions_.has_left() && feeds_.has_idle_surplus()) {
        Feed& feed = feeds_.oldest_idle();
        if (!feed.is_free() && !is_needed(feed) && !try_free(feed)) {
            feeds_.look_by(now + kTryAgain);
            break;
        }
        feeds_.pop_idle();
        bookmarks_.drop_surplus(now);
        if (!budget.spend(WorkBudget::kOffer)) {
            return false;
        }
    }
    while (bookmarks_.drop_surplus(now) || publishers_.consider_refused()) {
        if (!budget.spend(WorkBudget::kControl)) {
            return false;
        }
    }
    return true;
}

bool Reclaimer::has_read_all_of(PeerIndex peer) const {
    return std::ranges::none_of(feeds_.source(peer).feeds,
                                [](const Feed* feed) { return feed != nullptr && feed->log.has_cursor(); });
}

bool Reclaimer::release(PeerIndex peer) {
    Source& source = feeds_.source(peer);
    // Also after a farewell, which a process that goes on says to a peer that it removes.
    if (!source.feeds.empty() && !(source.has_stopped && protocol::mutated("r49_farewell_owes_no_close"))) {
        node_.names.mark(node_.names.add(node_.name_of(peer)), NameTable::Mark::was_cut_off);
    }
    publishers_.on_new_stream(peer, true);
    feeds_.look_soon();
    while (!source.by_name.empty() && try_free(*source.by_name.begin()->second)) {
    }
    if (!source.by_name.empty() || replicas_.watches_log_of(peer)) {
        return false;
    }
    replicas_.forget(peer);
    shared_logs_.forget(peer);
    source.offers.shrink_to_fit();
    source.feeds.shrink_to_fit();
    return true;
}

}  // namespace bowline::topics
