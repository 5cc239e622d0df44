#include "dataplane/ingest/arbiter.hpp"

#include <algorithm>
#include <atomic>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::ingest {

Arbiter::Arbiter(const Settings& settings, std::span<std::byte> memory, IngestCounters& counters)
    : counters_(counters),
      waiting_(memory.subspan(counters.lines.size() * kDatagramMax)),
      runs_({settings.format, settings.wait, counters.lines.size() - settings.retransmission_lines}, memory, progress_,
            waiting_, counters),
      wait_(settings.wait),
      retransmission_wait_(std::max(settings.wait, settings.retransmission_wait)) {
    BOWLINE_CHECK(settings.retransmission_lines <= counters.lines.size());
}

void Arbiter::resume(const Datagram& last, std::uint64_t next) {
    BOWLINE_CHECK(runs_.newest() == 0);
    runs_.resume(last);
    progress_.run = runs_.newest();
    progress_.place = {last.header.session, protocol::mutated("ingest_resume_repeats") ? last.header.number : next};
    counters_.next.store(next, std::memory_order_relaxed);
}

[[gnu::flatten]] bool Arbiter::on_datagram(const Datagram& datagram) {
    const Header& header = datagram.header;
    LineTracker& line = runs_.line(datagram.line);
    if (header.end() > progress_.place.next || line.run() != progress_.run || progress_.run != runs_.newest() ||
        !line.is_continued_by(header) || header.is_heartbeat() || header.number + kLagMax < progress_.place.next ||
        protocol::mutated("ingest_late_line_restarts")) [[unlikely]] {
        return on_any_datagram(datagram);
    }
    // The slower line's copy.
    line.continue_with(header);
    line.heard_at = datagram.at;
    counters_.duplicates.add();
    lead_.on_copy(datagram, counters_);
    return false;
}

[[gnu::noinline]] bool Arbiter::on_any_datagram(const Datagram& datagram) {
    const Header& header = datagram.header;
    if (header.is_retransmission || datagram.line >= runs_.regular_lines().size()) {
        may_fill_hole(datagram) ? store(datagram, progress_.run) : counters_.duplicates.add();
        return false;
    }
    if (header.is_unsequenced) {
        const bool is_admitted = unsequenced_.admit(datagram);
        const bool is_new = is_admitted || protocol::mutated("ingest_unsequenced_twice");
        is_new ? store(datagram, 0) : counters_.duplicates.add();  // in no run, it goes before all that waits
        return false;
    }
    const Run run = runs_.find(datagram);
    if (run == 0) {
        return false;
    }
    if (progress_.has_passed(header, run)) {
        counters_.duplicates.add();
        if (!header.is_heartbeat()) {
            lead_.on_copy(datagram, counters_);
        }
        return false;
    }
    if (run == progress_.run && header.number <= progress_.place.next && !header.is_heartbeat() && waiting_.empty()) {
        return true;
    }
    store(datagram, run);
    return false;
}

bool Arbiter::may_fill_hole(const Datagram& retransmission) const {
    const Header& header = retransmission.header;
    if (progress_.run == 0 || header.is_heartbeat() || header.session != progress_.place.session ||
        progress_.has_passed(header, progress_.run) ||
        std::max(header.number, progress_.place.next) >= runs_.high_of(progress_.run)) {
        return false;
    }
    // Once the numbers have begun anew in the same session, only a regular line knows which run it repeats.
    return runs_.line(retransmission.line).run() == progress_.run || !runs_.has_restarted_in_session();
}

[[gnu::noinline]] void Arbiter::store(const Datagram& datagram, Run run) {
    if (!waiting_.add(datagram, run)) {
        counters_.dropped.add();
    }
}

void Arbiter::on_published(const Datagram& datagram) {
    const Header& header = datagram.header;
    counters_.lines[datagram.line].wins.add();
    if (header.is_unsequenced) [[unlikely]] {
        return;
    }
    if (header.is_heartbeat()) [[unlikely]] {
        runs_.line(datagram.line).count_heartbeat(header.number);
        ++heartbeats_;
        return;
    }
    if (header.number != progress_.place.next) [[unlikely]] {
        counters_.overlaps.add();
    }
    move_past(datagram);
}

/// A single line may reorder, and nothing shows that, so it never passes a hole.
bool Arbiter::have_all_passed(const ReorderBuffer::Entry& lowest) const {
    const bool is_hole = lowest.run == progress_.run;
    const auto has_passed = [&](const LineTracker& line) {
        return line.run() > progress_.run ||
               (is_hole && line.run() == progress_.run && line.latest() > progress_.place.next);
    };
    if (protocol::mutated("ingest_one_line_passes")) {
        return std::ranges::any_of(runs_.regular_lines(), has_passed);
    }
    return (!is_hole || runs_.regular_lines().size() > 1) && std::ranges::all_of(runs_.regular_lines(), has_passed);
}

