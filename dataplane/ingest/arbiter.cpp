#include "dataplane/ingest/arbiter.hpp"

#include <algorithm>
#include <atomic>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::ingest {

namespace {

/// No line lags by this many numbers.
constexpr std::uint64_t kLagMax = 1'000'000;
/// If the only datagrams for this long have known numbers, those are not copies.
constexpr protocol::Duration kUselessMax = protocol::Duration::s(2);

}  // namespace

Arbiter::Arbiter(const Settings& settings, std::span<std::byte> memory, IngestCounters& counters)
    : wait_(settings.wait),
      hole_wait_(settings.retransmission_lines != 0 ? std::max(wait_, settings.retransmission_wait) : wait_),
      regular_(counters.lines.size() - settings.retransmission_lines),
      counters_(counters),
      waiting_(memory.subspan(counters.lines.size() * kDatagramMax)) {
    for (LineCounters& line : counters.lines) {
        lines_.emplace_back(memory.subspan(lines_.size() * kDatagramMax, kDatagramMax), line);
    }
}

void Arbiter::resume(const Datagram& last, std::uint64_t next) {
    run_ = newest_ = 1;
    place_ = {last.header.session, next};
    newest_session_ = last.header.session;
    newest_at_ = last.at;
    resumed_from_ns_ = last.stamp_ns;
    counters_.next.store(next, std::memory_order_relaxed);
}

// — what a datagram says about its line —

[[gnu::flatten]] bool Arbiter::on_datagram(const Datagram& datagram) {
    const Header& header = datagram.header;
    LineTracker& line = lines_[datagram.line];
    if (datagram.line >= regular_) [[unlikely]] {
        if (run_ == 0 || header.is_heartbeat() || header.session != place_.session || waiting_.empty() ||
            is_known(header, run_) || header.number >= high_of(run_)) {
            counters_.duplicates.add();
        } else {
            store(datagram, run_);
        }
        return false;
    }
    if (header.is_unsequenced) [[unlikely]] {
        unsequenced_.admit(datagram) ? store(datagram, run_) : counters_.duplicates.add();
        return false;
    }
    if (header.is_retransmission) [[unlikely]] {
        if (run_ == 0 || line.run() != run_ || header.session != place_.session || header.end() > high_of(run_)) {
            counters_.duplicates.add();
            return false;
        }
    } else {
        if (line.run() != newest_ || newest_ == 0) [[unlikely]] {
            follow_newest(line, datagram);
        }
        const Doubt doubt = doubt_about(line, datagram);
        if ((doubt != Doubt::none || line.doubt() != Doubt::none) && settle_doubt(line, datagram, doubt)) [[unlikely]] {
            return false;
        }
        line.advance(datagram);
    }
    if (is_known(header, line.run())) {
        counters_.duplicates.add();
        if (!header.is_heartbeat()) {
            lead_.on_copy(datagram, counters_);
            line.useless_since = line.useless_since > progress_at_ ? line.useless_since : datagram.at;
        }
        return false;
    }
    if (line.run() == run_ && header.number <= place_.next && !header.is_heartbeat() && waiting_.empty()) [[likely]] {
        return true;
    }
    store(datagram, line.run());
    return false;
}

std::uint64_t Arbiter::high_of(Run run) const {
    std::uint64_t high = run == run_ ? place_.next : 0;
    for (const LineTracker& line : lines_) {
        high = line.run() == run ? std::max(high, line.high()) : high;
    }
    return high;
}

/// Moves a line to the run that another has begun, if the datagram belongs there.
[[gnu::noinline]] void Arbiter::follow_newest(LineTracker& line, const Datagram& datagram) {
    const Header& header = datagram.header;
    if (newest_ == 0) {
        newest_ = 1;
        newest_session_ = header.session;
        newest_at_ = datagram.at;
        line.enter(newest_, datagram);
        return line.advance(datagram);
    }
    if (header.session != newest_session_) {
        // A line that is first heard during a change of sessions must not bring the old one back.
        if (line.run() == 0 && run_ != 0 && header.session == place_.session) {
            line.enter(run_, datagram);
        } else if (line.run() == 0 && run_ > 1 && header.session == left_.session) {
            line.enter(run_ - 1, datagram);
        }
        return;
    }
    if (line.run() == 0 && newest_ == 1 && resumed_from_ns_) {
        if (header.session != 0 || header.number >= place_.next ||
            datagram.stamp_ns - *resumed_from_ns_ < protocol::Duration::s(60).ns()) {
            line.enter(newest_, datagram);
            return line.advance(datagram);
        }
        newest_at_ = datagram.at;
        line.enter(++newest_, datagram);
        return line.advance(datagram);
    }
    if (line.run() != 0 && line.session() == header.session) {
        // Only the numbers tell the two runs apart.
        const std::uint64_t high = high_of(newest_);
        const std::uint64_t distance = std::max(high, header.number) - std::min(high, header.number);
        const bool is_nearer = header.number + distance < line.latest();
        if (header.number > high + kSkipMax ||
            !(is_nearer || header.is_reset || line.starts_over(datagram) || line.doubt() == Doubt::restart ||
              datagram.at - newest_at_ > kCopyWithin)) {
            return;
        }
    }
    const bool holds_earlier = line.doubt() == Doubt::restart && line.held().header.session == header.session &&
                               line.held().header.end() <= header.number;
    holds_earlier ? believe(line, datagram.at) : line.enter(newest_, datagram);
}

