#include "topics/journal/rounds.hpp"

#include <algorithm>

#include "protocol/mutant.hpp"

namespace bowline::topics::journaling {

protocol::Time Rounds::next_round(protocol::Time now, protocol::Duration delay) {
    return delay.ns() == 0 ? now : now - protocol::Duration::ns(now.ns() % delay.ns()) + delay;
}

Rounds::Step Rounds::due(protocol::Time now, const Marks& marks, const Awaited& awaited) const {
    if (marks.synced == marks.published) {
        return Step::none;
    }
    if (sync_at_ <= now || marks.synced < std::max(sync_to_, awaited.synced)) {  // R20
        return Step::sync;
    }
    const bool is_write_due = write_at_ <= now || marks.written < std::max(write_to_, awaited.written);
    return is_write_due && marks.written != marks.published ? Step::write : Step::none;
}

void Rounds::begin(protocol::Time now, const Marks& marks, const Awaited& awaited) {
    const Step step = due(now, marks, awaited);
    if (step == Step::none) {
        return;
    }
    write_to_ = marks.published;
    write_at_ = next_round(now, delays_.write);
    if (step == Step::sync) {
        sync_to_ = marks.published;
        sync_at_ = next_round(now, delays_.sync);
    } else if (protocol::mutated("r20_write_puts_off_sync")) {
        sync_at_ = now + delays_.sync;
    }
}

protocol::Time Rounds::deadline(const Marks& marks) const {
    if (marks.synced == marks.published) {
        return protocol::Time::never();
    }
    return marks.written == marks.published ? sync_at_ : earlier(write_at_, sync_at_);
}

}  // namespace bowline::topics::journaling
