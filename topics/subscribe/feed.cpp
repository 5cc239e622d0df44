#include "topics/subscribe/feed.hpp"

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"
#include "protocol/topics/notices.hpp"

namespace bowline::topics {

namespace {

/// Whether a start takes back numbers before the application's position (R23).
bool is_rollback(const Feed& feed, const Feed::Start& start) {
    if (feed.has_started()) {
        // Within one epoch, only a journal that was reverted to a snapshot loses messages. The number alone does not
        // show that, because a shared log is read on while the start is on its way.
        return start.is_rewound && start.first < feed.next();
    }
    // The flag is not needed here, and version 0.3.0 omits it for an epoch that its journal does not have. A topic
    // without a journal is expected to begin at 1 in each epoch.
    return start.first < feed.position.next() &&
           (feed.is_journaled() || feed.position.was_journaled() || feed.position.epoch() == feed.epoch()) &&
           !(start.first == 1 ? protocol::mutated("r23_unknown_epoch_untold") : protocol::mutated("r23_rewind_untold"));
}

/// Initial values for a key set are asked for by key, and each such answer has its own end.
bool wants_end_of_latest(const Interest& interest) { return interest.wants_latest && !interest.wants_initial_values; }

}  // namespace

/// An application that stores its positions will resume from them, whether an exception or an operator has stopped it.
/// So unless it has cancelled, its publisher must treat the stop like a crash (R17).
bool Feed::keeps_hold_at_stop() const {
    return subscription() != 0 && progress.is_prompt() && progress.reports_stored() &&
           !protocol::mutated("r17_stop_unholds");
}

void Feed::check_invariants() const {
    log.check_invariants();
    end.check_invariants();
    if (state() == State::closed) {
        BOWLINE_CHECK(!log.is_shared());
    } else {
        BOWLINE_CHECK(subscription() != 0);
        BOWLINE_CHECK(!end.is_gone());
        BOWLINE_CHECK(!end.has_farewell());
    }
    if (has_started()) {
        BOWLINE_CHECK(!opening.continues_hold());
        BOWLINE_CHECK(opening.origin() != FeedOpening::Origin::lost);
    } else {
        BOWLINE_CHECK(state() != State::open);
        BOWLINE_CHECK(!log.has_cursor());
        BOWLINE_CHECK(!end.is_told());
    }
    BOWLINE_CHECK(!end.is_gone() || (!life.is_offered() && end.closes_at() == 0));
    BOWLINE_CHECK(!log.has_cursor() || state() == State::open || state() == State::opening);
    BOWLINE_CHECK(!channel.has_joined() || state() == State::open);
    BOWLINE_CHECK(selection_ == nullptr || selection_->shared.id == subscription());
    BOWLINE_CHECK(is_replicated || peer() == publisher);
}

// — its life —

void Feed::on_offered(TopicId topic, Time born, bool is_journaled) {
    life.on_offered(topic);
    opening.on_offered(born, is_journaled);
    end.on_offered();
}

void Feed::begin(const FeedTerms& terms) {
    if (subscription() == 0 || (opening.is_from_now() && !has_started())) {
        position.forget();
        epochs.forget_lineage();
    } else if (has_started()) {
        position.pin(epoch_, next_);
    }
    if (subscription() == 0) {
        epochs.forget_places();  // a new subscription chooses its own start
        values.begin(wants_end_of_latest(terms.interest));
    }
    enter_epoch(terms);
    position.renew_serial(terms.serial);
    position.adopt_options(terms.interest.wants_latest, terms.interest.wants_replay);
}

/// The application notices nothing, unless the topic is another one or initial values are owed.
void Feed::resume(const Bookmark& bookmark, const FeedTerms& terms) {
    BOWLINE_DCHECK(subscription() == 0);
    position.on_resumed(bookmark.position());
    if (bookmark.epochs() != nullptr) {
        epochs = *bookmark.epochs();
    }
    const bool is_same_epoch = position.epoch() == terms.epoch;
    // A publisher offers a closed topic until it is gone. Only a journal can go on in the same epoch.
    const bool has_ended = bookmark.stage() == Bookmark::Stage::ended && is_same_epoch && !position.was_journaled() &&
                           !protocol::mutated("r32_farewell_end_twice");
    const bool has_values = has_ended || (bookmark.has_all_values() && bookmark.keys_version() == keys_version());
    const bool goes_on = has_ended || (has_values && is_same_epoch && bookmark.stage() == Bookmark::Stage::reading);
    const bool holds = position.serial() != 0 && is_same_epoch && !protocol::mutated("r49_hold_begins_anew");

    enter_epoch(terms);
    values.begin(!has_ended && !bookmark.has_all_values() && wants_end_of_latest(terms.interest));
    if (has_values && selection_ != nullptr) {
        selection_->filter.on_resumed();
    }
    if (has_ended) {
        end.on_ended();
    }
    if (!holds) {
        position.end_hold();
        position.renew_serial(terms.serial);
    }
    if (!goes_on || protocol::mutated("r49_options_freed")) {
        position.adopt_options(terms.interest.wants_latest, terms.interest.wants_replay);
    }
    if (goes_on) {
        next_ = position.next();
        on_handled(next_ - 1);
    } else if (holds) {
        opening.on_hold_resumed();
    }
}

void Feed::enter_epoch(const FeedTerms& terms) {
    opening.begin(terms, position, epochs);
    position.pass_to(terms.subscription);
    epoch_ = terms.epoch;
    epochs.begin(terms.interest.remembers_epochs);
    continue_at(0);
    progress.begin_after(0);
    life.on_renewed();
    log.on_renewed();
    end.on_begun();
}

bool Feed::find_fork() {
    return !has_started() && is_journaled() && epochs.find_fork({position.epoch(), position.next()}, epoch_);
}

Feed::Started Feed::on_started(const Start& start, std::vector<Item>& items) {
    life.on_started();
    progress.on_started(start.is_prompt);
    if (is_rollback(*this, start)) {
        rewind_to(start.first, items);
    }
    if (has_started()) {
        next_ = protocol::mutated("r15_no_floor") ? 1 : next_;
        return {.owes_progress = true};
    }
    const bool continues_hold = opening.continues_hold() && !protocol::mutated("r49_start_is_stored");
    next_ = opening.origin() == FeedOpening::Origin::lost ? 1 : start.first;
    opening.on_started();
    position.on_started(next_, is_journaled(), continues_hold);
    if (continues_hold) {
        progress.on_handled(next_ - 1);  // the publisher has yet to learn how much of that is stored
    } else {
        progress.begin_after(next_ - 1);
    }
    epochs.remember(epoch_);
    items.push_back(event(Item::Kind::started, next_, epoch_));
    skip_to(start.first, items);
    return {.is_new = true, .owes_progress = continues_hold};
}

void Feed::rewind_to(std::uint64_t first, std::vector<Item>& items) {
    if (has_started()) {
        position.pin(epoch_, next_);
    }
    items.push_back(event(Item::Kind::rewound, first, position.next() - 1));
    ++counts_.rewinds;
    // The application undoes those messages, so it needs them again if their publisher returns.
    epochs.forget_place(position.epoch());
    continue_at(0);
    log.on_rewound();
}

void Feed::on_offer_closed() {
    life.on_offer_void();
    parts_.bytes.clear();
}

void Feed::on_new_stream() {
    life.on_new_stream();
    end.on_ack_settled();
}

void Feed::on_restarted() {
    life.on_renewed();
    opening.on_restarted();
    end.on_restarted();
}

void Feed::on_replica_left(std::uint64_t serial) {
    position.renew_serial(serial);
    log.on_renewed();
    end.on_replica_left();
}

// — its messages —

[[gnu::noinline]] std::size_t Feed::move_to(std::uint64_t number, std::span<const std::byte> records,
                                            std::vector<Item>& items) {
    skip_to(number, items);
    return protocol::topics::measure_run(records, next_ - number).bytes;
}

[[gnu::noinline]] bool Feed::take_with_notices(std::span<const std::byte> records, std::vector<Item>& items) {
    using protocol::topics::measure_run;
    while (const std::size_t first_bytes = measure_run(records, 1).bytes) {
        for (const protocol::topics::Notice& notice : protocol::topics::Notices::of(records.data())) {
            if (!protocol::mutated("r46_notices_unread")) {
                items.push_back(event(Item::kind_of(notice), notice.first, notice.last));
            }
        }
        const protocol::topics::RunSize rest = measure_run(records.subspan(first_bytes), UINT64_MAX, false);
        records = records.subspan(add_run(records.data(), {first_bytes + rest.bytes, 1 + rest.count}, items).size);
    }
    return records.empty();
}

[[gnu::noinline]] bool Feed::take_part(PartFrame frame, std::vector<Item>& items, std::pmr::vector<Bytes>& assembled) {
    if (!frame.is_valid()) {
        return false;
    }
    skip_to(frame.number, items);
    const bool takes_any = protocol::mutated("r15_part_survives_gap");
    if (frame.offset == 0 && !takes_any) {
        parts_.bytes.clear();
        parts_.number = frame.number;
    }
    if ((frame.number != next_ || parts_.number != next_ || frame.offset != parts_.bytes.size()) && !takes_any) {
        return true;  // of a cursor from before the latest opening
    }
    parts_.bytes.insert(parts_.bytes.end(), frame.bytes.begin(), frame.bytes.end());
    return parts_.bytes.size() != frame.record_size ||
           take_records(frame.number, assembled.emplace_back(std::exchange(parts_.bytes, {})), items);
}

[[gnu::noinline]] void Feed::skip_to(std::uint64_t number, std::vector<Item>& items) {
    if (number > next_) {
        if (!protocol::mutated("r15_gap_untold")) {
            items.push_back(event(Item::Kind::gap, next_, number - 1));
        }
        doubt_values();
        counts_.missed.store(counts_.missed + (number - next_), std::memory_order_relaxed);
        next_ = number;
        if (!protocol::mutated("r15_part_survives_gap")) {
            parts_.bytes.clear();
        }
    }
}

/// Behind the first snapshot, an initial value that is still due may be among them, and its successor may come much
/// later (R30).
void Feed::doubt_values() {
    if (!position.wants_latest() || next_ < values.snapshot_end()) {
        return;
    }
    values.on_skipped(next_);
    if (selection_ != nullptr) {
        for (FeedSelection::ValueJob& job : selection_->jobs) {
            job.due.is_uncertain = true;
        }
    }
}

}  // namespace bowline::topics
