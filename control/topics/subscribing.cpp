#include "control/topics/subscribing.hpp"

#include <algorithm>
#include <array>

#include "protocol/mutant.hpp"
#include "protocol/topics/names.hpp"

namespace bowline::control::topics {

using protocol::Duration;
using protocol::Time;
using protocol::topics::Frame;
using protocol::topics::FrameKind;
using protocol::topics::TopicId;

namespace {

/// How often progress is told to a publisher that waits for it, and to one that only shows it.
constexpr Duration kPromptProgress = Duration::us(200);
constexpr Duration kLazyProgress = Duration::ms(100);
constexpr Duration kAskNeighboursAgain = Duration::us(200);

}  // namespace

// — subscriptions —

std::uint64_t Subscribing::subscribe(Time now, Interest interest) {
    const std::uint64_t id = ++last_id_;
    const std::string& pattern = subscriptions_.try_emplace(id, std::move(interest), now).first->second.first.pattern;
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
    for (Feed& feed : feeds_) {
        if (feed.subscription == id && (feed.subscription = earliest_for(feed.name)) == 0) {
            close(feed);
            closed.push_back(feed.label);
        }
    }
    return closed;
}

void Subscribing::leave() {
    has_left_ = true;
    std::ranges::for_each(feeds_, [this](Feed& feed) { close(feed); });
}

std::vector<Position> Subscribing::positions(std::uint64_t id) const {
    const auto found = subscriptions_.find(id);
    if (found == subscriptions_.end()) {
        return {};
    }
    const Interest& interest = found->second.first;
    std::map<std::pair<std::string, std::string>, Position> known;
    for (const Position& given : interest.positions) {  // a publisher that has not been met yet keeps its place
        known[{given.publisher, given.topic}] = given;
    }
    for (const Feed& feed : feeds_) {
        if (feed.subscription != 0 && (feed.has_started() || feed.known_epoch != 0) &&
            protocol::topics::matches(interest.pattern, feed.name)) {
            const std::string publisher(name_of_(feed.peer));
            known[{publisher, feed.name}] = feed.known_epoch != 0
                                                ? Position{publisher, feed.name, feed.known_epoch, feed.known_next}
                                                : Position{publisher, feed.name, feed.epoch, feed.handled + 1};
        }
    }
    std::vector<Position> positions;
    positions.reserve(known.size());
    for (auto& [log, position] : known) {
        positions.push_back(std::move(position));
    }
    return positions;
}

// — opening and closing —

Feed* Subscribing::feed_of(PeerIndex peer, TopicId topic) const {
    const std::vector<Feed*>& feeds = sources_[peer].feeds;
    return topic < feeds.size() ? feeds[topic] : nullptr;
}

bool Subscribing::on_offer(Time now, PeerIndex peer, const Frame& frame) {
    const std::string_view name(static_cast<const char*>(static_cast<const void*>(frame.bytes.data())),
                                frame.bytes.size());
    Source& source = sources_[peer];
    // For the life of a process, a name, a number and an epoch go together.
    const Feed* const numbered = feed_of(peer, frame.topic);
    const auto named = source.by_name.find(name);
    const bool is_consistent =
        numbered != nullptr ? numbered->name == name && numbered->epoch == frame.a
                            : named == source.by_name.end() || feed_of(peer, named->second->topic) != named->second;
    if (protocol::topics::fault_of_name(name) != nullptr || !is_consistent) {
        return false;
    }
    source.offers.resize(std::max<std::size_t>(source.offers.size(), frame.topic + 1U));
    const Duration age = Duration::ns(static_cast<std::int64_t>(std::min(frame.b, std::uint64_t{1} << 62U)));
    source.offers[frame.topic] = {std::string(name), frame.a, now - age,
                                  (frame.flags & protocol::topics::kOfferJournaled) != 0};
    consider(peer, frame.topic);
    return true;
}

/// Answers an offer.
void Subscribing::consider(PeerIndex peer, TopicId topic) {
    Source& source = sources_[peer];
    const Offer& offer = source.offers[topic];
    const std::uint64_t subscription = has_left_ ? 0 : earliest_for(offer.name);
    auto named = source.by_name.find(offer.name);
    if (subscription == 0) {
        // Its close may have gone down with the last stream (R16).
        if (const Feed* const feed = feed_of(peer, topic);
            feed != nullptr && !protocol::mutated(protocol::Mutant::r16_closes_once)) {
            post_.send(peer, {.kind = FrameKind::close, .topic = topic, .a = feed->serial, .b = feed->handled});
        }
        return;
    }
    if (named == source.by_name.end()) {
        if (feeds_.size() == kFeedsMax) {
            return items_.push_back({.peer = peer, .kind = Item::Kind::refused});
        }
        Feed& made = feeds_.emplace_back(static_cast<Label>(feeds_.size() + 1), peer, offer.name);
        named = source.by_name.emplace(offer.name, &made).first;
    }
    Feed& feed = *named->second;
    if (feed.topic != topic && feed_of(peer, feed.topic) == &feed) {
        return;  // the peer has offered one name under two numbers
    }
    source.feeds.resize(std::max<std::size_t>(source.feeds.size(), topic + 1U));
    source.feeds[topic] = &feed;
    feed.topic = topic;
    feed.is_offered = true;
    feed.is_journaled = offer.is_journaled;
    if (feed.subscription == 0 ||
        (feed.epoch != offer.epoch && !protocol::mutated(protocol::Mutant::r15_epoch_ignored))) {
        begin(feed, offer, subscription);
    } else if (feed.has_started() && protocol::mutated(protocol::Mutant::r16_opens_once)) {
        return;
    }
    open(feed);
}

/// A log that has begun since the application asked for it is read whole, however late the two ends meet.
void Subscribing::begin(Feed& feed, const Offer& offer, std::uint64_t subscription) {
    const auto& [interest, made] = subscriptions_.at(subscription);
    const auto given = std::ranges::find_if(interest.positions, [&](const Position& position) {
        return position.topic == feed.name && position.publisher == name_of_(feed.peer);
    });
    // A journal may go on from an earlier epoch. Only its publisher knows how far.
    if (!offer.is_journaled || feed.subscription == 0) {
        const bool is_given = offer.is_journaled && given != interest.positions.end();
        feed.known_epoch = is_given ? given->epoch : 0;
        feed.known_next = is_given ? given->next : 0;
    } else if (feed.has_started()) {
        feed.known_epoch = feed.epoch;
        feed.known_next = feed.next;
    }
    const bool is_young =
        feed.subscription != 0 || (offer.born >= made && !protocol::mutated(protocol::Mutant::r15_young_log_from_now));
    if (feed.known_epoch != 0) {
        feed.from = feed.known_next;
    } else if (given != interest.positions.end()) {
        feed.from = given->epoch == offer.epoch ? given->next : 1;
    } else if (offer.is_journaled && interest.since) {
        feed.from = protocol::topics::kFromTime;
        feed.since = *interest.since;
    } else if (is_young && !(offer.is_journaled && interest.from_first)) {
        feed.from = offer.is_journaled ? protocol::topics::kFromBirth : 1;
    } else {
        feed.from = interest.from_first ? protocol::topics::kFromFirst : protocol::topics::kFromNow;
    }
    feed.subscription = subscription;
    feed.epoch = offer.epoch;
    feed.serial = ++last_id_;
    feed.wants_latest = interest.wants_latest;
    feed.wants_replay = interest.wants_replay;
    feed.next = feed.stops_at = feed.told = 0;
    feed.handled = 0;
    feed.shuns_sharing = feed.was_refused = false;
    feed.parts = {};
}

[[gnu::noinline]] void Subscribing::open(Feed& feed) {
    untune(feed);
    if (!feed.shared && !feed.shuns_sharing) {
        Neighbours::Answer answer = neighbours_.share(feed.peer, feed.topic, feed.epoch);
        if (answer.is_pending) {
            feed.state = Feed::State::sharing;
            sharing_.push_back(&feed);
            deadline_ = Time();
            return;
        }
        feed.shared = std::move(answer.shared);
    }
    feed.state = Feed::State::opening;
    const std::uint64_t from = feed.has_started() ? feed.next : feed.from;
    const bool names_epoch = !feed.has_started() && feed.known_epoch != 0;
    const auto flags = static_cast<std::uint8_t>(
        (feed.wants_latest ? protocol::topics::kOpenLatest : 0) |
        (post_.station() != nullptr && !feed.shared ? protocol::topics::kOpenMulticast : 0) |
        (feed.shared && !feed.is_replaying ? protocol::topics::kOpenShared : 0) |
        (feed.wants_replay ? protocol::topics::kOpenReplay : 0) | (names_epoch ? protocol::topics::kOpenEpoch : 0));
    std::array<char, 8> word{};
    protocol::wire::store_le64(std::as_writable_bytes(std::span(word)).data(),
                               names_epoch ? feed.known_epoch : static_cast<std::uint64_t>(feed.since));
    post_.send(feed.peer, {.kind = FrameKind::open, .flags = flags, .topic = feed.topic, .a = feed.serial, .b = from},
               {word.data(), names_epoch || from == protocol::topics::kFromTime ? word.size() : 0});
}

bool Subscribing::on_answer(PeerIndex peer, const Frame& frame) {
    Feed* const feed = feed_of(peer, frame.topic);
    if (feed != nullptr && frame.kind == FrameKind::ask) {
        feed->stops_at = std::min(frame.a, protocol::topics::kNumberLimit);
        feed->is_prompt = true;
        deadline_ = Time();
        return true;
    }
    if (feed == nullptr || feed->state != Feed::State::opening || feed->serial != frame.a) {
        return true;  // to an opening that has been given up
    }
    if (frame.kind == FrameKind::refuse) {
        if (!std::exchange(feed->was_refused, true)) {
            items_.push_back({.label = feed->label, .peer = peer, .kind = Item::Kind::refused});
        }
        feed->state = Feed::State::closed;
        unshare(*feed);
        return true;
    }
    const bool is_snapshot = (frame.flags & protocol::topics::kStartSnapshot) != 0;
    if (frame.b == 0 || frame.b >= protocol::topics::kNumberLimit || (is_snapshot && frame.bytes.size() < 8)) {
        return false;
    }
    start(*feed, frame);
    if (feed->shared && !feed->cursor && !feed->is_replaying) {
        share(*feed, is_snapshot ? protocol::wire::load_le64(frame.bytes.data()) : 0);
    }
    return true;
}

void Subscribing::start(Feed& feed, const Frame& frame) {
    feed.state = Feed::State::open;
    feed.is_prompt = (frame.flags & protocol::topics::kStartPrompt) != 0;
    // Within one epoch that takes a journal that was put back from a copy.
    if (const std::uint64_t had = feed.has_started() ? feed.next : feed.known_next;
        (frame.flags & protocol::topics::kStartRewound) != 0 && frame.b < had) {
        items_.push_back({.number = frame.b,
                          .second = had - 1,
                          .label = feed.label,
                          .peer = feed.peer,
                          .kind = Item::Kind::rewound});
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
    feed.handled = feed.told = frame.b - 1;
    items_.push_back(
        {.number = frame.b, .second = feed.epoch, .label = feed.label, .peer = feed.peer, .kind = Item::Kind::started});
}

void Subscribing::close(Feed& feed) {
    untune(feed);
    if (feed.is_offered) {
        post_.send(feed.peer, {.kind = FrameKind::close, .topic = feed.topic, .a = feed.serial, .b = feed.handled});
    }
    feed.state = Feed::State::closed;
    feed.is_offered = false;
    feed.parts = {};
    unshare(feed);
}

/// Its publisher's process has ended. A shared log shows how many messages are left unread, and so does an `ask`. Those
/// in a journal are not lost.
void Subscribing::end_log(Feed& feed) {
    untune(feed);
    if (feed.is_journaled && feed.wants_replay) {
        const std::uint64_t end = std::min(std::max(feed.stops_at, feed.shared ? feed.shared->log.next_number() : 0),
                                           protocol::topics::kNumberLimit);
        if (sources_[feed.peer].has_stopped && feed.state != Feed::State::closed && feed.has_started() &&
            end > feed.next) {
            items_.push_back({.number = feed.next,
                              .second = end - 1,
                              .label = feed.label,
                              .peer = feed.peer,
                              .kind = Item::Kind::deferred});
        }
    } else if (feed.cursor) {
        feed.skip_to(std::min(feed.cursor->log().next_number(), protocol::topics::kNumberLimit), items_);
    } else if (feed.state != Feed::State::closed && feed.has_started()) {
        feed.skip_to(feed.stops_at, items_);
    }
    feed.stops_at = 0;  // a journal goes on in the same epoch
    feed.state = Feed::State::closed;
    unshare(feed);
}

void Subscribing::on_new_stream(PeerIndex peer, bool has_restarted) {
    Source& source = sources_[peer];
    source.offers.clear();
    for (Feed* const feed : source.feeds) {
        if (feed == nullptr) {
            continue;
        }
        feed->is_offered = false;
        untune(*feed);
        if (has_restarted) {
            end_log(*feed);
            // A journal may go on in the same epoch. What the new process publishes is younger than the subscription.
            feed->from = feed->from == protocol::topics::kFromNow ? protocol::topics::kFromBirth : feed->from;
            feed->was_refused = false;
        } else if (feed->state != Feed::State::closed) {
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
    for (Feed* const feed : sources_[peer].feeds) {
        if (feed != nullptr && is_up && feed->state == Feed::State::away && feed->is_offered) {
            open(*feed);
        } else if (feed != nullptr && feed->cursor) {
            watch(*feed);
        }
    }
}

void Subscribing::take_ends(PeerIndex peer, const dataplane::topics::Line& line, std::uint64_t incarnation) {
    for (Feed* const feed : sources_[peer].feeds) {
        if (feed != nullptr) {
            const std::uint64_t end = std::min(line.end_of(incarnation, feed->topic), protocol::topics::kNumberLimit);
            feed->stops_at = std::max(feed->stops_at, end);
        }
    }
}

void Subscribing::on_stopped(PeerIndex peer) {
    sources_[peer].has_stopped = true;
    for (Feed* const feed : sources_[peer].feeds) {
        if (feed != nullptr && !feed->cursor) {  // a shared log is still read to its end
            end_log(*feed);
        }
    }
}

// — reading —

bool Subscribing::on_data(PeerIndex peer, const Frame& frame) {
    Feed* const feed = feed_of(peer, frame.topic);
    if (feed == nullptr || feed->state != Feed::State::open) {
        return true;
    }
    if (feed->shared) [[unlikely]] {
        if (!feed->is_replaying) {
            return true;
        }
        if (frame.a >= feed->shared->log.middle_number() && std::ranges::find(caught_up_, feed) == caught_up_.end()) {
            caught_up_.push_back(feed);
            deadline_ = Time();
        }
    }
    return take(*feed, frame);
}

bool Subscribing::take(Feed& feed, const Frame& frame) {
    return frame.kind == FrameKind::records ? feed.take_records(frame.a, frame.bytes, items_)
                                            : feed.take_part(frame, items_, assembled_);
}

// — progress —

void Subscribing::on_handled(Time now, const Item& item) {
    Feed& feed = feeds_[item.label - 1];
    if (item.kind > Item::Kind::gap) {
        return;
    }
    feed.known_epoch = 0;
    if (item.kind == Item::Kind::started) {
        return;
    }
    feed.handled.store(item.kind == Item::Kind::gap ? item.second : item.number, std::memory_order_relaxed);
    if (!feed.owes_progress && !tell_progress(now, feed)) {
        feed.owes_progress = true;
        owing_.push_back(&feed);
    }
}

void Subscribing::owe_progress(Feed& feed) {
    if (!std::exchange(feed.owes_progress, true)) {
        owing_.push_back(&feed);
    }
    deadline_ = Time();
}

/// False if it has to wait, and then the deadline is set.
[[gnu::noinline]] bool Subscribing::tell_progress(Time now, Feed& feed) {
    if (feed.state != Feed::State::open || feed.handled == feed.told) {
        return true;
    }
    // The publisher acknowledges each word, which would soon cost it more than a channel's packets do.
    const bool may_wait = feed.is_cast && feed.stops_at == 0 && feed.untold_bytes < feed.prompt_bytes;
    const Duration pause = feed.is_prompt && !may_wait ? kPromptProgress : kLazyProgress;
    // Behind a line that is stuck, only the last word would count.
    if (const bool is_stuck = post_.backlog(feed.peer) != 0 && feed.peer != post_.self();
        is_stuck || now < feed.told_at + pause) {
        deadline_ = earlier(deadline_, is_stuck ? now + kLazyProgress / 10 : feed.told_at + pause);
        return false;
    }
    feed.told = feed.handled;
    feed.told_at = now;
    feed.untold_bytes = 0;
    post_.send(feed.peer, {.kind = FrameKind::progress, .topic = feed.topic, .a = feed.serial, .b = feed.told});
    return true;
}

void Subscribing::on_deadline(Time now) {
    for (Feed* const feed : std::exchange(sharing_, {})) {
        if (feed->state == Feed::State::sharing) {
            open(*feed);
        }
    }
    for (Feed* const feed : std::exchange(caught_up_, {})) {
        if (feed->state == Feed::State::open && std::exchange(feed->is_replaying, false)) {
            open(*feed);
        }
    }
    deadline_ = sharing_.empty() ? Time::never() : now + kAskNeighboursAgain;
    std::erase_if(owing_, [&](Feed* feed) { return !(feed->owes_progress = !tell_progress(now, *feed)); });
}

}  // namespace bowline::control::topics
