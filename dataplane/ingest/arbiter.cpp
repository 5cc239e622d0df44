#include "dataplane/ingest/arbiter.hpp"

#include <algorithm>
#include <atomic>

#include "dataplane/ingest/format_traits.hpp"
#include "dataplane/ingest/framing.hpp"
#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::ingest {

Arbiter::Arbiter(const Settings& settings, std::span<std::byte> memory, IngestCounters& counters)
    : send_time_end_(send_time_end(settings.format)),
      counters_(counters),
      waiting_(memory.subspan(bytes_for(counters.lines.size(), 0))),
      runs_({settings.format, settings.wait, counters.lines.size() - settings.retransmission_lines,
             settings.source_lines},
            memory.subspan(kDatagramMax), progress_, waiting_, counters),
      wait_(settings.wait),
      retransmission_wait_(std::max(settings.wait, settings.retransmission_wait)),
      unsequenced_(settings.source_lines),
      heartbeats_(settings.format, counters.lines.size(), settings.source_lines),
      sources_(settings.source_lines, retransmission_wait_),
      backlog_(settings.source_lines),
      ends_(settings.source_lines),
      floor_(counters.lines.size() - settings.retransmission_lines),
      trimmed_(memory.first(kDatagramMax)) {
    BOWLINE_CHECK(settings.source_lines + settings.retransmission_lines <= counters.lines.size());
}

void Arbiter::resume(const Datagram& last, std::uint64_t next, bool lacks_later) {
    BOWLINE_CHECK(runs_.newest() == 0);
    runs_.resume(last);
    progress_.run = runs_.newest();
    progress_.place = {last.header.session, protocol::mutated("ingest_resume_repeats") ? last.header.number : next};
    counters_.next.store(next, std::memory_order_relaxed);
    progress_.stamp_ns = last.stamp_ns;
    backlog_.resume({runs_.facts().mark_of(last), last.stamp_ns}, progress_.place);
    if (last.header.is_heartbeat()) {
        heartbeats_.resume(last, progress_.run);
    }
    if (lacks_later && !protocol::mutated("ingest_damage_repeats")) {
        floor_.begin_search();
    }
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
    continue_line(line, datagram);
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
    if (header.is_heartbeat() && heartbeats_.is_doubled(datagram) && !protocol::mutated("ingest_heartbeat_twice")) {
        counters_.duplicates.add();
        return false;
    }
    if (floor_.is_sought()) {
        floor_.on_datagram(datagram);
    }
    const Run run = runs_.find(datagram);
    if (run == 0) {
        return false;
    }
    if (floor_.is_sought()) {
        store(datagram, run);  // even a known one, so that take_if_next() takes none
        return false;
    }
    if (progress_.has_passed(header, run)) {
        counters_.duplicates.add();
        if (!header.is_heartbeat()) {
            lead_.on_copy(datagram, counters_);
        }
        return false;
    }
    if (run == progress_.run && header.number == progress_.place.next && !header.is_heartbeat() && waiting_.empty()) {
        return true;
    }
    store(datagram, run);
    return false;
}

bool Arbiter::may_fill_hole(const Datagram& retransmission) const {
    const Header& header = retransmission.header;
    if (progress_.run == 0 || header.is_heartbeat() || header.session != progress_.place.session ||
        progress_.has_passed(header, progress_.run) ||
        std::max(header.number, progress_.place.next) >= runs_.facts().high_of(progress_.run)) {
        return false;
    }
    // Once the numbers have begun anew in the same session, only a regular line knows which run it repeats.
    return runs_.line(retransmission.line).run() == progress_.run ||
           runs_.facts().history.after(progress_.run, progress_.place.session) == nullptr;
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
        heartbeats_.on_published(datagram, progress_.run);
        progress_.heartbeat_at = std::max(progress_.heartbeat_at, datagram.at);
        progress_.stamp_ns = datagram.stamp_ns;
        return;
    }
    move_past(datagram);
}

bool Arbiter::passes_over(const Datagram& datagram, std::int64_t wall_ns) {
    const bool is_old = backlog_.is_old({runs_.facts(), datagram}, wall_ns);
    if (is_old) {
        counters_.duplicates.add();
    }
    return is_old;
}

void Arbiter::on_source_heard(std::uint16_t line, protocol::Time at) {
    note_sources_behind(at);
    sources_.on_heard(line, at);
    ends_.on_heard(line, runs_.line(line), progress_.run);
}

void Arbiter::note_sources_behind(protocol::Time at) {
    for (std::size_t source = 0; source != sources_.size(); ++source) {
        if (const LineTracker& line = runs_.line(source);
            line.run() < progress_.run || (line.run() == progress_.run && line.high() < progress_.place.next)) {
            sources_.on_behind(source, at);
        }
    }
}

bool Arbiter::has_passed(const LineTracker& line, const ReorderBuffer::Entry& lowest) const {
    return line.run() > progress_.run ||
           (lowest.run == progress_.run && line.run() == progress_.run && line.latest() > progress_.place.next);
}

/// A single line may reorder, and nothing shows that, so it never passes a hole.
bool Arbiter::have_all_passed(const ReorderBuffer::Entry& lowest) const {
    const auto is_past = [&](const LineTracker& line) { return has_passed(line, lowest); };
    if (protocol::mutated("ingest_one_line_passes")) {
        return std::ranges::any_of(runs_.regular_lines(), is_past);
    }
    return (lowest.run != progress_.run || runs_.regular_lines().size() > 1) &&
           std::ranges::all_of(runs_.regular_lines(), is_past);
}

