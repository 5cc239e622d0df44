#include "topics/subscribe/subscribing.hpp"

#include <algorithm>
#include <array>
#include <iterator>

#include "protocol/mutant.hpp"
#include "protocol/topics/names.hpp"
#include "topics/common/frame_words.hpp"

namespace bowline::topics {

using protocol::Duration;
using protocol::Time;
using protocol::topics::Frame;
using protocol::topics::FrameKind;
using protocol::topics::TopicId;

namespace {

/// How often progress is told to a publisher that waits for it, and to one that only shows it.
constexpr Duration kPromptProgress = Duration::us(200);
constexpr Duration kLazyProgress = Duration::ms(100);
constexpr std::size_t kFewFeeds = 32;
constexpr Duration kAskNeighboursAgain = Duration::us(200);
/// How often an open from now is repeated, in the hope of an `age` that arrives sooner than the offer did.
constexpr std::uint8_t kOpenRepeatsMax = 2;

/// Of an `offer` or an `age`.
Duration age_in(const Frame& frame) {
    return Duration::ns(static_cast<std::int64_t>(std::min(frame.b, std::uint64_t{1} << 62U)));
}

/// Whether a start takes back numbers before the application's position (R23).
bool is_rollback(const Feed& feed, const Frame& start) {
    const bool is_flagged = (start.flags & protocol::topics::kStartRewound) != 0;
    if (feed.has_started()) {
        // Within one epoch, only a journal that was reverted to a snapshot loses messages. The number alone does not
        // show that, because a shared log is read on while the start is on its way.
        return is_flagged && start.b < feed.next;
    }
    // The flag is not needed here, and version 0.3.0 omits it for an epoch that its journal does not have. A topic
    // without a journal is expected to begin at 1 in each epoch.
    return start.b < feed.known_next && (feed.is_journaled || feed.was_journaled || feed.known_epoch == feed.epoch) &&
           !protocol::mutated(start.b == 1 ? protocol::Mutant::r23_unknown_epoch_untold
                                           : protocol::Mutant::r23_rewind_untold);
}

/// An application that stores its positions will resume from them, whether an exception or an operator has stopped it.
/// So unless it has cancelled, its publisher must treat the stop like a crash (R17).
bool keeps_hold_at_stop(const Feed& feed) {
    return feed.subscription != 0 && feed.is_prompt && feed.reports_stored &&
           !protocol::mutated(protocol::Mutant::r17_stop_unholds);
}

}  // namespace

Subscribing::Subscribing(Outbox& outbox, PermissionGuard& guard, Neighbours& neighbours, std::vector<Item>& items,
                         NameOf name_of, std::pmr::memory_resource* memory)
    : outbox_(outbox),
      guard_(guard),
      neighbours_(neighbours),
      items_(items),
      name_of_(std::move(name_of)),
      memory_(memory) {
    sources_.reserve(outbox.self() + 1U);
    while (sources_.size() <= outbox.self()) {
        sources_.emplace_back(memory);
    }
}

// — subscriptions —

std::uint64_t Subscribing::subscribe(Time now, Interest interest) {
    const std::uint64_t id = ++last_id_;
    polled_at_ = now;
    if (interest.selects()) {
        select(id, interest);
    }
    const std::string& pattern = subscriptions_.try_emplace(id, std::move(interest), now).first->second.first.pattern;
    announce(id, pattern);
    for (const std::pmr::string& name : replicated_names_) {
        if (Feed* const feed = protocol::topics::matches(pattern, name) ? replicated_feed(name) : nullptr) {
            choose_soon(*feed);  // which watches for a leader, also if no replica ever appears
        }
    }
    for (PeerIndex peer = 0; peer < sources_.size(); ++peer) {
        for (TopicId topic = 0; topic < sources_[peer].offers.size(); ++topic) {
            const Feed* const feed = feed_of(peer, topic);
            if ((feed == nullptr || feed->subscription == 0) &&
                protocol::topics::matches(pattern, sources_[peer].offers[topic].name)) {
                consider(peer, topic);
            }
        }
    }
    return id;
}

std::uint64_t Subscribing::earliest_for(std::string_view name) const {
    const auto found = std::ranges::find_if(
        subscriptions_, [&](const auto& entry) { return protocol::topics::matches(entry.second.first.pattern, name); });
    return found != subscriptions_.end() ? found->first : 0;
}

std::vector<Label> Subscribing::cancel(std::uint64_t id) {
    std::vector<Label> closed;
    if (subscriptions_.erase(id) == 0) {
        return closed;
    }
    announce(id, {});
    for (Feed& feed : feeds_) {
        if (feed.subscription == id) {
            // A handler may have made another subscription since it cancelled this one.
            const std::uint64_t heir = earliest_for(feed.name);
            feed.subscription = selections_.contains(id) || selections_.contains(heir) ? 0 : heir;
            if (feed.subscription == 0) {
                close(feed);
                update_given_positions(feed);
                closed.push_back(feed.label);
            }
        }
        if (feed.subscription != 0 && feed.reports_stored) {
            choose_progress(feed);
        }
    }
    drop_selection(id);
    choose_all_soon();
    return closed;
}

void Subscribing::reconsider(Label label) {
    Feed& feed = *by_label_[label];
    if (feed.is_replicated) {
        return choose_soon(feed);
    }
    if (const std::pmr::vector<Offer>& offers = sources_[feed.peer].offers;
        feed.topic < offers.size() && offers[feed.topic].name == feed.name && earliest_for(feed.name) != 0) {
        consider(feed.peer, feed.topic);
    }
}

void Subscribing::leave() {
    has_left_ = true;
    conflating_.clear();
    for (Feed& feed : feeds_) {
        if (feed.is_offered && keeps_hold_at_stop(feed)) {
            outbox_.send(feed.peer,
                         {.kind = FrameKind::progress, .topic = feed.topic, .a = feed.serial, .b = feed.progress()});
            feed.is_offered = false;  // so that no close is sent
        }
        close(feed);
    }
}

// — opening and closing —

Feed* Subscribing::feed_of(PeerIndex peer, TopicId topic) const {
    const std::pmr::vector<Feed*>& feeds = sources_[peer].feeds;
    return topic < feeds.size() ? feeds[topic] : nullptr;
}

bool Subscribing::on_offer(Time now, PeerIndex peer, const Frame& frame) {
    const std::string_view name(static_cast<const char*>(static_cast<const void*>(frame.bytes.data())),
                                frame.bytes.size());
    Source& source = sources_[peer];
    // A name, a number and an epoch go together until the topic is closed. A feed that had not started is not told
    // that.
    if (outbox_.knows_symbols(peer)) {
        const auto same_name = source.by_name.find(name);
        for (Feed* const old :
             {feed_of(peer, frame.topic), same_name != source.by_name.end() ? same_name->second : nullptr}) {
            if (old != nullptr && feed_of(peer, old->topic) == old &&
                (!old->has_started() || old->state == Feed::State::closed) &&
                (old->topic != frame.topic || old->epoch != frame.a || old->name != name)) {
                detach(*old);
            }
        }
    }
    const Feed* const numbered = feed_of(peer, frame.topic);
    const auto named = source.by_name.find(name);
    const bool is_consistent =
        numbered != nullptr ? numbered->name == name && numbered->epoch == frame.a
                            : named == source.by_name.end() || feed_of(peer, named->second->topic) != named->second;
    if (protocol::topics::fault_of_name(name) != nullptr || !is_consistent) {
        return false;
    }
    if (frame.topic >= kFewFeeds) {
        source.offers.reserve(protocol::topics::kTopicsMax);  // moving many of them would make a long poll
    }
    while (source.offers.size() <= frame.topic) {
        source.offers.push_back({.name = std::pmr::string(memory_)});
    }
    polled_at_ = now;
    source.offers[frame.topic] = {std::pmr::string(name, memory_), frame.a, clock_.now(now) - age_in(frame),
                                  (frame.flags & protocol::topics::kOfferJournaled) != 0};
    source.offers[frame.topic].is_replicated = (frame.flags & protocol::topics::kOfferReplicated) != 0;
    consider(peer, frame.topic);
    return true;
}

Feed* Subscribing::feed_named(PeerIndex peer, std::string_view name) {
    Source& source = sources_[peer];
    if (const auto named = source.by_name.find(name); named != source.by_name.end()) {
        return named->second;
    }
    Feed* const made = add_feed(peer, name);
    return made != nullptr ? source.by_name.emplace(made->name, made).first->second : nullptr;
}

Feed* Subscribing::add_feed(PeerIndex peer, std::string_view name) {
    if (feeds_.size() == kFeedsMax) {
        items_.push_back({.peer = peer, .kind = Item::Kind::refused});
        return nullptr;
    }
    by_label_.resize(feeds_.size() + 2);
    Feed& made = feeds_.emplace_back(static_cast<Label>(feeds_.size() + 1), peer, name, memory_);
    return by_label_[made.label] = &made;
}

/// Answers an offer.
void Subscribing::consider(PeerIndex peer, TopicId topic) {
    const Offer& offer = sources_[peer].offers[topic];
    if (offer.is_replicated && guard_.judge(peer, outbox_.self(), offer.name) != protocol::topics::Denial::publisher) {
        know_as_replicated(offer.name);
    }
    const std::uint64_t subscription = has_left_ ? 0 : earliest_for(offer.name);
    if (subscription == 0) {
        // Its close may have gone down with the last stream (R16).
        if (const Feed* const feed = feed_of(peer, topic);
            feed != nullptr && !keeps_hold_at_stop(*feed) && !protocol::mutated(protocol::Mutant::r16_closes_once)) {
            outbox_.send(peer, {.kind = FrameKind::close, .topic = topic, .a = feed->serial, .b = feed->progress()});
        }
        return;
    }
    if (offer.is_replicated) {
        return consider_replica(peer, topic);
    }
    Feed* const named = feed_named(peer, offer.name);
    if (named == nullptr) {
        return;
    }
    Feed& feed = *named;
    if (feed.topic != topic && feed_of(peer, feed.topic) == &feed) {
        return;  // the peer has offered one name under two numbers
    }
    accept(feed, topic, subscription);
}

void Subscribing::accept(Feed& feed, TopicId topic, std::uint64_t subscription) {
    Source& source = sources_[feed.peer];
    const Offer& offer = source.offers[topic];
    if (decline(feed, topic, subscription)) {
        return;
    }
    source.feeds.resize(std::max<std::size_t>(source.feeds.size(), topic + 1U));
    source.feeds[topic] = &feed;
    feed.topic = topic;
    feed.is_offered = true;
    feed.is_journaled = offer.is_journaled;
    feed.born = offer.born;
    feed.repeats = 0;
    if (feed.subscription == 0 || feed.is_detached ||
        (feed.epoch != offer.epoch && !protocol::mutated(protocol::Mutant::r15_epoch_ignored))) {
        begin(feed, offer, subscription);
    } else if (feed.has_started() && protocol::mutated(protocol::Mutant::r16_opens_once)) {
        return;
    }
    if (offer.ends_at != 0) {
        expect_end(feed, offer.ends_at);
    }
    open(feed);
}

/// A log that has begun since the application asked for it is read whole, however late the two ends meet.
void Subscribing::begin(Feed& feed, const Offer& offer, std::uint64_t subscription) {
    const auto& [interest, made] = subscriptions_.at(subscription);
    const auto given = std::ranges::find_if(interest.positions, [&](const Position& position) {
        return position.topic == std::string_view(feed.name) && position.publisher == name_of_(feed.publisher);
    });
    if (feed.subscription == 0 || (feed.is_from_now && !feed.has_started())) {
        feed.known_next = 0;
        feed.was_journaled = false;
        feed.lineage.clear();
    } else if (feed.has_started()) {
        feed.known_epoch = feed.epoch;
        feed.known_next = feed.next;
    }
    if (feed.known_next == 0 && given != interest.positions.end()) {
        feed.known_epoch = given->epoch;
        feed.known_next = given->next;
    }
    feed.is_from_now = feed.known_next == 0 && !interest.from_first && !interest.since;
    feed.subscribed_at = made;
    const bool is_young =
        feed.subscription != 0 || (offer.born >= made && !protocol::mutated(protocol::Mutant::r15_young_log_from_now));
    if (feed.known_next != 0) {
        // A journal may go on from an earlier epoch. Only its publisher knows how far.
        feed.from = offer.is_journaled || feed.known_epoch == offer.epoch ? feed.known_next : 1;
    } else if (offer.is_journaled && interest.since) {
        feed.from = protocol::topics::kFromTime;
        feed.since = *interest.since;
    } else if (is_young && !offer.is_journaled) {
        feed.known_epoch = offer.epoch;
        feed.from = feed.known_next = 1;
    } else if (is_young && !interest.from_first) {
        feed.from = protocol::topics::kFromBirth;
    } else {
        feed.from = interest.from_first ? protocol::topics::kFromFirst : protocol::topics::kFromNow;
    }
    if (const std::uint64_t left_at = feed.leave_epoch_for(offer.epoch); left_at != 0 && !offer.is_journaled) {
        feed.known_epoch = offer.epoch;
        feed.from = feed.known_next = left_at;
    }
    if (feed.subscription == 0) {
        feed.values_due.clear();
        feed.lacks_values_end = interest.wants_latest && !interest.wants_initial_values;
    }
    feed.subscription = subscription;
    feed.epoch = offer.epoch;
    feed.serial = ++last_id_;
    feed.wants_latest = interest.wants_latest;
    feed.wants_replay = interest.wants_replay;
    feed.remembers_epochs = interest.remembers_epochs;
    feed.fork.reset();
    feed.next = feed.stops_at = feed.told = 0;
    feed.handled = 0;
    feed.shuns_sharing = feed.was_refused = feed.has_ended = feed.is_detached = false;
    feed.parts = {};
    forget_end(feed);
    attach_selection(feed, subscription);
    choose_progress(feed);
}

[[gnu::noinline]] void Subscribing::open(Feed& feed) {
    leave_groups(feed);
    const auto waiting = sharing_.find(feed.peer);
    const bool has_turn = waiting == sharing_.end() || waiting->second.size() < Neighbours::kRequestsMax;
    if (feed.shared || feed.shuns_sharing || (has_turn && ask_neighbours(feed))) {
        return send_open(feed);
    }
    feed.state = Feed::State::sharing;
    sharing_[feed.peer].push_back(&feed);
    look_soon();
}

bool Subscribing::ask_neighbours(Feed& feed) {
    Neighbours::Answer answer = neighbours_.share(feed.peer, feed.topic, feed.epoch);
    feed.shared = std::move(answer.shared);
    return !answer.is_pending;
}

void Subscribing::send_open(Feed& feed) {
    feed.state = Feed::State::opening;
    if (feed.selection != nullptr && !prepare_remote_filter(feed)) {
        return;
    }
    const bool is_extended = outbox_.knows_symbols(feed.peer);
    const std::uint64_t from = feed.has_started() ? feed.next : feed.fork ? feed.fork->first : feed.from;
    const std::uint64_t from_epoch = feed.fork ? feed.fork->epoch : feed.known_epoch;
    const bool wants_list = (wants_epochs_ || feed.remembers_epochs) && feed.is_journaled && !feed.has_started();
    const bool names_epoch = !feed.has_started() && feed.is_journaled && feed.known_next != 0;
    const bool is_timed = is_extended && feed.is_from_now && !feed.has_started();
    const auto flags = static_cast<std::uint8_t>(
        (is_timed && feed.repeats < kOpenRepeatsMax ? protocol::topics::kOpenMayRepeat : 0) |
        (feed.wants_latest ? protocol::topics::kOpenLatest : 0) | (wants_list ? protocol::topics::kOpenEpochList : 0) |
        (outbox_.multicast_context() != nullptr && !feed.shared ? protocol::topics::kOpenMulticast : 0) |
        (feed.shared && !feed.is_replaying ? protocol::topics::kOpenShared : 0) |
        (feed.wants_replay ? protocol::topics::kOpenReplay : 0) | (names_epoch ? protocol::topics::kOpenEpoch : 0) |
        (is_extended ? protocol::topics::kOpenExtended : 0));
    const std::array words{names_epoch ? from_epoch : static_cast<std::uint64_t>(feed.since), feed.epoch,
                           feed.selection != nullptr && feed.selection->is_filtered_remotely ? feed.subscription : 0,
                           static_cast<std::uint64_t>((feed.subscribed_at - feed.born).ns()),
                           static_cast<std::uint64_t>((clock_.now(polled_at_) - feed.subscribed_at).ns())};
    const std::size_t count = is_timed                                             ? protocol::topics::kTimedOpenWords
                              : is_extended                                        ? 3
                              : names_epoch || from == protocol::topics::kFromTime ? 1
                                                                                   : 0;
    outbox_.send(feed.peer, {.kind = FrameKind::open, .flags = flags, .topic = feed.topic, .a = feed.serial, .b = from},
                 FrameWords(std::span(words).first(count)).bytes());
}

void Subscribing::on_age(Time now, PeerIndex peer, const Frame& frame) {
    Feed* const feed = feed_of(peer, frame.topic);
    if (feed != nullptr && feed->serial == frame.a && feed->state == Feed::State::opening && feed->is_offered) {
        polled_at_ = now;
        feed->born = earlier(feed->born, clock_.now(now) - age_in(frame));
        feed->repeats = feed->repeats < kOpenRepeatsMax ? static_cast<std::uint8_t>(feed->repeats + 1) : feed->repeats;
        send_open(*feed);
    }
}

bool Subscribing::on_answer(PeerIndex peer, const Frame& frame) {
    Feed* const feed = feed_of(peer, frame.topic);
    if (frame.kind == FrameKind::ask) {
        on_replica_ask(peer, frame.topic);
    }
    if (feed != nullptr && frame.kind == FrameKind::ask) {
        feed->stops_at = std::min(frame.a, protocol::topics::kNumberLimit);
        feed->is_prompt = true;
        look_soon();
        return true;
    }
    if (feed == nullptr || feed->serial != frame.a) {
        return true;  // to an opening that has been given up
    }
    const auto apply_key_version = [&] {
        if (frame.kind == FrameKind::start && (frame.flags & protocol::topics::kStartKeys) != 0 &&
            feed->selection != nullptr && frame.b < protocol::topics::kNumberLimit) {
            apply_additions(*feed, word_in(frame.bytes, 1), frame.b);
        }
    };
    if (feed->state != Feed::State::opening) {
        if (feed->state == Feed::State::open) {  // it has taken the start of an earlier open for this one's
            apply_key_version();
        }
        return true;
    }
    if (frame.kind == FrameKind::epochs) {
        return (wants_epochs_ || feed->remembers_epochs) && feed->take_epochs(frame);
    }
    if (frame.kind == FrameKind::refuse) {
        if (!std::exchange(feed->was_refused, true)) {
            items_.push_back({.label = feed->label, .peer = peer, .kind = Item::Kind::refused});
        }
        feed->state = Feed::State::closed;
        end_remote_filter(*feed);
        unshare(*feed);
        return true;
    }
    const bool is_snapshot = (frame.flags & protocol::topics::kStartSnapshot) != 0;
    if (frame.b == 0 || frame.b >= protocol::topics::kNumberLimit || (is_snapshot && frame.bytes.size() < 8)) {
        return false;
    }
    // A recorder that starts at 1 keeps its old files, whereas a rollback would delete messages that only it has (R28).
    if (frame.b == 1 && !wants_epochs_ && !protocol::mutated(protocol::Mutant::r23_rewound_to_one) &&
        feed->find_fork()) {
        feed->serial = ++last_id_;
        send_open(*feed);
        return true;
    }
    start(*feed, frame);
    apply_key_version();
    if (feed->shared && !feed->cursor && !feed->is_replaying) {
        share(*feed, is_snapshot ? protocol::wire::load_le64(frame.bytes.data()) : 0);
    }
    return true;
}

void Subscribing::start(Feed& feed, const Frame& frame) {
    feed.state = Feed::State::open;
    feed.denial = {};
    feed.is_prompt = (frame.flags & protocol::topics::kStartPrompt) != 0;
    if (is_rollback(feed, frame)) {
        if (feed.has_started()) {
            feed.known_epoch = feed.epoch;
            feed.known_next = feed.next;
        }
        items_.push_back({.number = frame.b,
                          .second = feed.known_next - 1,
                          .label = feed.label,
                          .peer = feed.publisher,
                          .kind = Item::Kind::rewound});
        // The application undoes those messages, so it needs them again if their publisher returns.
        std::erase_if(feed.left_at, [&](const auto& place) { return place.first == feed.known_epoch; });
        feed.next = 0;
        feed.parts = {};
        feed.cursor.reset();
    }
    if (feed.has_started()) {
        feed.told = 0;  // the last word may have gone down with the last stream
        feed.next = protocol::mutated(protocol::Mutant::r15_no_floor) ? 1 : feed.next;
        return owe_progress(feed);
    }
    feed.next = frame.b;
    feed.handled = feed.stored = feed.told = frame.b - 1;
    feed.was_journaled = feed.is_journaled;
    feed.remember_epochs();
    items_.push_back({.number = frame.b,
                      .second = feed.epoch,
                      .label = feed.label,
                      .peer = feed.publisher,
                      .kind = Item::Kind::started});
    start_values(feed, frame);
    if (feed.selection != nullptr) {
        start_selection(feed, frame);
    }
}

void Subscribing::close(Feed& feed) {
    leave_groups(feed);
    if (feed.is_offered) {
        outbox_.send(feed.peer,
                     {.kind = FrameKind::close, .topic = feed.topic, .a = feed.serial, .b = feed.progress()});
    }
    feed.state = Feed::State::closed;
    feed.is_offered = false;
    feed.parts = {};
    end_remote_filter(feed);
    unshare(feed);
}

void Subscribing::defer_to(Feed& feed, std::uint64_t end) {
    if (end > feed.next) {
        items_.push_back({.number = feed.next,
                          .second = end - 1,
                          .label = feed.label,
                          .peer = feed.publisher,
                          .kind = Item::Kind::deferred});
    }
}

/// Its publisher's process has ended. A shared log shows how many messages are left unread, and so does an `ask`. Those
/// in a journal are not lost.
void Subscribing::end_log(Feed& feed) {
    if (feed.is_replicated) {
        return leave_replica(feed);
    }
    leave_groups(feed);
    if (feed.is_journaled && feed.wants_replay) {
        const std::uint64_t end = std::min(std::max(feed.stops_at, feed.shared ? feed.shared->log.next_number() : 0),
                                           protocol::topics::kNumberLimit);
        if (sources_[feed.peer].has_stopped && feed.state != Feed::State::closed && feed.has_started()) {
            defer_to(feed, end);
        }
    } else if (feed.cursor) {
        feed.skip_to(std::min(feed.cursor->log().next_number(), protocol::topics::kNumberLimit), items_);
    } else if (feed.state != Feed::State::closed && feed.has_started()) {
        feed.skip_to(feed.stops_at, items_);
    }
    if (feed.ends_at != 0 && feed.next >= feed.ends_at && !feed.has_ended && feed.state != Feed::State::closed) {
        tell_end(feed);
    }
    forget_end(feed);
    feed.is_detached = feed.is_detached || feed.has_ended;
    feed.stops_at = 0;  // a journal goes on in the same epoch
    feed.state = Feed::State::closed;
    end_remote_filter(feed);
    unshare(feed);
}

void Subscribing::on_new_stream(PeerIndex peer, bool has_restarted) {
    Source& source = sources_[peer];
    source.offers.clear();
    source.wants_patterns = false;
    choose_all_soon();
    if (!protocol::mutated(protocol::Mutant::r30_keys_sent_once)) {
        uploads_.erase(peer);
    }
    for (Feed* const feed : source.feeds) {
        if (feed == nullptr) {
            continue;
        }
        feed->is_offered = false;
        leave_groups(*feed);
        end_remote_filter(*feed);
        feed->owes_end_ack = false;
        if (feed->is_replicated) {
            leave_replica(*feed);
        } else if (has_restarted) {
            end_log(*feed);
            // A journal may go on in the same epoch. What the new process publishes is younger than the subscription.
            feed->from = feed->from == protocol::topics::kFromNow ? protocol::topics::kFromBirth : feed->from;
            feed->was_refused = false;
        } else if (feed->state != Feed::State::closed) {
            neighbours_.give_up(peer, feed->topic);
            feed->state = Feed::State::opening;  // by the next offer; a shared log is read on meanwhile
        }
    }
    if (has_restarted) {
        source.feeds.clear();
        source.has_stopped = false;
    }
}

void Subscribing::on_liveness(PeerIndex peer, bool is_up) {
    sources_[peer].is_up = is_up;
    choose_all_soon();
    for (Feed* const feed : sources_[peer].feeds) {
        if (feed != nullptr && is_up && feed->state == Feed::State::away && feed->is_offered) {
            open(*feed);
        } else if (feed != nullptr && feed->cursor) {
            watch(*feed);
        }
    }
}

void Subscribing::take_ends(PeerIndex peer, const dataplane::topics::Mailbox& mailbox, std::uint64_t incarnation) {
    for (Feed* const feed : sources_[peer].feeds) {
        if (feed != nullptr) {
            const std::uint64_t end =
                std::min(mailbox.end_of(incarnation, feed->topic), protocol::topics::kNumberLimit);
            feed->stops_at = std::max(feed->stops_at, end);
        }
    }
}

void Subscribing::on_stopped(PeerIndex peer) {
    sources_[peer].has_stopped = true;
    choose_all_soon();
    for (Feed* const feed : sources_[peer].feeds) {
        if (feed != nullptr && !feed->cursor) {  // a shared log is still read to its end
            end_log(*feed);
        }
    }
}

// — reading —

bool Subscribing::on_data(PeerIndex peer, const Frame& frame) {
    Feed* const feed = feed_of(peer, frame.topic);
    if (feed == nullptr || feed->state != Feed::State::open) [[unlikely]] {
        return !on_other_data || on_other_data(peer, frame);
    }
    if (feed->shared) [[unlikely]] {
        if (!feed->is_replaying) {
            return true;
        }
        if (frame.a >= feed->shared->log.middle_number() && std::ranges::find(caught_up_, feed) == caught_up_.end()) {
            caught_up_.push_back(feed);
            look_soon();
        }
    }
    return take(*feed, frame);
}

bool Subscribing::take(Feed& feed, const Frame& frame) {
    if (frame.a != feed.next) [[unlikely]] {
        pass_over(feed, frame.a, frame.flags);
    }
    if (frame.kind == FrameKind::records) [[likely]] {
        return feed.take_records(frame.a, frame.bytes, items_);
    }
    const bool is_sound = feed.take_part(frame, items_, assembled_);
    needs_release_ = needs_release_ || !assembled_.empty();
    return is_sound;
}

// — progress —

void Subscribing::on_handled(Time now, const Item& item, std::size_t count) {
    Feed& feed = *by_label_[item.label];
    if (item.is_message() || item.kind == Item::Kind::gap) {
        advance(now, feed, item.is_message() ? item.number + count - 1 : item.second);
    } else if (item.kind == Item::Kind::started) {
        feed.known_next = 0;
    } else if (item.kind == Item::Kind::rewound) {
        feed.known_next = item.number;
    } else if (feed.selection != nullptr && item.kind != Item::Kind::keys_added &&
               item.kind != Item::Kind::values_complete && !item.has_records()) {
        // An event that stops the reading names the next number, and covers what was left out before that.
        const std::uint64_t next = item.kind == Item::Kind::ended ? feed.next : std::min(item.number, feed.next);
        if (next > feed.handled + 1) {
            advance(now, feed, next - 1);
        }
    }
}

[[gnu::noinline]] void Subscribing::tell_or_owe_progress(Time now, Feed& feed) {
    if (!tell_progress(now, feed)) {
        feed.owes_progress = true;
        owing_.push_back(&feed);
    }
}

void Subscribing::owe_progress(Feed& feed) {
    if (!std::exchange(feed.owes_progress, true)) {
        owing_.push_back(&feed);
    }
    look_soon();
}

/// False if it has to wait, and then the deadline is set.
[[gnu::noinline]] bool Subscribing::tell_progress(Time now, Feed& feed) {
    const std::uint64_t progress = feed.progress();
    if (feed.state != Feed::State::open || progress == feed.told) {
        return true;
    }
    // The publisher acknowledges each word, which would soon cost it more than a channel's packets do.
    const bool may_wait = feed.is_cast && feed.stops_at == 0 && feed.untold_bytes < feed.prompt_bytes;
    const Duration pause = feed.is_prompt && !may_wait ? kPromptProgress : kLazyProgress;
    // Behind a mailbox that is stuck, only the last word would count.
    if (const bool is_stuck = outbox_.backlog(feed.peer) != 0 && feed.peer != outbox_.self();
        is_stuck || now < feed.told_at + pause) {
        const Time due = is_stuck ? now + kLazyProgress / 10 : feed.told_at + pause;
        // Each round looks at all feeds that owe progress, so many of them share fewer rounds.
        look_by(owing_.size() > kFewFeeds ? std::max(due, now + pause / 4) : due);
        return false;
    }
    feed.told = progress;
    feed.told_at = now;
    if (progress == feed.handled) {  // otherwise the rest stays urgent
        feed.untold_bytes = 0;
    }
    outbox_.send(feed.peer, {.kind = FrameKind::progress, .topic = feed.topic, .a = feed.serial, .b = feed.told});
    return true;
}

bool Subscribing::continue_sharing(std::pmr::deque<Feed*>& waiting) {
    for (std::size_t index = 0; index < std::min(waiting.size(), Neighbours::kRequestsMax);) {
        Feed& feed = *waiting[index];
        const bool is_waiting = feed.state == Feed::State::sharing;
        if (is_waiting && !ask_neighbours(feed)) {
            ++index;
            continue;
        }
        waiting.erase(waiting.begin() + static_cast<std::ptrdiff_t>(index));
        if (is_waiting) {
            send_open(feed);
        }
        if (!budget_.spend(is_waiting ? WorkBudget::kOpen : WorkBudget::kLook)) {
            return false;
        }
    }
    return true;
}

bool Subscribing::continue_progress(Time now) {
    while (owing_seen_ != owing_.size()) {
        Feed& feed = *owing_[owing_seen_];
        feed.owes_progress = !tell_progress(now, feed);
        if (feed.owes_progress) {
            ++owing_seen_;
        } else {
            owing_[owing_seen_] = owing_.back();
            owing_.pop_back();
        }
        if (!budget_.spend(feed.owes_progress ? WorkBudget::kLook : WorkBudget::kProgress)) {
            return false;
        }
    }
    owing_seen_ = 0;
    return true;
}

void Subscribing::on_deadline(Time now) {
    budget_.refill(now);
    polled_at_ = now;
    if (owing_seen_ == 0) {
        next_round_at_ = Time::never();
    }
    if (!replicas_.empty() || !asked_.empty()) {
        serve_replicas(now);
    }
    bool is_done = true;
    for (auto peer = sharing_.begin(); peer != sharing_.end() && is_done;) {
        is_done = continue_sharing(peer->second);
        peer = peer->second.empty() ? sharing_.erase(peer) : std::next(peer);
    }
    while (is_done && !caught_up_.empty()) {
        Feed& feed = *caught_up_.back();
        caught_up_.pop_back();
        if (feed.state == Feed::State::open && std::exchange(feed.is_replaying, false)) {
            open(feed);
        }
        is_done = budget_.spend(WorkBudget::kControl);
    }
    is_done = is_done && continue_progress(now);
    deadline_ = !is_done || !choosing_.empty()
                    ? Time()
                    : earlier(next_round_at_, sharing_.empty() ? Time::never() : now + kAskNeighboursAgain);
    poll_deadline_ = needs_every_poll() ? Time() : deadline_;
}

}  // namespace bowline::topics
