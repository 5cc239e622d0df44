#include "topics/journal/replayer.hpp"

#include <algorithm>
#include <cstring>

#include <fmt/format.h>

#include "dataplane/topics/racing_reads.hpp"
#include "protocol/mutant.hpp"
#include "protocol/topics/records.hpp"
#include "topics/common/holes.hpp"

namespace bowline::topics::journaling {

using protocol::Duration;
using protocol::Time;

namespace {

/// What is read ahead for one cursor, beside one batch of any size.
constexpr std::size_t kAheadBytes = std::size_t{1} << 20U;
constexpr std::size_t kAheadBytesWithoutPermit = 32'768;
/// The most that a reader gets for free at once.
constexpr std::uint64_t kCreditMax = std::uint64_t{16} << 20U;
/// An error that stays for all these tries becomes a gap, unless it is Fault::Kind::busy.
constexpr Duration kTryReadAfter = Duration::ms(100);
constexpr unsigned kReadTries = 50;
/// For further unreadable blocks of a topic, so that each does not delay every replay by seconds.
constexpr unsigned kBadBlockTries = 3;
/// So many temporary errors in a row are logged.
constexpr unsigned kWaitsBeforeWarning = 10;

/// Returns the first number from `from` on whose timestamp is not older than `since`, as far as the log has them.
std::uint64_t pass_older_in(const dataplane::topics::LogView& log, std::uint64_t from, std::int64_t since) {
    const std::uint64_t end = log.next_number();
    const std::uint64_t newest = log.header().segment.load(std::memory_order_acquire);
    std::uint64_t segment = newest;
    while (segment != 0 && newest - segment + 1 < dataplane::topics::kSegments && log.first_number(segment) > from) {
        --segment;
    }
    for (std::vector<std::byte> copy; segment <= newest && from < end; ++segment) {
        copy.resize(log.shape().segment_bytes());
        std::uint64_t number = log.first_number(segment);
        const std::uint64_t last = segment == newest ? end : std::min(end, log.first_number(segment + 1));
        {
            const dataplane::topics::RacingReads racing;
            std::memcpy(copy.data(), log.ring(segment * copy.size()), copy.size());
        }
        if (!log.has_kept(segment * copy.size()) || number > from) {
            break;
        }
        for (const std::byte* record = copy.data(); number < last; record += protocol::topics::word_of(record).size()) {
            if (number >= from && protocol::topics::stamp_of(record).value_or(since) >= since) {
                return number;
            }
            from = std::max(from, ++number);
        }
    }
    return from;
}

}  // namespace

void ReplayBudget::spend(Time now, std::size_t bytes) {
    constexpr Duration kSavedUp = Duration::ms(1);  // so that a thread that wakes late loses nothing
    if (rate_ != 0) {
        opens_at_ = std::max(opens_at_, now - kSavedUp) +
                    Duration::ns(static_cast<std::int64_t>(bytes) * 1'000'000'000 / rate_);
    }
}

void ReplayBudget::renew(Permit& permit) const {
    if (is_short_of_descriptors_) {
        permit.reset();
    } else if (!permit && permits_.use_count() <= kPermits) {
        permit = permits_;
    }
}

void Replayer::serve(Time now, ReplayBudget& budget, const Ring& ring, Progress& progress) {
    topics::JournalLink::Reader* const newest = link_.newest_reader();
    for (topics::JournalLink::Reader* shared = newest != newest_seen_ ? newest : nullptr; shared != nullptr;
         shared = shared->next) {
        if (std::ranges::find(clients_, shared, &Client::shared) == clients_.end()) {
            clients_.push_back({shared, nullptr});
        }
    }
    newest_seen_ = newest;
    for (std::size_t index = turn_, end = turn_ + clients_.size(); index != end; ++index) {
        auto& [shared, session] = clients_[index % clients_.size()];
        if (shared->asked != shared->answered && !find_time(*shared)) {
            progress.deadline = earlier(progress.deadline, now + kTryReadAfter);
        }
        const Queue::Request wanted = shared->queue.wanted();
        if (wanted.from == 0) {
            session.reset();
            continue;
        }
        if (session == nullptr || session->serial != wanted.serial) {
            session = std::make_unique<Session>();
            session->serial = wanted.serial;
            session->next = wanted.from;
            session->paid_to = link_.write_figures.appended_bytes;
        }
        budget.renew(session->permit);
        if (take_turn(now, shared->queue, *session, budget, progress)) {
            ring(shared->peer);
            if (link_.user.is_replica || shared->peer == topics::JournalLink::Reader::kRestorer) {
                link_.ring();  // the node itself may be the reader
            }
            progress.has_read = true;
            turn_ = (index + 1) % clients_.size();
        }
        if (!session->permit && session->reader != nullptr) {
            session->reader->close_file();
        }
    }
}

bool Replayer::take_turn(Time now, Queue& queue, Session& session, ReplayBudget& budget, Progress& progress) {
    if (session.permit ? !has_room(queue, session) : queue.has_any()) {
        return false;
    }
    const bool is_free = session.paid_to < link_.write_figures.appended_bytes;
    if (const Time may_at = std::max(session.rests_until, is_free ? now : budget.opens_at()); may_at > now) {
        progress.deadline = earlier(progress.deadline, may_at);
        return false;
    }
    if (!session.permit) {
        session.buffers = {};
    }
    // Without a permit the file is opened for each turn, so a turn takes several batches if they are short.
    const std::size_t most = session.permit ? 1 : Queue::kRuns;
    std::size_t runs = 0;
    while (runs < most && has_room(queue, session) && read(now, queue, session, budget)) {
        ++runs;
    }
    if (session.rests_until > now) {
        progress.deadline = earlier(progress.deadline, session.rests_until);
    }
    return runs != 0;
}

/// If the files cannot say, the subscriber gets too much rather than too little.
bool Replayer::find_time(topics::JournalLink::Reader& shared) {
    const std::uint64_t asked = shared.asked;
    const bool has_files = link_.written != 0;
    const std::uint64_t taken = link_.taken;
    const auto since =
        static_cast<std::uint64_t>(protocol::mutated("r22_time_ignored") ? 0 : std::max<std::int64_t>(shared.since, 0));
    const journal::Outcome<std::unique_ptr<journal::Reader>> reader = journal::Reader::open(disk_, path_);
    const journal::Outcome<std::uint64_t> found = reader ? (*reader)->number_at(since) : reader.fault();
    if (found.may_pass()) {
        return false;
    }
    if (!found && has_files) {
        ++link_.replay_figures.unreadable;
        report_(protocol::LogLevel::error, found.fault().message);
    }
    std::uint64_t first = std::max<std::uint64_t>(found ? *found : link_.oldest.load(), 1);
    if (first > taken && log_.is_stamped()) {  // the rest waits for the next round
        first = pass_older_in(log_, first, static_cast<std::int64_t>(since));
    }
    shared.found = first;
    shared.answered = asked;
    link_.ring();
    return true;
}

bool Replayer::has_room(const Queue& queue, const Session& session) {
    const std::uint64_t popped = queue.popped();
    std::size_t bytes = 0;
    for (std::uint64_t run = popped; run != queue.pushed(); ++run) {
        bytes += session.bytes[run % Queue::kRuns];
    }
    return queue.pushed() - popped < Queue::kRuns && bytes < (session.permit ? kAheadBytes : kAheadBytesWithoutPermit);
}

journal::Outcome<journal::Item> Replayer::next_item(Session& session, std::vector<std::byte>& buffer) {
    if (link_.written == 0) {
        return journal::Item{.kind = journal::Item::Kind::end};  // on a full disk, the files may not exist yet
    }
    if (const std::uint64_t truncations = link_.truncations;
        session.reader == nullptr || session.truncations != truncations) {
        session.reader.reset();
        session.truncations = truncations;
        session.read_errors = disk_.read_errors;
        journal::Outcome<std::unique_ptr<journal::Reader>> opened = journal::Reader::open(disk_, path_);
        BOWLINE_TRY(opened);
        session.reader = *std::move(opened);
    }
    if (session.reader->position() != session.next) {
        session.reader->seek(session.next);
    }
    return session.reader->next_growing(buffer);
}

bool Replayer::postpone(Time now, Session& session, const journal::Outcome<journal::Item>& item) {
    if (item.may_pass() && !protocol::mutated("r21_busy_is_gap")) {  // R21
        if (++session.waits == kWaitsBeforeWarning) {
            report_(protocol::LogLevel::warning, fmt::format("a replay is waiting: {}", item.fault().message));
        }
    } else if (item && (item->cause != journal::GapCause::damaged || disk_.read_errors == session.read_errors)) {
        session.faults = session.waits = 0;
        return false;
    } else if (++session.faults >= (item && has_bad_blocks_ ? kBadBlockTries : kReadTries)) {
        has_bad_blocks_ = has_bad_blocks_ || item;
        return false;
    } else if (!item && session.faults == 1) {
        ++link_.replay_figures.unreadable;
        report_(protocol::LogLevel::error, item.fault().message);
    }
    session.reader.reset();
    session.rests_until = now + kTryReadAfter;
    return true;
}

bool Replayer::admit(Time now, Session& session, journal::Outcome<journal::Item>& item, std::uint64_t end) {
    if (session.next >= end) {
        return false;
    }
    const auto rest = [&] {
        link_.ring();
        session.reader.reset();
        session.rests_until = now + kTryReadAfter;
        return false;
    };
    if (!item) {
        link_.holes->fail(item.fault().message);
        return rest();
    }
    if (item->kind == journal::Item::Kind::gap && item->cause != journal::GapCause::retired &&
        !protocol::mutated("r37_damage_is_gap")) {  // R37
        const std::uint64_t given_up_to =
            link_.holes->meet({item->first, std::min(item->first + item->count, end), journal::is_harm(item->cause)});
        if (given_up_to == item->first) {
            return rest();
        }
        item->count = given_up_to - item->first;
    }
    if (item->first + item->count > end) {
        item->count = end - item->first;
        item->records = item->records.first(protocol::topics::measure_run(item->records, item->count).bytes);
    }
    return true;
}

bool Replayer::read(Time now, Queue& queue, Session& session, ReplayBudget& budget) {
    const std::size_t place = queue.pushed() % Queue::kRuns;
    // The buffer of a long message goes from place to place, so that there is not one in each.
    for (std::uint64_t run = queue.pushed() + 1; run < queue.popped() + Queue::kRuns; ++run) {
        if (std::vector<std::byte>& spare = session.buffers[run % Queue::kRuns]; spare.size() > kAheadBytes) {
            session.buffers[place] = std::exchange(spare, {});
        }
    }
    // Before the read: what has left the log by now is in the files, or never will be.
    const std::uint64_t oldest = log_.oldest_number();
    const std::uint64_t end = log_.next_number();
    journal::Outcome<journal::Item> item = next_item(session, session.buffers[place]);
    if (postpone(now, session, item) || (link_.user.is_replica && !admit(now, session, item, end))) {
        return false;
    }
    Queue::Run run{.serial = session.serial, .first = oldest, .records = {}};
    if (item && item->kind == journal::Item::Kind::batch) {
        run = {.serial = session.serial, .first = item->first, .records = item->records};
        session.next = item->first + item->count;
    } else if (item && item->kind == journal::Item::Kind::gap) {
        run.first = session.next = item->first + item->count;
        if (journal::is_harm(item->cause)) {
            ++link_.replay_figures.unreadable;
            report_(protocol::LogLevel::error,
                    fmt::format("messages {} to {} cannot be replayed, since {} is {}: {}", item->first, run.first - 1,
                                item->file, name_of(item->cause),
                                link_.user.is_replica
                                    ? "see `bowline ctl replicas`"
                                    : "see `bowline journal verify`, and put back a copy if there is one"));
        }
    } else if (session.next < oldest) {
        session.next = oldest;
    } else {
        return false;  // the cursor goes back to the log, or rings
    }
    const std::size_t bytes = session.bytes[place] = run.records.size();
    queue.push(run);
    link_.replay_figures.bytes += bytes;
    if (const std::uint64_t appended = link_.write_figures.appended_bytes; session.paid_to < appended) {
        session.paid_to = std::max(session.paid_to + kCreditMax, appended) - kCreditMax + bytes;
    } else {
        budget.spend(now, bytes);
    }
    return true;
}

}  // namespace bowline::topics::journaling
