#include "topics/subscribe/opener.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <optional>
#include <span>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics {

namespace {

constexpr Duration kAskNeighboursAgain = Duration::us(200);

}  // namespace

Time Opener::birth_in(Time now, std::uint64_t age_ns) {
    polled_at_ = now;
    return node_.clock.now(now) - Duration::ns(static_cast<std::int64_t>(age_ns));
}

[[gnu::noinline]] void Opener::open(Feed& feed) {
    channels_.leave_groups(feed);
    const auto waiting = sharing_.find(feed.peer());
    const bool has_turn = waiting == sharing_.end() || waiting->second.size() < Neighbours::kRequestsMax;
    const bool is_unshared = feed.end.source() != FeedEnd::Source::live && feed.peer() != node_.self();
    if (is_unshared || feed.log.state() != FeedLog::State::absent || (has_turn && shared_logs_.ask_neighbours(feed))) {
        return send_open(feed);
    }
    feed.life.on_log_pending();
    sharing_[feed.peer()].push_back(&feed);
    feeds_.look_soon();
}

void Opener::send_open(Feed& feed) {
    feed.life.on_opening();
    if (feed.selection() != nullptr && !uploads_.prepare_open(feed)) {
        return;
    }
    const bool is_extended = node_.outbox.knows_symbols(feed.peer());
    const JournalLink::Epoch place =
        feed.epochs.fork().value_or(JournalLink::Epoch{feed.position.epoch(), feed.opening.from()});
    const std::uint64_t from = feed.has_started() ? feed.next() : place.first;
    const bool wants_list =
        (wants_epochs_ || feed.epochs.is_remembered()) && feed.is_journaled() && !feed.has_started();
    const bool names_epoch = !feed.has_started() && feed.is_journaled() && feed.position.is_pinned();
    const bool is_timed = is_extended && feed.opening.is_from_now() && !feed.has_started();
    const protocol::topics::OpenTiming timing{
        .topic_age_ns = (feed.opening.subscribed_at() - feed.opening.born()).ns(),
        .subscription_age_ns = (node_.clock.now(polled_at_) - feed.opening.subscribed_at()).ns()};
    const bool is_filtered = feed.selection() != nullptr && feed.selection()->filter.is_remote();
    node_.outbox.send(feed.peer(),
                      OpenFrame{.topic = feed.topic(),
                                .serial = feed.position.serial(),
                                .from = from,
                                .from_epoch = names_epoch ? std::optional(place.epoch) : std::nullopt,
                                .since_ns = feed.opening.since(),
                                .offer_epoch = is_extended ? std::optional(feed.epoch()) : std::nullopt,
                                .key_set = is_filtered ? feed.subscription() : 0,
                                .timing = is_timed ? std::optional(timing) : std::nullopt,
                                .wants_latest = feed.position.wants_latest(),
                                .shares_log = feed.log.is_direct(),
                                .wants_replay = feed.position.wants_replay(),
                                .can_multicast = node_.outbox.multicast_context() != nullptr && !feed.log.is_shared(),
                                .wants_epochs = wants_list,
                                .may_repeat = is_timed && feed.opening.may_repeat()});
}

void Opener::on_age(Time now, PeerIndex peer, const AgeFrame& frame) {
    Feed* const feed = feed_awaiting(peer, frame.topic, frame.serial);
    if (feed != nullptr && feed->life.is_offered()) {
        feed->opening.on_age(birth_in(now, frame.age_ns));
        send_open(*feed);
    }
}

Feed* Opener::feed_awaiting(PeerIndex peer, TopicId topic, std::uint64_t serial) const {
    Feed* const feed = feeds_.feed_of(peer, topic);
    return feed != nullptr && feed->position.serial() == serial && feed->state() == Feed::State::opening ? feed
                                                                                                         : nullptr;
}

bool Opener::on_epochs(PeerIndex peer, const EpochsFrame& frame) {
    Feed* const feed = feed_awaiting(peer, frame.topic, frame.serial);
    return feed == nullptr || ((wants_epochs_ || feed->epochs.is_remembered()) && feed->epochs.take(frame));
}

void Opener::on_refuse(PeerIndex peer, const RefuseFrame& frame) {
    Feed* const feed = feed_awaiting(peer, frame.topic, frame.serial);
    if (feed == nullptr) {
        return;
    }
    if (feed->life.on_refused()) {
        node_.items.push_back(
            {.number = frame.subscribers_max, .label = feed->label, .peer = peer, .kind = Item::Kind::refused});
    }
    drop(*feed);
}

