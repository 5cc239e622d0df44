#include "topics/subscribe/value_requests.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics {

namespace {

/// The frames of one request for initial values. A feed has one request under way.
constexpr std::size_t kFramesPerRequest = 16;

/// An ended topic gives no values. If it returns, its start asks for those of all keys.
void owe_values(FeedSelection& own, const KeyList& keys) {
    if (own.shared.wants_initial_values && !keys->empty() && !protocol::mutated("engine_added_key_dropped")) {
        own.filter.on_values_missed();
    }
}

}  // namespace

void ValueRequests::on_keys_added(const Selection& selection, const KeyList& added) {
    for (Feed* const feed : selection.feeds) {
        feed->selection()->additions.push_back({selection.version, added});
        begin_asking(*feed);
        if (!feed->selection()->filter.is_remote() || protocol::mutated("r30_added_too_early")) {
            apply_additions(*feed, selection.version, 0);
        }
    }
}

void ValueRequests::on_started(Feed& feed, const StartFrame& start) {
    FeedSelection& own = *feed.selection();
    own.joined_at = start.has_slotless_keys ? 0 : feed.values.snapshot_end();
    own.newest_taken.clear();
    own.token = 0;
    for (FeedSelection::ValueJob& job : own.jobs) {
        job.before = start.first;
        job.due = {.version = job.due.version, .missed = feed.counts().missed, .is_uncertain = job.done != 0};
    }
    if (own.filter.on_started()) {
        add_job(feed, selections_.all_keys_of(own.shared), start.first, 0);
    }
}

/// The keys up to that version are delivered from `first` on, or from the feed's next number if that is later.
void ValueRequests::apply_additions(Feed& feed, std::uint64_t version, std::uint64_t first) {
    FeedSelection& own = *feed.selection();
    for (first = std::max(first, feed.next()); !own.additions.empty() && own.additions.front().version <= version;
         own.additions.pop_front()) {
        const FeedSelection::Addition& addition = own.additions.front();
        if (feed.has_started() && !feed.end.is_gone() && !feed.end.is_told() && !subscriptions_.has_left()) {
            node_.items.push_back(feed.event(Item::Kind::keys_added, first, addition.version));
        }
        if (feed.end.is_told()) {
            owe_values(own, addition.keys);
        } else if (!own.filter.wants_all_values()) {
            add_job(feed, addition.keys, first, addition.version);
        }
    }
}

/// The publisher has stopped filtering for this feed. Whatever it sends next is for a later open.
void ValueRequests::end_remote_filter(Feed& feed) {
    feed.values.on_request_void();
    if (feed.selection() != nullptr) {
        feed.selection()->filter.on_open_void();
        if (!protocol::mutated("r30_request_sent_once")) {
            feed.selection()->token = 0;
        }
        apply_additions(feed, UINT64_MAX, 0);
    }
}

void ValueRequests::give_up(Feed& feed) {
    apply_additions(feed, UINT64_MAX, 0);
    while (!feed.selection()->jobs.empty()) {
        owe_values(*feed.selection(), feed.selection()->jobs.front().keys);
        end_job(feed, true);
    }
    feed.selection()->token = 0;
}

void ValueRequests::begin_asking(Feed& feed) {
    if (feed.selection()->shared.wants_initial_values && !std::exchange(feed.selection()->is_asking, true)) {
        asking_.push_back(&feed);
    }
}

void ValueRequests::add_job(Feed& feed, const KeyList& keys, std::uint64_t before, std::uint64_t version) {
    if (feed.selection()->shared.wants_initial_values &&
        (!keys->empty() || subscriptions_.reports_values(feed.subscription()))) {
        begin_asking(feed);
        feed.selection()->jobs.push_back({keys, before, {.version = version, .missed = feed.counts().missed}});
    }
}

void ValueRequests::end_job(Feed& feed, bool is_given_up) {
    FeedSelection::ValueJob& job = feed.selection()->jobs.front();
    job.due.is_uncertain = job.due.is_uncertain || (is_given_up && !job.keys->empty());
    values_.add_due(feed, job.due);
    feed.selection()->jobs.pop_front();
}

void ValueRequests::serve() {
    std::erase_if(asking_, [this](Feed* feed) {
        FeedSelection& own = *feed->selection();
        ask(*feed);
        if (own.is_asking = own.awaits_values(); !own.is_asking) {
            own.newest_taken.clear();
        }
        return !own.is_asking;
    });
}

