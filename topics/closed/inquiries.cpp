#include "topics/closed/inquiries.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "protocol/mutant.hpp"

namespace bowline::topics {

using protocol::topics::Answered;
using protocol::topics::kInquiryTimeMax;
using protocol::topics::Remains;

namespace {

/// After so many ends, a round notes that they have been heard. The Bookmarks keep far more positions than this.
constexpr unsigned kEndsPerRound = 64;
constexpr std::size_t kHeardPublishersMax = 4096;
/// A topic that was closed so soon after a subscription may count as older, if the two nodes had not met.
constexpr Duration kSubscriptionKnownWithin = Duration::ms(10);
/// The rates of two nodes' clocks differ by less than one part in this many.
constexpr std::int64_t kInquiryClockParts = 4096;

}  // namespace

bool Inquiries::is_offered(PeerIndex peer, std::string_view topic) const {
    const Feed* const feed = feeds_.source(peer).named(topic);
    return feed != nullptr && feed->life.is_offered();
}

void Inquiries::ask_for_missed(PeerIndex peer) {
    if (!answers(peer) || subscriptions_.all().empty()) {
        return;
    }
    Round& round = round_of(peer);
    for (const auto& [id, interest] : subscriptions_.all()) {
        if (interest.source.empty()) {  // an ingest asks its sources for no closed topic
            round.due.insert(id);
        }
    }
    round.wants_round = round.has_missed = true;
    busy_.insert(peer);
    feeds_.look_soon();
}

void Inquiries::on_hello(PeerIndex peer) {
    if (peer != node_.self()) {
        if (answers(peer) && !subscriptions_.all().empty()) {
            const auto heard = heard_.find(node_.names.find(node_.name_of(peer)));
            feeds_.source(peer).unheard_since = heard != heard_.end() ? heard->second : Time();
        }
        return ask_for_missed(peer);
    }
    for (const auto& [id, interest] : subscriptions_.all()) {  // it misses no end of its own
        on_subscribed(id);
    }
}

void Inquiries::on_subscribed(std::uint64_t subscription) {
    const Interest& interest = subscriptions_.all().at(subscription);
    for (PeerIndex peer = 0; peer <= node_.self() && (interest.wants_closed || !interest.resumes_with.empty());
         ++peer) {
        if (answers(peer) && (interest.wants_closed || interest.resumes_with.contains(node_.name_of(peer)))) {
            round_of(peer).due.insert(subscription);
            round_of(peer).wants_round = true;
            busy_.insert(peer);
            feeds_.look_soon();
        }
    }
}

void Inquiries::on_gone(PeerIndex peer, const Feed* feed) {
    if (feed != nullptr && feed->subscription() != 0 && !feed->is_replicated && !feed->life.was_denied() &&
        feed->position.tail() == Tail::open && !protocol::mutated("r56_closed_rest_not_asked")) {
        ask_for_missed(peer);
    } else if (answers(peer) && !subscriptions_.all().empty() && ++round_of(peer).ends == kEndsPerRound) {
        round_of(peer).wants_round = true;
        busy_.insert(peer);
        feeds_.look_soon();
    }
}

bool Inquiries::are_open_for(std::uint64_t subscription) const {
    const auto is_for_it = [&](NameId name) {
        return subscriptions_.reader_of(node_.names.text(name)) == subscription;
    };
    return subscriptions_.all().contains(subscription) && std::ranges::any_of(rounds_, [&](const auto& entry) {
               const auto& [peer, round] = entry;
               return (peer == node_.self() || feeds_.source(peer).is_up) &&
                      (round.due.contains(subscription) || round.asking.contains(subscription) ||
                       std::ranges::any_of(round.wanted, is_for_it));
           });
}

void Inquiries::leave() {
    for (const auto& [peer, round] : rounds_) {
        if (round.may_inquire) {
            node_.outbox.send(peer, protocol::topics::ClockRequestFrame{});
        }
    }
    rounds_.clear();
}

// — a round —

bool Inquiries::serve(Time now, WorkBudget& budget) {
    for (auto peer = busy_.begin(); peer != busy_.end();) {
        const auto round = rounds_.find(*peer);
        const auto has_room = [&] { return node_.outbox.backlog(*peer) < kInquiryBacklogMax; };
        while (round != rounds_.end() && has_room() && advance(now, *peer, round->second)) {
            if (!budget.spend(WorkBudget::kOffer)) {
                return false;
            }
        }
        const bool waits =
            round != rounds_.end() && (!has_room() || (feeds_.is_full() && !round->second.wanted.empty()));
        if (waits) {  // no news tells of room
            feeds_.look_by(now + (feeds_.source(*peer).is_up && !has_room() ? Duration::us(200) : Duration::ms(100)));
        }
        peer = waits ? std::next(peer) : busy_.erase(peer);
    }
    return true;
}

bool Inquiries::advance(Time now, PeerIndex peer, Round& round) {
    if (round.step == Step::asking) {
        begin_inquiry(peer, round);
    } else if (round.step == Step::uploading && subscriptions_.find(*round.asking.begin()) == nullptr) {
        round.step = Step::awaits_answer;  // its positions must not become a part of the next inquiry
        node_.outbox.send(peer, protocol::topics::InquiryFrame{.closed_since_ns = kInquiryTimeMax, .pattern = "_"});
    } else if (round.step == Step::uploading) {
        round.topics.empty() ? send_inquiry(peer, round) : send_position(peer, round);
    } else if (round.step == Step::idle && (round.wants_round || (round.wanted.empty() && round.may_inquire))) {
        begin_round(now, peer, round);
    } else if (round.step == Step::idle && !round.wanted.empty() && !feeds_.is_full()) {
        request_next(peer, round);
    } else {
        return false;
    }
    return true;
}

void Inquiries::begin_round(Time now, PeerIndex peer, Round& round) {
    round.step = Step::awaits_clock;
    round.wants_round = false;
    round.ends = 0;
    round.may_inquire = !round.due.empty() || !round.wanted.empty();
    round.clock.asked_at = node_.clock.now(now);
    node_.outbox.send(peer, protocol::topics::ClockRequestFrame{.may_inquire = round.may_inquire});
}

bool Inquiries::on_clock(Time now, PeerIndex peer, const protocol::topics::ClockFrame& frame) {
    const auto found = rounds_.find(peer);
    if (found == rounds_.end() || found->second.step != Step::awaits_clock) {
        return subscriptions_.has_left();
    }
    Round& round = found->second;
    now = node_.clock.now(now);
    round.clock = {round.clock.asked_at, now - round.clock.asked_at, frame.now_ns - now.ns(), frame.closed_ns};
    round.step = Step::asking;
    // After a request that has promised no inquiry, another must do so first.
    if (round.may_inquire || round.due.empty()) {
        round.asking.swap(round.due);
        round.asks_for_missed = std::exchange(round.has_missed, false);
    } else {
        round.step = Step::idle;
    }
    feeds_.source(peer).unheard_since = Time::never();
    if (node_.outbox.generation(peer) > 1) {  // only an earlier stream can have left such feeds
        endings_.leave_unoffered(peer);
    }
    busy_.insert(peer);
    feeds_.look_soon();
    return true;
}

/// A feed without a start has no position to ask about, so its topic has to count as unheard.
void Inquiries::note_heard(PeerIndex peer, Time at) {
    for (const Feed* const feed : feeds_.source(peer).feeds) {
        if (feed != nullptr && feed->subscription() != 0 && !feed->has_started() && feed->is_journaled()) {
            at = earlier(at, feed->opening.born() - kOfferDelayMax);
        }
    }
    const auto heard = heard_.try_emplace(node_.names.add(node_.name_of(peer)), at).first;
    heard->second = std::max(heard->second, at);
    if (heard_.size() > kHeardPublishersMax) {
        heard_.erase(std::ranges::min_element(heard_, {}, [](const auto& entry) { return entry.second; }));
    }
}

void Inquiries::begin_inquiry(PeerIndex peer, Round& round) {
    if (round.asking.empty()) {
        if (round.clock.closed_ns != 0) {
            note_heard(peer, round.clock.asked_at);
        }
        round.step = Step::idle;
        return;
    }
    const Interest* const interest = subscriptions_.find(*round.asking.begin());
    if (interest == nullptr) {
        return end_inquiry(peer, round);
    }
    round.resumes = interest->from_first && interest->resumes_with.contains(node_.name_of(peer));
    round.wants_old = interest->wants_closed && !interest->answered_by.contains(node_.name_of(peer));
    // On the first stream of a publisher that has closed nothing, every feed is offered.
    bool may_have_positions =
        round.clock.closed_ns != 0 || node_.outbox.generation(peer) > 1 || !interest->given.empty();
    bookmarks_.for_each_of(node_.name_of(peer), [&](std::string_view /*topic*/) { may_have_positions = true; });
    round.topics = may_have_positions ? tails_.topics_of(peer, *round.asking.begin()) : std::vector<std::string>();
    round.has_sent_position = false;
    round.step = Step::uploading;
}

/// A subscription that resumes sends all that it was given, because those tell since when it has been away.
void Inquiries::send_position(PeerIndex peer, Round& round) {
    const std::uint64_t subscription = *round.asking.begin();
    const std::string topic = std::move(round.topics.back());
    round.topics.pop_back();
    const std::optional<Tails::Place> place = tails_.find(peer, topic, subscription);
    const GivenPosition* const given = subscriptions_.given(subscription, node_.name_of(peer), topic);
    protocol::topics::PositionFrame frame{.name = topic};
    if (place && place->tail == Tail::open && !place->is_denied && !is_offered(peer, topic)) {
        frame = {place->epoch, place->next, topic, place->wants_end};
    } else if (round.resumes && given != nullptr) {
        frame = {given->epoch, given->next, topic};
    }
    // Only a replicated topic has even epochs, and its positions have this node's name.
    if (frame.next != 0 && (frame.epoch % 2 != 0 || peer != node_.self()) && feeds_.find_replicated(topic) == nullptr &&
        !protocol::mutated("r56_position_not_asked")) {
        round.has_sent_position = true;
        node_.outbox.send(peer, frame);
    }
}

/// The publisher's clock is known only to within a round trip. This errs on the side of asking for too much.
std::int64_t Inquiries::closed_since_ns(PeerIndex peer, const Round& round, const Interest& interest) const {
    if (!round.asks_for_missed || protocol::mutated("r56_missed_topic_not_asked")) {
        return kInquiryTimeMax;
    }
    Time since = interest.made + std::min(round.clock.round_trip, kSubscriptionKnownWithin);
    if (const auto heard = heard_.find(node_.names.find(node_.name_of(peer))); heard != heard_.end()) {
        since = std::max(since, heard->second - (round.clock.asked_at - heard->second) / kInquiryClockParts);
    }
    return std::max<std::int64_t>(since.ns() + round.clock.offset_ns, 0);
}

void Inquiries::send_inquiry(PeerIndex peer, Round& round) {
    const Interest& interest = subscriptions_.all().at(*round.asking.begin());
    const std::int64_t from_ns =
        interest.from_first ? interest.since.value_or(0) : interest.made.ns() + round.clock.offset_ns;
    const protocol::topics::InquiryFrame frame{.closed_since_ns = closed_since_ns(peer, round, interest),
                                               .from_ns = std::max<std::int64_t>(from_ns, 0),
                                               .pattern = interest.pattern,
                                               .is_from_now = !interest.from_first,
                                               .resumes = round.resumes,
                                               .wants_old = round.wants_old};
    round.topics = {};
    const bool may_have_more =
        round.clock.closed_ns != 0 && (frame.wants_old || frame.closed_since_ns <= round.clock.closed_ns);
    if (!round.has_sent_position && !may_have_more) {
        return end_inquiry(peer, round);
    }
    round.step = Step::awaits_answer;
    node_.outbox.send(peer, frame);
}

void Inquiries::end_inquiry(PeerIndex peer, Round& round) {
    if (Interest* const interest = subscriptions_.find(*round.asking.begin())) {
        if (round.resumes) {
            interest->resumes_with.erase(std::string(node_.name_of(peer)));
        }
        if (round.wants_old) {
            interest->answered_by.emplace(node_.name_of(peer));
        }
    }
    round.asking.erase(round.asking.begin());
    round.step = Step::asking;
}

bool Inquiries::on_closed(PeerIndex peer, const protocol::topics::ClosedFrame& frame) {
    const auto found = rounds_.find(peer);
    if (found == rounds_.end() || found->second.step != Step::awaits_answer || !frame.is_valid()) {
        return subscriptions_.has_left();
    }
    Round& round = found->second;
    const std::uint64_t subscription = *round.asking.begin();
    if (subscriptions_.reader_of(node_.name_of(peer), frame.name) != subscription || is_offered(peer, frame.name) ||
        node_.guard.judge(peer, node_.self(), frame.name, false) != Denial::none) {
        return true;
    }
    const std::optional<Tails::Place> place = tails_.find(peer, frame.name, subscription);
    if (!place && bookmarks_.may_have_dropped(node_.name_of(peer), frame.name, subscription)) {
        return true;  // the application may have had all of it (R49)
    }
    if (frame.remains == Remains::unknown) {
        tails_.on_unknown(peer, frame.name, subscription);
    } else if (frame.remains == Remains::end) {
        tails_.on_ended(peer, frame.name, subscription, {frame.epoch, frame.number}, round.resumes);
    } else if (frame.remains == Remains::complete) {
        tails_.settle(peer, frame.name, subscription, Tail::known);
    } else if (!place || !place->is_denied) {
        // From now on the application's positions include it, so no restart can hide that it is owed.
        place ? tails_.settle(peer, frame.name, subscription, Tail::open)
              : subscriptions_.give(
                    subscription,
                    {std::string(node_.name_of(peer)), std::string(frame.name), frame.epoch, frame.number}, Tail::open);
        round.wanted.push_back(node_.names.add(frame.name));
    }
    return true;
}

void Inquiries::request_next(PeerIndex peer, Round& round) {
    const std::string_view topic = node_.names.text(round.wanted.front());
    const std::uint64_t subscription = subscriptions_.reader_of(topic);
    const std::optional<Tails::Place> place = subscription != 0 ? tails_.find(peer, topic, subscription) : std::nullopt;
    if (!place || place->tail != Tail::open || place->is_denied || is_offered(peer, topic)) {
        return round.wanted.pop_front();
    }
    round.step = Step::awaits_serving;
    node_.outbox.send(peer, protocol::topics::ServeFrame{place->epoch, place->next, topic, place->wants_end,
                                                         subscriptions_.all().at(subscription).wants_latest});
}

bool Inquiries::on_answered(PeerIndex peer, const protocol::topics::AnsweredFrame& frame) {
    const auto found = rounds_.find(peer);
    if (found == rounds_.end() || found->second.step < Step::awaits_answer) {
        return subscriptions_.has_left();
    }
    Round& round = found->second;
    if (round.step == Step::awaits_answer) {
        if (const Interest* const interest = subscriptions_.find(*round.asking.begin());
            interest != nullptr && frame.how == Answered::in_part) {
            tails_.report_pattern(peer, interest->pattern);
        }
        end_inquiry(peer, round);
    } else {
        const std::string_view topic = node_.names.text(round.wanted.front());
        const std::uint64_t subscription = is_offered(peer, topic) ? 0 : subscriptions_.reader_of(topic);
        if (frame.how == Answered::in_part && subscription != 0) {
            tails_.on_unknown(peer, topic, subscription);
        } else if (frame.how == Answered::complete && subscription != 0) {
            tails_.settle(peer, topic, subscription, Tail::known);
        }
        if (frame.how != Answered::later) {
            round.wanted.pop_front();
        }
        round.step = Step::idle;
    }
    busy_.insert(peer);
    feeds_.look_soon();
    return true;
}

}  // namespace bowline::topics