LineTracker::Doubt Arbiter::doubt_about(const LineTracker& line, const Datagram& datagram) const {
    const Header& header = datagram.header;
    if (line.run() == 0 || header.session != line.session()) [[unlikely]] {
        return Doubt::restart;
    }
    if (header.number == place_.next && line.run() == run_ && header.number >= line.latest()) [[likely]] {
        return Doubt::none;
    }
    if (line.starts_over(datagram) ||
        (header.is_reset && line.high() != 0 && header.number != line.latest() && header.number != line.high())) {
        return Doubt::restart;
    }
    if (header.number > line.high() + kSkipMax && header.number > high_of(line.run()) + kSkipMax) {
        return Doubt::jump;
    }
    if (takes_gap_back(line, header)) {
        return Doubt::restart;
    }
    const bool is_stuck = line.useless_since > progress_at_ && datagram.at - line.useless_since > kUselessMax &&
                          !header.is_heartbeat() && header.number != line.latest() && is_known(header, line.run());
    return is_stuck || (line.run() == run_ && header.number + kLagMax < place_.next) ? Doubt::restart : Doubt::none;
}

/// Whether the line goes on where the last gap began, right after the one datagram that has made that gap.
bool Arbiter::takes_gap_back(const LineTracker& line, const Header& header) const {
    return line.run() == run_ && line.latest() == gap_end_ && line.high() == place_.next && !header.is_heartbeat() &&
           header.number >= left_.next && header.number + kReorderMax < gap_end_;
}

[[gnu::noinline]] bool Arbiter::settle_doubt(LineTracker& line, const Datagram& datagram, Doubt doubt) {
    if (line.doubt() != Doubt::none) {
        if (line.confirms(datagram, doubt)) {
            believe(line, datagram.at);
            return false;
        }
        const bool is_copy = std::ranges::equal(line.held().bytes, datagram.bytes) || line.is_copy(line.held());
        (is_copy ? counters_.duplicates : counters_.wild).add();
        line.release();
    }
    if (doubt == Doubt::none) {
        return false;
    }
    line.hold(datagram, doubt);
    is_holding_ = true;
    lone_due_ = doubt == Doubt::restart ? earlier(lone_due_, datagram.at + wait_) : lone_due_;
    return true;
}

/// `at`: when the held datagram begins to wait for the other lines.
void Arbiter::believe(LineTracker& line, protocol::Time at) {
    Datagram held = line.held();
    held.at = at;
    if (line.doubt() == Doubt::restart) {
        if (line.run() == newest_ || held.header.session != newest_session_) {
            ++newest_;
            newest_session_ = held.header.session;
            newest_at_ = at;
        }
        line.enter(newest_, held);
    }
    line.release();
    line.advance(held);
    store(held, line.run());
}

/// The second datagram of a day may be long in coming. So one that is plainly the first is believed by itself, if the
/// old run has not gone on meanwhile.
[[gnu::noinline]] void Arbiter::believe_lone(protocol::Time now) {
    lone_due_ = protocol::Time::never();
    for (LineTracker& line : lines_) {
        const Datagram& held = line.held();
        if (line.doubt() != Doubt::restart || (held.header.number != 1 && !held.header.is_reset) ||
            line.is_copy(held) || (progress_at_ > held.at && line.run() == newest_)) {
            continue;
        }
        if (held.at + wait_ <= now) {
            believe(line, held.at);
        } else {
            lone_due_ = earlier(lone_due_, held.at + wait_);
        }
    }
}

// — the sequence —

bool Arbiter::is_known(const Header& header, Run run) const {
    if (run != run_) {
        return run < run_;
    }
    return header.is_heartbeat() || protocol::mutated(protocol::Mutant::ingest_drops_overlap)
               ? header.number < place_.next
               : header.end() <= place_.next;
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
        lines_[datagram.line].count_heartbeat(header.number);
        ++heartbeats_;
        return;
    }
    if (header.number != place_.next) [[unlikely]] {
        counters_.overlaps.add();
    }
    move_past(datagram);
}

/// A single line may reorder, and nothing shows that, so it never passes a hole.
bool Arbiter::have_all_passed(const ReorderBuffer::Entry& lowest) const {
    const bool is_hole = lowest.run == run_;
    const auto has_passed = [&](const LineTracker& line) {
        return line.run() > run_ || (is_hole && line.run() == run_ && line.latest() > place_.next);
    };
    if (protocol::mutated(protocol::Mutant::ingest_one_line_passes)) {
        return std::ranges::any_of(lines_, has_passed);
    }
    return (!is_hole || regular_ > 1) && std::ranges::all_of(std::span(lines_).first(regular_), has_passed);
}