void ValueRequests::ask(Feed& feed) {
    FeedSelection& own = *feed.selection();
    const bool is_refused = feed.state() == Feed::State::open && !node_.outbox.knows_symbols(feed.peer());
    while (!own.jobs.empty() && (is_refused || own.jobs.front().keys->empty())) {
        end_job(feed, true);
    }
    if (own.jobs.empty() || own.token != 0 || feed.state() != Feed::State::open ||
        node_.outbox.backlog(feed.peer()) != 0) {
        return;
    }
    // A snapshot leaves out a key that changes meanwhile, so only a later answer says where the values end (R30).
    if (feed.position.wants_latest() && feed.next() < feed.values.snapshot_end() &&
        subscriptions_.reports_values(feed.subscription())) {
        return;
    }
    const FeedSelection::ValueJob& job = own.jobs.front();
    std::span<const std::uint64_t> keys = std::span(*job.keys).subspan(job.done);
    keys = keys.first(std::min(keys.size(), kFramesPerRequest * protocol::topics::kBodyWordsMax));
    own.asked = keys.size();
    own.token = subscriptions_.next_serial();
    while (!keys.empty()) {
        const Words some = Words(keys).first(protocol::topics::kBodyWordsMax);
        keys = keys.subspan(some.size());
        node_.outbox.send(feed.peer(), ValueRequestFrame{.topic = feed.topic(),
                                                         .token = own.token,
                                                         .before = job.before,
                                                         .is_last = keys.empty(),
                                                         .keys = some});
    }
}

bool ValueRequests::on_keys_applied(PeerIndex peer, const KeysAppliedFrame& frame) {
    Feed* const feed = feeds_.feed_of(peer, frame.topic);
    if (feed == nullptr || feed->selection() == nullptr) {
        return true;
    }
    // Before the start, the frame may be for an earlier open. The start has the version too.
    if (frame.is_valid() && feed->state() == Feed::State::open && feed->selection()->filter.is_remote()) {
        apply_additions(*feed, frame.version, frame.first);
    }
    return frame.is_valid();
}

bool ValueRequests::on_value(PeerIndex peer, const ValueFrame& frame) {
    Feed* const feed = feeds_.feed_of(peer, frame.topic);
    return feed == nullptr || feed->selection() == nullptr || feed->selection()->token == 0 || take_value(*feed, frame);
}

void ValueRequests::on_values_end(PeerIndex peer, const ValuesEndFrame& frame) {
    Feed* const feed = feeds_.feed_of(peer, frame.topic);
    if (feed == nullptr || values_.on_values_end(*feed, frame) || feed->selection() == nullptr) {
        return;
    }
    FeedSelection& own = *feed->selection();
    if (own.token == 0 || frame.token != own.token) {
        return;
    }
    own.token = 0;
    FeedSelection::ValueJob& job = own.jobs.front();
    ValueReports::take_end(*feed, frame, job.before, job.due);
    job.done += own.asked;
    if (job.done == job.keys->size()) {
        end_job(*feed, false);
    }
}

bool ValueRequests::take_value(Feed& feed, const ValueFrame& frame) {
    Feed::Bytes& record = feed.selection()->value;
    const std::size_t size = frame.record_size;
    if (frame.offset == 0) {
        record.clear();
    }
    if (frame.offset != record.size()) {
        return true;  // the rest of an answer to an earlier request
    }
    if (size > 2 * std::size_t{dataplane::topics::kKeyedMessageMax} || !frame.is_valid()) {
        return false;
    }
    record.insert(record.end(), frame.bytes.begin(), frame.bytes.end());
    if (record.size() != size) {
        return true;
    }
    if (size == 0 || protocol::topics::measure_run(record, 1).bytes != size ||
        !protocol::topics::word_of(record.data()).is_keyed()) {
        return false;
    }
    if (frame.number != 0 && frame.number < feed.selection()->jobs.front().before) {
        node_.items.push_back({.bytes = intake_.keep(std::exchange(record, Feed::Bytes(node_.memory))),
                               .number = frame.number,
                               .second = feed.selection()->jobs.front().due.version,  // the Selector clears it
                               .size = static_cast<std::uint32_t>(size),
                               .label = feed.label,
                               .peer = feed.publisher,
                               .kind = Item::Kind::initial_value});
    }
    return true;
}

void ValueRequests::check_invariants() const {
    BOWLINE_CHECK(lists_exactly(asking_, feeds_.all(), [](const Feed& feed) {
        return feed.selection() != nullptr && feed.selection()->is_asking;
    }));
    for (const Feed* const feed : asking_) {
        BOWLINE_CHECK(feed->selection()->token == 0 || !feed->selection()->jobs.empty());
    }
}

}  // namespace bowline::topics
