// Part of Subscribing: a subscription's keys, the copies that publishers have of them, and initial values (R30).
#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "protocol/mutant.hpp"
#include "protocol/topics/records.hpp"
#include "topics/common/frame_words.hpp"
#include "topics/subscribe/subscribing.hpp"

namespace bowline::topics {

using protocol::Mutant;
using protocol::topics::Frame;
using protocol::topics::FrameKind;

namespace {

/// The frames of one request for initial values. A feed has one request under way.
constexpr std::size_t kFramesPerRequest = 16;

}  // namespace

// — the application's calls —

void Subscribing::select(std::uint64_t id, Interest& interest) {
    Selection& selection = selections_.try_emplace(id, id, memory_).first->second;
    selection.wants_initial_values = interest.wants_initial_values;
    selection.conflate_after = interest.conflate_after;
    if (interest.keys) {
        selection.keys.emplace(memory_).reserve(interest.keys->size());
        std::ranges::for_each(*std::exchange(interest.keys, std::vector<std::uint64_t>()),
                              [&selection](std::uint64_t key) { selection.keys->insert(key); });
    }
    look_soon();
}

const Selection* Subscribing::selection_of(std::uint64_t id) const {
    const auto found = selections_.find(id);
    return found != selections_.end() ? &found->second : nullptr;
}

std::size_t Subscribing::key_count() const {
    std::size_t count = 0;
    for (const auto& [id, selection] : selections_) {
        count += selection.keys ? selection.keys->size() : 0;
    }
    return count;
}

std::shared_ptr<std::pmr::vector<std::uint64_t>> Subscribing::make_key_list() const {
    return std::allocate_shared<std::pmr::vector<std::uint64_t>>(std::pmr::polymorphic_allocator<>(memory_));
}

const KeyList& Subscribing::all_keys_of(Selection& selection) const {
    if (selection.all_keys == nullptr) {
        const auto keys = make_key_list();
        selection.keys->append_to(*keys);
        selection.all_keys = keys;
    }
    return selection.all_keys;
}

std::uint64_t Subscribing::add_keys(std::uint64_t id, std::span<const std::uint64_t> keys) {
    Selection& selection = selections_.at(id);
    const auto added = make_key_list();
    added->reserve(keys.size());
    selection.keys->reserve(keys.size());
    std::ranges::copy_if(keys, std::back_inserter(*added),
                         [&](std::uint64_t key) { return selection.keys->insert(key); });
    selection.all_keys = nullptr;
    upload_change({.set = id, .keys = added, .version = ++selection.version});
    for (Feed* const feed : selection.feeds) {
        feed->selection->additions.push_back({selection.version, added});
        begin_asking(*feed);
        if (!feed->selection->is_filtered_remotely || protocol::mutated(Mutant::r30_added_too_early)) {
            apply_additions(*feed, selection.version, 0);
        }
    }
    look_soon();
    return selection.version;
}

void Subscribing::remove_keys(std::uint64_t id, std::span<const std::uint64_t> keys) {
    Selection& selection = selections_.at(id);
    const auto removed = make_key_list();
    removed->reserve(keys.size());
    std::ranges::copy_if(keys, std::back_inserter(*removed),
                         [&](std::uint64_t key) { return selection.keys->erase(key); });
    if (!removed->empty()) {
        selection.all_keys = nullptr;
        upload_change({.set = id, .keys = removed, .flags = protocol::topics::kKeysRemove});
        look_soon();
    }
}

// — feeds —

void Subscribing::attach_selection(Feed& feed, std::uint64_t subscription) {
    const auto found = selections_.find(subscription);
    if (found != selections_.end() && feed.selection == nullptr) {
        Selection& selection = found->second;
        feed.selection =
            std::allocate_shared<FeedSelection>(std::pmr::polymorphic_allocator<>(memory_), selection, memory_);
        feed.selection->wants_all_values = selection.wants_initial_values;
        if (selection.conflate_after != protocol::Duration()) {
            feed.selection->conflator.emplace(selection.conflate_after, memory_);
        }
        selection.feeds.push_back(&feed);
    }
}

void Subscribing::drop_selection(std::uint64_t id) {
    const auto found = selections_.find(id);
    if (found == selections_.end()) {
        return;
    }
    for (Feed* const feed : found->second.feeds) {
        feed->selection = nullptr;
    }
    const auto is_dropped = [](const Feed* feed) { return feed->selection == nullptr; };
    std::erase_if(passing_, is_dropped);
    std::erase_if(conflating_, is_dropped);
    std::erase_if(asking_, is_dropped);
    for (auto& [peer, upload] : uploads_) {
        std::erase_if(upload.waiting, is_dropped);
        std::erase_if(upload.changes, [id](const KeyChange& change) { return change.set == id; });
        if (upload.sets.erase(id) != 0) {
            upload.changes.push_back({.set = id, .keys = make_key_list(), .flags = protocol::topics::kKeysDrop});
        }
    }
    selections_.erase(found);
    look_soon();
}

/// The publisher has stopped filtering for this feed. Whatever it sends next is for a later open.
void Subscribing::end_remote_filter(Feed& feed) {
    feed.values_token = 0;
    if (feed.selection != nullptr) {
        feed.selection->is_filtered_remotely = feed.selection->awaits_upload = false;
        if (!protocol::mutated(Mutant::r30_request_sent_once)) {
            feed.selection->token = 0;
        }
        apply_additions(feed, UINT64_MAX, 0);
    }
}

/// The keys up to that version are delivered from `first` on, or from the feed's next number if that is later.
void Subscribing::apply_additions(Feed& feed, std::uint64_t version, std::uint64_t first) {
    FeedSelection& own = *feed.selection;
    for (first = std::max(first, feed.next); !own.additions.empty() && own.additions.front().version <= version;
         own.additions.pop_front()) {
        const FeedSelection::Addition& addition = own.additions.front();
        if (feed.has_started() && !feed.is_detached && !feed.has_ended && !has_left_) {
            items_.push_back({.number = first,
                              .second = addition.version,
                              .label = feed.label,
                              .peer = feed.publisher,
                              .kind = Item::Kind::keys_added});
        }
        if (!own.wants_all_values && !feed.has_ended) {
            add_value_job(feed, addition.keys, first, addition.version);
        }
    }
}

void Subscribing::begin_asking(Feed& feed) {
    if (feed.selection->shared.wants_initial_values && !std::exchange(feed.selection->is_asking, true)) {
        asking_.push_back(&feed);
    }
}

void Subscribing::add_value_job(Feed& feed, const KeyList& keys, std::uint64_t before, std::uint64_t version) {
    if (feed.selection->shared.wants_initial_values && (!keys->empty() || reports_values(feed))) {
        begin_asking(feed);
        feed.selection->jobs.push_back({keys, before, {.version = version, .missed = feed.missed}});
    }
}

void Subscribing::end_value_job(Feed& feed, bool is_given_up) {
    FeedSelection::ValueJob& job = feed.selection->jobs.front();
    job.due.is_uncertain = job.due.is_uncertain || (is_given_up && !job.keys->empty());
    add_values_due(feed, job.due);
    feed.selection->jobs.pop_front();
}

/// The feed has had its `started` event.
void Subscribing::start_selection(Feed& feed, const Frame& start) {
    FeedSelection& own = *feed.selection;
    own.joined_at = (start.flags & protocol::topics::kStartSlotless) == 0 ? feed.snapshot_end : 0;
    own.newest_taken.clear();
    own.token = 0;
    for (FeedSelection::ValueJob& job : own.jobs) {
        job.before = start.b;
        job.due = {.version = job.due.version, .missed = feed.missed, .is_uncertain = job.done != 0};
    }
    if (std::exchange(own.wants_all_values, false)) {
        add_value_job(feed, all_keys_of(own.shared), start.b, 0);
    }
}

// — the publishers' copies —

void Subscribing::upload_change(const KeyChange& change) {
    for (auto& [peer, upload] : uploads_) {
        if (upload.sets.contains(change.set)) {
            upload.changes.push_back(change);
        }
    }
}

/// A publisher that shares its log, or does not know key sets, leaves the filtering to this node.
bool Subscribing::prepare_remote_filter(Feed& feed) {
    FeedSelection& own = *feed.selection;
    if (!own.shared.keys || (feed.shared && !feed.is_replaying) || feed.peer == outbox_.self() ||
        !outbox_.knows_symbols(feed.peer)) {
        if (own.is_filtered_remotely) {
            end_remote_filter(feed);
        }
        return true;
    }
    Upload& upload = uploads_.try_emplace(feed.peer, memory_).first->second;
    if (upload.sets.insert(own.shared.id).second) {
        upload.changes.push_back(
            {.set = own.shared.id, .keys = all_keys_of(own.shared), .version = own.shared.version});
    }
    if (upload.changes.empty()) {
        own.is_filtered_remotely = true;
    } else if (!std::exchange(own.awaits_upload, true)) {
        upload.waiting.push_back(&feed);
        look_soon();
    }
    return upload.changes.empty();
}

/// While the peer's mailbox has room. After a backlog, the worker rings when there is more.
void Subscribing::continue_upload(PeerIndex peer, Upload& upload) {
    while (!upload.changes.empty() && outbox_.backlog(peer) == 0) {
        KeyChange& change = upload.changes.front();
        const std::size_t left = change.keys->size() - change.sent;
        const FrameWords words(std::span(*change.keys).subspan(change.sent));
        const bool is_last = words.count() == left;
        outbox_.send(peer,
                     {.kind = FrameKind::keys,
                      .flags = static_cast<std::uint8_t>(change.flags | (is_last ? protocol::topics::kKeysLast : 0)),
                      .a = change.set,
                      .b = is_last ? change.version : left},
                     words.bytes());
        change.sent += words.count();
        if (is_last) {
            upload.changes.pop_front();
        }
    }
    for (; upload.changes.empty() && !upload.waiting.empty(); upload.waiting.pop_back()) {
        if (Feed& feed = *upload.waiting.back(); std::exchange(feed.selection->awaits_upload, false)) {
            send_open(feed);
        }
    }
}

// — initial values —

void Subscribing::ask_for_values(Feed& feed) {
    FeedSelection& own = *feed.selection;
    const bool is_refused = feed.state == Feed::State::open && !outbox_.knows_symbols(feed.peer);
    while (!own.jobs.empty() && (is_refused || own.jobs.front().keys->empty())) {
        end_value_job(feed, true);
    }
    if (own.jobs.empty() || own.token != 0 || feed.state != Feed::State::open || outbox_.backlog(feed.peer) != 0) {
        return;
    }
    // A snapshot leaves out a key that changes meanwhile, so only a later answer says where the values end (R30).
    if (feed.wants_latest && feed.next < feed.snapshot_end && reports_values(feed)) {
        return;
    }
    const FeedSelection::ValueJob& job = own.jobs.front();
    std::span<const std::uint64_t> keys = std::span(*job.keys).subspan(job.done);
    keys = keys.first(std::min(keys.size(), kFramesPerRequest * FrameWords::kMost));
    own.asked = keys.size();
    own.token = ++last_id_;
    while (!keys.empty()) {
        const FrameWords words(keys);
        keys = keys.subspan(words.count());
        outbox_.send(feed.peer,
                     {.kind = FrameKind::value_request,
                      .flags = keys.empty() ? protocol::topics::kKeysLast : std::uint8_t{0},
                      .topic = feed.topic,
                      .a = own.token,
                      .b = job.before},
                     words.bytes());
    }
}

bool Subscribing::on_key_frame(PeerIndex peer, const Frame& frame) {
    Feed* const feed = feed_of(peer, frame.topic);
    if (feed != nullptr && frame.kind == FrameKind::values_end && feed->lacks_values_end && frame.a != 0 &&
        frame.a == feed->values_token) {
        ValuesDue due;
        take_values_end(*feed, frame, 0, due);
        feed->lacks_values_end = false;
        add_values_due(*feed, due);
        return true;
    }
    if (feed == nullptr || feed->selection == nullptr) {
        return true;
    }
    FeedSelection& own = *feed->selection;
    if (frame.kind == FrameKind::keys_applied) {
        // Before the start, the frame may be for an earlier open. The start has the version too.
        if (feed->state == Feed::State::open && own.is_filtered_remotely && frame.a < protocol::topics::kNumberLimit) {
            apply_additions(*feed, frame.b, frame.a);
        }
        return frame.a < protocol::topics::kNumberLimit;
    }
    if (own.token == 0) {
        return true;
    }
    if (frame.kind == FrameKind::value) {
        return take_value(*feed, frame);
    }
    if (frame.a == own.token) {
        own.token = 0;
        FeedSelection::ValueJob& job = own.jobs.front();
        take_values_end(*feed, frame, job.before, job.due);
        job.done += own.asked;
        if (job.done == job.keys->size()) {
            end_value_job(*feed, false);
        }
    }
    return true;
}

bool Subscribing::take_value(Feed& feed, const Frame& frame) {
    Feed::Bytes& record = feed.selection->value;
    const std::size_t size = frame.b >> 32U;
    if ((frame.b & UINT32_MAX) == 0) {
        record.clear();
    }
    if ((frame.b & UINT32_MAX) != record.size()) {
        return true;  // the rest of an answer to an earlier request
    }
    if (size > 2 * std::size_t{dataplane::topics::kKeyedMessageMax} || record.size() + frame.bytes.size() > size) {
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
    if (frame.a != 0 && frame.a < feed.selection->jobs.front().before) {
        items_.push_back({.bytes = assembled_.emplace_back(std::exchange(record, Feed::Bytes(memory_))).data(),
                          .number = frame.a,
                          .size = static_cast<std::uint32_t>(size),
                          .label = feed.label,
                          .peer = feed.publisher,
                          .kind = Item::Kind::initial_value});
        needs_release_ = true;
    }
    return true;
}

}  // namespace bowline::topics
