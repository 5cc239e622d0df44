#include "topics/subscribe/subscribing.hpp"

#include <algorithm>
#include <mutex>
#include <string>
#include <utility>

#include "protocol/topics/names.hpp"

namespace bowline::topics {

std::uint64_t Subscribing::subscribe(Time now, Interest interest) {
    const std::uint64_t id = subscriptions.next_serial();
    opener.set_poll_time(interest.made = now);
    if (interest.selects()) {
        selections.add(id, interest);
        feeds.look_soon();
    }
    // Only a replicated topic has such epochs. Under a wildcard, a position may be of a topic that is long gone.
    const bool resumes_replicated = std::ranges::any_of(interest.positions, [&](const Position& it) {
        return it.topic == interest.pattern && it.epoch != 0 && it.epoch % 65'536 == 0;
    });
    const std::string& pattern = subscriptions.add(id, std::move(interest)).pattern;
    denials.announce(id, pattern);
    for (const std::pmr::string& name : denials.replicated_names()) {
        if (protocol::topics::matches(pattern, name)) {
            replicas.expect(name);
        }
    }
    if (resumes_replicated) {
        replicas.expect(pattern);
    }
    publishers.consider_matching(pattern);
    closed.inquiries.on_subscribed(id);
    return id;
}

std::vector<Label> Subscribing::cancel(std::uint64_t id) {
    std::vector<Label> labels;
    if (!subscriptions.erase(id)) {
        return labels;
    }
    denials.announce(id, {});
    // A handler may have made another subscription since it cancelled this one.
    const auto heir_of = [this, id](std::string_view name) {
        const std::uint64_t heir = subscriptions.earliest_for(name);
        return selections.find(id) != nullptr || selections.find(heir) != nullptr ? 0 : heir;
    };
    bookmarks.on_cancel(id, heir_of);
    for (Feed& feed : feeds.all()) {
        if (feed.subscription() == id) {
            feed.position.pass_to(heir_of(feed.name));
            if (feed.subscription() == 0) {
                opener.close(feed);
                progress.update_given_positions(feed);
                labels.push_back(feed.label);
            }
        }
        if (feed.subscription() != 0 && feed.progress.reports_stored()) {
            progress.choose_what_to_report(feed);
        }
    }
    if (selections.find(id) != nullptr) {
        selections.detach(id);
        selector.forget_detached();
        requests.forget_detached();
        uploads.drop(id);
        selections.erase(id);
        feeds.look_soon();
    }
    feeds.choose_all_soon();
    return labels;
}

std::uint64_t Subscribing::add_keys(std::uint64_t id, std::span<const std::uint64_t> keys) {
    const KeyList added = selections.add_keys(id, keys);
    const Selection& selection = *selections.find(id);
    uploads.add({.set = id, .keys = added, .version = selection.version});
    requests.on_keys_added(selection, added);
    feeds.look_soon();
    return selection.version;
}

void Subscribing::remove_keys(std::uint64_t id, std::span<const std::uint64_t> keys) {
    if (const KeyList removed = selections.remove_keys(id, keys); !removed->empty()) {
        uploads.add({.set = id, .keys = removed, .action = KeyAction::remove});
        feeds.look_soon();
    }
}

void Subscribing::include_closed(std::uint64_t id) {
    if (Interest* const interest = subscriptions.find(id); interest != nullptr && !interest->wants_closed) {
        interest->wants_closed = true;
        closed.inquiries.on_subscribed(id);
    }
}

void Subscribing::leave() {
    subscriptions.leave();
    selector.leave();
    closed.inquiries.leave();
    for (Feed& feed : feeds.all()) {
        if (feed.life.is_offered() && feed.keeps_hold_at_stop()) {
            node_.outbox.send(feed.peer(), ProgressFrame{.topic = feed.topic(),
                                                         .serial = feed.position.serial(),
                                                         .handled = feed.released(),
                                                         .missed = feed.progress.missed()});
            feed.life.on_offer_void();  // so that no close is sent
        }
        opener.close(feed);
    }
}

void Subscribing::on_silence(PeerIndex peer, const protocol::topics::SilenceFrame& frame) {
    if (const Feed* const feed = feeds.feed_of(peer, frame.topic);
        feed != nullptr && feed->state() == Feed::State::open && feed->next() == frame.next) {
        node_.items.push_back(feed->event(Item::Kind::feed_silent, frame.exchanges_next, 0));
    }
}

void Subscribing::on_deadline(Time now) {
    feeds.budget.refill(now);
    opener.set_poll_time(now);
    if (!progress.is_in_round()) {
        node_.agenda.set(Task::feeds, Time::never());
    }
    const bool has_freed = reclaimer().serve(now, feeds.budget);
    replicas.serve(now);
    closed.tails.serve(now);
    const bool is_done = opener.serve(feeds.budget) && progress.continue_round(now, feeds.budget) &&
                         closed.inquiries.serve(now, feeds.budget) && has_freed;
    node_.agenda.set(Task::feeds_left_over, !is_done || feeds.has_choices() ? Time() : opener.deadline(now));
}

void Subscribing::serve_selections(Time now) {
    if (!has_selections_to_serve()) [[likely]] {
        return;
    }
    if (const std::unique_lock lock(node_.lock, std::try_to_lock); lock) {
        uploads.serve([this](Feed& feed) { opener.send_open(feed); });
        requests.serve();
    } else {
        feeds.look_soon();
    }
    values.serve();
    endings.serve();
    selector.select_items(now);
}

void Subscribing::check_invariants() const {
    subscriptions.check_invariants();
    feeds.check_invariants();
    progress.check_invariants();
    shared_logs.check_invariants();
    values.check_invariants();
    selections.check_invariants();
    selector.check_invariants();
    intake.check_invariants();
    requests.check_invariants();
    uploads.check_invariants();
    opener.check_invariants();
    endings.check_invariants();
    denials.check_invariants();
    replicas.check_invariants();
}

}  // namespace bowline::topics