void Arbiter::begin_run(std::uint64_t first) {
    const ReorderBuffer::Entry& lowest = waiting_.lowest();
    progress_.left = progress_.place;
    progress_.place = {lowest.header.session, first};
    counters_.next.store(first, std::memory_order_relaxed);
    progress_.run = lowest.run;
    progress_.gap_end = 0;
    heartbeats_ = 0;
}

bool Arbiter::drop_if_known(const ReorderBuffer::Entry& lowest) {
    const Header& header = lowest.header;
    LineTracker& line = runs_.line(lowest.line);
    // Heartbeats have no number of their own, so a line's third at one place is the other lines' third.
    if (lowest.run == progress_.run && header.number == progress_.place.next && header.is_heartbeat() &&
        line.heartbeats_at(header.number) < heartbeats_) {
        line.count_heartbeat(header.number);
    } else if (!progress_.has_passed(header, lowest.run)) {
        return false;
    }
    counters_.duplicates.add();
    waiting_.remove_lowest();
    return true;
}

bool Arbiter::is_over(protocol::Duration wait, protocol::Time now) const {
    return waiting_.oldest().at + wait <= now || waiting_.is_nearly_full();
}

Arbiter::Step Arbiter::poll(protocol::Time now) {
    polled_at_ = now.is_never() ? polled_at_ : std::max(polled_at_, now);
    if (runs_.deadline() <= now) {
        runs_.settle(now);
    }
    while (!waiting_.empty()) {
        const ReorderBuffer::Entry& lowest = waiting_.lowest();
        const Header& header = lowest.header;
        if (!header.is_unsequenced && drop_if_known(lowest)) {
            continue;
        }
        if (header.is_unsequenced || (lowest.run == progress_.run && header.number <= progress_.place.next)) {
            return {.kind = Step::Kind::publish, .datagram = lowest.datagram()};
        }
        if (!have_all_passed(lowest) && !(progress_.run == 0 && header.number <= 1)) {
            if (!is_over(wait_, now)) {
                break;
            }
            const ReorderBuffer::Entry& oldest = waiting_.oldest();
            if (LineTracker& line = runs_.line(oldest.line); line.run() == oldest.run &&
                                                             !oldest.header.is_retransmission &&
                                                             line.has_withdrawn(oldest.header.number)) {
                counters_.wild.add();
                waiting_.remove_oldest();
                continue;
            }
        }
        if (lowest.run == progress_.run) {
            if (has_retransmission_lines() && !is_over(retransmission_wait_, now) &&
                !protocol::mutated("ingest_gap_before_retransmission")) {
                break;
            }
            return {.kind = Step::Kind::gap, .first = progress_.place.next, .last = header.number - 1};
        }
        if (progress_.run != 0) {
            return {.kind = Step::Kind::restart,
                    .first = runs_.first_number(lowest.run, header),
                    .last = std::max<std::uint64_t>(progress_.place.next, 1) - 1};
        }
        begin_run(header.number);  // what came before this node listened is no gap
    }
    return {};
}

std::optional<Arbiter::Hole> Arbiter::hole(protocol::Time now) const {
    if (waiting_.empty() || !has_retransmission_lines()) {
        return std::nullopt;
    }
    const ReorderBuffer::Entry& lowest = waiting_.lowest();
    if (lowest.run != progress_.run || lowest.header.number <= progress_.place.next ||
        (waiting_.oldest().at + wait_ > now && !have_all_passed(lowest))) {
        return std::nullopt;
    }
    return Hole{progress_.place.next, lowest.header.number - 1, lowest.datagram().bytes};
}

protocol::Time Arbiter::deadline() const {
    return waiting_.empty()
               ? runs_.deadline()
               : earlier(runs_.deadline(), waiting_.oldest().at + (hole(polled_at_) ? retransmission_wait_ : wait_));
}

void Arbiter::take(const Step& step) {
    switch (step.kind) {
        case Step::Kind::none:
            break;
        case Step::Kind::publish:
            on_published(step.datagram);
            waiting_.remove_lowest();
            break;
        case Step::Kind::gap:
            counters_.gaps.add();
            counters_.missed.add(step.last - step.first + 1);
            progress_.left = progress_.place;
            progress_.place.next = progress_.gap_end = step.last + 1;
            counters_.next.store(progress_.place.next, std::memory_order_relaxed);
            heartbeats_ = 0;
            break;
        case Step::Kind::restart:
            counters_.restarts.add();
            begin_run(step.first);
            break;
    }
}

Arbiter::Step Arbiter::give_up(const Step& publish) {
    const Header header = publish.datagram.header;
    counters_.dropped.add();
    waiting_.remove_lowest();
    if (header.is_heartbeat()) {
        return {};
    }
    return {.kind = Step::Kind::gap,
            .first = progress_.place.next,
            .last = std::max(header.end(), runs_.high_of(progress_.run)) - 1};
}

void Arbiter::check_invariants() const {
    waiting_.check_invariants();
    runs_.check_invariants();
}

}  // namespace bowline::dataplane::ingest