bool Opener::on_start(PeerIndex peer, const StartFrame& frame) {
    Feed* const feed = feeds_.feed_of(peer, frame.topic);
    if (feed == nullptr || feed->position.serial() != frame.serial) {
        return true;  // to an opening that has been given up
    }
    const auto apply_key_version = [&] {
        if (frame.keys_version && feed->selection() != nullptr && frame.first < protocol::topics::kNumberLimit) {
            requests_.apply_additions(*feed, *frame.keys_version, frame.first);
        }
    };
    if (feed->state() != Feed::State::opening) {
        if (feed->state() == Feed::State::open) {  // it has taken the start of an earlier open for this one's
            apply_key_version();
        }
        return true;
    }
    if (!frame.is_valid()) {
        return false;
    }
    // A recorder that starts at 1 keeps its old files, whereas a rollback would delete messages that only it has (R28).
    if (frame.first == 1 && !wants_epochs_ && !protocol::mutated("r23_rewound_to_one") && feed->find_fork()) {
        feed->position.renew_serial(subscriptions_.next_serial());
        send_open(*feed);
        return true;
    }
    start(*feed, frame);
    apply_key_version();
    if (feed->log.state() == FeedLog::State::mapped) {
        shared_logs_.share(*feed, frame.snapshot_end);
    }
    return true;
}

void Opener::start(Feed& feed, const StartFrame& frame) {
    const Feed::Started started = feed.on_started(
        {.first = frame.first, .is_prompt = frame.is_prompt, .is_rewound = frame.is_rewound}, node_.items);
    if (started.owes_progress) {
        progress_.owe(feed);
    }
    if (!started.is_new) {
        return;
    }
    values_.on_started(feed, frame);
    if (feed.selection() != nullptr) {
        requests_.on_started(feed, frame);
    }
}

[[gnu::noinline]] void Opener::on_replayed(Feed& feed, std::uint64_t number) {
    if (number >= feed.log.shared().log.middle_number() && std::ranges::find(caught_up_, &feed) == caught_up_.end()) {
        caught_up_.push_back(&feed);
        feeds_.look_soon();
    }
}

bool Opener::serve(WorkBudget& budget) {
    bool is_done = true;
    for (auto peer = sharing_.begin(); peer != sharing_.end() && is_done;) {
        is_done = continue_sharing(peer->second, budget);
        peer = peer->second.empty() ? sharing_.erase(peer) : std::next(peer);
    }
    while (is_done && !caught_up_.empty()) {
        Feed& feed = *caught_up_.back();
        caught_up_.pop_back();
        if (feed.state() == Feed::State::open && feed.log.is_replaying()) {
            feed.log.on_caught_up();
            open(feed);
        }
        is_done = budget.spend(WorkBudget::kControl);
    }
    return is_done;
}

Time Opener::deadline(Time now) const { return sharing_.empty() ? Time::never() : now + kAskNeighboursAgain; }

bool Opener::continue_sharing(std::pmr::deque<Feed*>& waiting, WorkBudget& budget) {
    for (std::size_t index = 0; index < std::min(waiting.size(), Neighbours::kRequestsMax);) {
        Feed& feed = *waiting[index];
        const bool is_waiting = feed.state() == Feed::State::sharing;
        if (is_waiting && !shared_logs_.ask_neighbours(feed)) {
            ++index;
            continue;
        }
        waiting.erase(waiting.begin() + static_cast<std::ptrdiff_t>(index));
        if (is_waiting) {
            send_open(feed);
        }
        if (!budget.spend(is_waiting ? WorkBudget::kOpen : WorkBudget::kLook)) {
            return false;
        }
    }
    return true;
}

void Opener::close(Feed& feed) {
    channels_.leave_groups(feed);
    if (feed.life.is_offered()) {
        node_.outbox.send(feed.peer(),
                          CloseFrame{.topic = feed.topic(),
                                     .serial = feed.position.serial(),
                                     .handled = feed.released(),
                                     .missed = feed.progress.missed(),
                                     .is_cancelled = feed.subscription() == 0 && !subscriptions_.has_left()});
    }
    feed.on_offer_closed();
    drop(feed);
}

void Opener::pause(Feed& feed) {
    channels_.leave_groups(feed);
    if (feed.life.is_offered()) {
        node_.outbox.send(feed.peer(), CloseFrame{.topic = feed.topic(),
                                                  .serial = feed.position.serial(),
                                                  .handled = feed.released(),
                                                  .is_pause = true,
                                                  .missed = feed.progress.missed()});
    }
    drop(feed);
    feed.continue_at(feed.progress.handled() + 1);
}

void Opener::drop(Feed& feed) {
    feed.life.on_closed();
    requests_.end_remote_filter(feed);
    shared_logs_.unshare(feed);
    feeds_.note_idle(feed);
}

void Opener::forget(const Feed& feed) {
    std::erase(caught_up_, &feed);
    if (const auto waiting = sharing_.find(feed.peer()); waiting != sharing_.end()) {
        std::erase(waiting->second, &feed);
    }
}

/// The feed keeps its position.
void Opener::leave_replica(Feed& feed) {
    if (feeds_.feed_of(feed.peer(), feed.topic()) == &feed) {
        close(feed);
        feeds_.source(feed.peer()).feeds[feed.topic()] = nullptr;
        feed.on_replica_left(subscriptions_.next_serial());
    }
    feeds_.choose_soon(feed);
}

void Opener::check_invariants() const {
    for (const Feed& feed : feeds_.all()) {
        BOWLINE_CHECK(feed.state() != Feed::State::sharing ||
                      (sharing_.contains(feed.peer()) && std::ranges::count(sharing_.at(feed.peer()), &feed) != 0));
    }
}

}  // namespace bowline::topics