std::uint64_t Arbiter::first_of_run(const Header& lowest) const {
    if (lowest.is_reset) {
        return lowest.number;
    }
    if (lowest.session == left_.session && lowest.number >= left_.next && lowest.number - left_.next <= kSkipMax &&
        (lowest.number >= kLowNumbers || lowest.session != place_.session) && left_.next != 0) {
        return left_.next;
    }
    return lowest.number <= kSkipMax || resumed_from_ns_ ? std::min<std::uint64_t>(lowest.number, 1) : lowest.number;
}

void Arbiter::begin_run(std::uint64_t first) {
    const ReorderBuffer::Entry& lowest = waiting_.lowest();
    left_ = place_;
    place_ = {lowest.header.session, first};
    counters_.next.store(first, std::memory_order_relaxed);
    run_ = lowest.run;
    gap_end_ = 0;
    resumed_from_ns_.reset();
    heartbeats_ = 0;
}

Arbiter::Step Arbiter::poll(protocol::Time now) {
    if (!lone_due_.is_never() && lone_due_ <= now) {
        believe_lone(now);
    }
    polled_at_ = std::max(polled_at_, now);
    is_holding_ = false;
    for (LineTracker& line : lines_) {
        if (now.is_never() && line.doubt() == Doubt::jump) {
            believe(line, line.held().at);
        } else if (now.is_never() && line.doubt() == Doubt::restart) {
            counters_.wild.add();
            line.release();
        }
        is_holding_ = is_holding_ || line.doubt() != Doubt::none;
    }
    while (!waiting_.empty()) {
        const ReorderBuffer::Entry& lowest = waiting_.lowest();
        const Header& header = lowest.header;
        if (header.is_unsequenced) {
            return {.kind = Step::Kind::publish, .datagram = lowest.datagram()};
        }
        const bool is_next = lowest.run == run_ && header.number <= place_.next;
        // Heartbeats have no number of their own, so a line's third at one place is the other lines' third.
        const bool is_repeated =
            is_next && header.is_heartbeat() && lines_[lowest.line].heartbeats_at(header.number) < heartbeats_;
        if (is_repeated || is_known(header, lowest.run)) {
            if (is_repeated) {
                lines_[lowest.line].count_heartbeat(header.number);
            }
            counters_.duplicates.add();
            waiting_.remove_lowest();
            continue;
        }
        if (is_next) {
            return {.kind = Step::Kind::publish, .datagram = lowest.datagram()};
        }
        if (!have_all_passed(lowest) && !(run_ == 0 && header.number <= 1)) {
            const ReorderBuffer::Entry& oldest = waiting_.oldest();
            if (oldest.at + wait_ > now && !waiting_.is_nearly_full()) {
                break;
            }
            if (LineTracker& line = lines_[oldest.line];
                line.run() == oldest.run && line.has_withdrawn(oldest.header.number)) {
                counters_.wild.add();
                waiting_.remove_oldest();
                continue;
            }
        }
        if (lowest.run == run_) {
            if (regular_ != lines_.size() && waiting_.oldest().at + hole_wait_ > now && !waiting_.is_nearly_full()) {
                break;
            }
            return {.kind = Step::Kind::gap, .first = place_.next, .last = header.number - 1};
        }
        if (run_ != 0) {
            return {.kind = Step::Kind::restart,
                    .first = first_of_run(header),
                    .last = std::max<std::uint64_t>(place_.next, 1) - 1};
        }
        begin_run(header.number);  // what came before this node listened is no gap
    }
    return {};
}

std::optional<Arbiter::Hole> Arbiter::hole(protocol::Time now) const {
    if (waiting_.empty() || regular_ == lines_.size()) {
        return std::nullopt;
    }
    const ReorderBuffer::Entry& lowest = waiting_.lowest();
    if (lowest.run != run_ || lowest.header.number <= place_.next ||
        (waiting_.oldest().at + wait_ > now && !have_all_passed(lowest))) {
        return std::nullopt;
    }
    return Hole{place_.next, lowest.header.number - 1, lowest.datagram().bytes};
}

protocol::Time Arbiter::deadline() const {
    return waiting_.empty() ? lone_due_
                            : earlier(lone_due_, waiting_.oldest().at + (hole(polled_at_) ? hole_wait_ : wait_));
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
            left_ = place_;
            place_.next = gap_end_ = step.last + 1;
            counters_.next.store(place_.next, std::memory_order_relaxed);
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
    return {.kind = Step::Kind::gap, .first = place_.next, .last = std::max(header.end(), high_of(run_)) - 1};
}

void Arbiter::check_invariants() const {
    waiting_.check_invariants();
    BOWLINE_CHECK(run_ <= newest_);
    BOWLINE_CHECK(std::ranges::all_of(lines_, [this](const LineTracker& line) { return line.run() <= newest_; }));
}

}  // namespace bowline::dataplane::ingest
