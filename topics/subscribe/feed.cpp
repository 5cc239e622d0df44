#include "topics/subscribe/feed.hpp"

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"
#include "protocol/topics/notices.hpp"

namespace bowline::topics {

[[gnu::noinline]] std::size_t Feed::move_to(std::uint64_t number, std::span<const std::byte> records,
                                            std::vector<Item>& items) {
    skip_to(number, items);
    return protocol::topics::measure_run(records, next - number).bytes;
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

[[gnu::noinline]] bool Feed::take_part(Frame frame, std::vector<Item>& items, std::pmr::vector<Bytes>& assembled) {
    const std::size_t size = frame.b >> 32U;
    const std::size_t offset = frame.b & UINT32_MAX;
    if (size > protocol::topics::kRecordBytesMax || offset + frame.bytes.size() > size ||
        frame.a >= protocol::topics::kNumberLimit) {
        return false;
    }
    skip_to(frame.a, items);
    const bool takes_any = protocol::mutated("r15_part_survives_gap");
    if (offset == 0 && !takes_any) {
        parts.bytes.clear();
        parts.number = frame.a;
    }
    if ((frame.a != next || parts.number != next || offset != parts.bytes.size()) && !takes_any) {
        return true;  // of a cursor from before the latest opening
    }
    parts.bytes.insert(parts.bytes.end(), frame.bytes.begin(), frame.bytes.end());
    return parts.bytes.size() != size ||
           take_records(frame.a, assembled.emplace_back(std::exchange(parts.bytes, {})), items);
}

[[gnu::noinline]] void Feed::skip_to(std::uint64_t number, std::vector<Item>& items) {
    if (number > next) {
        if (!protocol::mutated("r15_gap_untold")) {
            items.push_back(event(Item::Kind::gap, next, number - 1));
        }
        doubt_values();
        counts.missed.store(counts.missed + (number - next), std::memory_order_relaxed);
        next = number;
        if (!protocol::mutated("r15_part_survives_gap")) {
            parts.bytes.clear();
        }
    }
}

/// Behind the first snapshot, an initial value that is still due may be among them, and its successor may come much
/// later (R30).
void Feed::doubt_values() {
    if (!opening.wants_latest || next < values.snapshot_end) {
        return;
    }
    for (ValuesDue& due : values.due) {
        due.is_uncertain = due.is_uncertain || next < due.end;
    }
    if (std::exchange(values.token, 0) != 0 && std::exchange(values.lacks_end, false)) {
        values.due.push_back({.is_uncertain = true});
    }
    if (selection != nullptr) {
        for (FeedSelection::ValueJob& job : selection->jobs) {
            job.due.is_uncertain = true;
        }
    }
}

std::uint64_t Feed::leave_epoch_for(std::uint64_t next_epoch) {
    if (subscription == 0) {
        opening.epochs.forget_places();  // a new subscription chooses its own start
    }
    return opening.epochs.leave({progress.known_epoch, progress.known_next}, next_epoch);
}

bool Feed::find_fork() {
    return !has_started() && offer.is_journaled &&
           opening.epochs.find_fork({progress.known_epoch, progress.known_next}, epoch);
}

/// An application that stores its positions will resume from them, whether an exception or an operator has stopped it.
/// So unless it has cancelled, its publisher must treat the stop like a crash (R17).
bool Feed::keeps_hold_at_stop() const {
    return subscription != 0 && progress.is_prompt && progress.reports_stored && !protocol::mutated("r17_stop_unholds");
}

void Feed::check_invariants() const {
    BOWLINE_CHECK(state == State::closed || subscription != 0);
    BOWLINE_CHECK(state != State::open || has_started());
    BOWLINE_CHECK(!log.cursor || (log.shared && has_started()));
    BOWLINE_CHECK(!log.is_replaying || (log.shared && !log.cursor));
    BOWLINE_CHECK(!channel.has_joined() || state == State::open);
    BOWLINE_CHECK(selection == nullptr || selection->shared.id == subscription);
    BOWLINE_CHECK(is_replicated || peer == publisher);
}

}  // namespace bowline::topics