protocol::Time Arbiter::sources_deadline(const ReorderBuffer::Entry& lowest) const {
    protocol::Time deadline = protocol::Time::at_ns(-1);
    for (std::size_t source = 0; source != sources_.size() && progress_.run != 0; ++source) {
        if (!has_passed(runs_.line(source), lowest) && !protocol::mutated("ingest_source_not_awaited")) {
            deadline = std::max(deadline, sources_.until(source, waiting_.oldest().at));
        }
    }
    return deadline;
}

void Arbiter::begin_run(std::uint64_t first) {
    const ReorderBuffer::Entry& lowest = waiting_.lowest();
    progress_.left = progress_.place;
    progress_.place = {lowest.header.session, first};
    counters_.next.store(first, std::memory_order_relaxed);
    progress_.run = lowest.run;
    progress_.gap_end = 0;
}

bool Arbiter::find_floor(protocol::Time now) {
    if (!ResumeFloor::are_heard(runs_.regular_lines()) && !is_over(std::max(wait_, ResumeFloor::kWait), now)) {
        return false;
    }
    floor_.end_search(runs_.regular_lines());
    return true;
}

bool Arbiter::drop_if_known(const ReorderBuffer::Entry& lowest) {
    const Header& header = lowest.header;
    const bool is_due_heartbeat =
        lowest.run == progress_.run && header.number == progress_.place.next && header.is_heartbeat();
    if (!floor_.is_above(lowest.run, header) &&
        (is_due_heartbeat ? !heartbeats_.take_if_copy(lowest.datagram(), lowest.run)
                          : !progress_.has_passed(header, lowest.run))) {
        return false;
    }
    counters_.duplicates.add();
    waiting_.remove_lowest();
    return true;
}

Arbiter::Step Arbiter::publish_step(const ReorderBuffer::Entry& lowest) const {
    const Datagram whole = lowest.datagram();
    const std::uint64_t first = whole.header.is_unsequenced ? whole.header.number : progress_.place.next;
    const std::optional<Datagram> rest = whole.header.number != first && !protocol::mutated("ingest_overlap_whole")
                                             ? trimmed(runs_.facts().format, whole, first, trimmed_)
                                             : std::nullopt;
    return {.kind = Step::Kind::publish, .datagram = rest.value_or(whole), .first = first};
}

bool Arbiter::is_end_unseen(Run next) const {
    const RunFacts& facts = runs_.facts();
    if (marks_its_ends(facts.format)) {
        return !heartbeats_.has_ended(progress_.run, progress_.place.next);
    }
    const RunHistory::Record* const record = facts.history.find(next);
    const bool was_down = record != nullptr && record->began_unseen;
    bool is_unseen = was_down;
    for (std::size_t line = 0; line != runs_.regular_lines().size(); ++line) {
        if (runs_.line(line).run() > progress_.run) {
            if (line < sources_.size()
                    ? !ends_.lacks_end(line, progress_.run) || protocol::mutated("ingest_source_break_untold")
                    : !was_down) {
                return false;
            }
            is_unseen = true;
        }
    }
    return is_unseen;
}

Arbiter::Step Arbiter::restart_step(const ReorderBuffer::Entry& lowest) const {
    return {.kind = Step::Kind::restart,
            .first = runs_.first_number(lowest.run, lowest.header),
            .last = std::max<std::uint64_t>(progress_.place.next, 1) - 1,
            .is_end_unseen = is_end_unseen(lowest.run)};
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
        if (floor_.is_sought() && !header.is_unsequenced && !find_floor(now)) {
            break;
        }
        if (!header.is_unsequenced && drop_if_known(lowest)) {
            continue;
        }
        if (header.is_unsequenced || (lowest.run == progress_.run && header.number <= progress_.place.next)) {
            return publish_step(lowest);
        }
        if (!have_all_passed(lowest) && !(progress_.run == 0 && header.number <= 1)) {
            if (!is_over(wait_, now) || (sources_deadline(lowest) > now && !waiting_.is_nearly_full())) {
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
            return restart_step(lowest);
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
    if (waiting_.empty()) {
        return runs_.deadline();
    }
    if (floor_.is_sought()) {
        return earlier(runs_.deadline(), waiting_.oldest().at + std::max(wait_, ResumeFloor::kWait));
    }
    const bool is_requested = hole(polled_at_).has_value();
    const bool will_be_requested =
        !is_requested && has_retransmission_lines() && waiting_.lowest().run == progress_.run;
    const protocol::Time due = waiting_.oldest().at + (is_requested ? retransmission_wait_ : wait_);
    return earlier(runs_.deadline(), will_be_requested ? due : std::max(due, sources_deadline(waiting_.lowest())));
}

void Arbiter::take(const Step& step) {
    switch (step.kind) {
        case Step::Kind::none:
            break;
        case Step::Kind::publish:
            if (waiting_.lowest().header.number != step.first) {
                counters_.overlaps.add();
            }
            on_published(step.datagram);
            waiting_.remove_lowest();
            break;
        case Step::Kind::gap:
            counters_.gaps.add();
            counters_.missed.add(step.last - step.first + 1);
            progress_.left = progress_.place;
            progress_.place.next = progress_.gap_end = step.last + 1;
            counters_.next.store(progress_.place.next, std::memory_order_relaxed);
            if (!waiting_.empty()) {
                note_sources_behind(waiting_.oldest().at);
            }
            break;
        case Step::Kind::restart:
            counters_.restarts.add();
            backlog_.on_restart(waiting_.lowest().stamp_ns);
            begin_run(step.first);
            note_sources_behind(waiting_.oldest().at);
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
            .last = std::max(header.end(), runs_.facts().high_of(progress_.run)) - 1};
}

void Arbiter::check_invariants() const {
    waiting_.check_invariants();
    runs_.check_invariants();
}

}  // namespace bowline::dataplane::ingest
