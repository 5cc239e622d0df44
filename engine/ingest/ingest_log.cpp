#include "engine/ingest/ingest_log.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <fmt/format.h>

#include "engine/observe/ingest_health.hpp"
#include "os/memory_limit.hpp"

namespace bowline::engine {

namespace {

constexpr protocol::Duration kDeadAfter = protocol::Duration::s(5);

std::int64_t least_silence_ns(const topics::IngestFigures& figures) {
    std::int64_t least_ns = INT64_MAX;
    for (const topics::IngestFigures::Line& line : figures.lines) {
        least_ns = line.is_for_retransmissions ? least_ns : std::min(least_ns, line.silent_ns);
    }
    return least_ns;
}

}  // namespace

IngestLog::IngestLog(const topics::Ingests& ingests, const Clock& clock, const dataplane::Transport& transport,
                     DeviceDrops& drops, control::LogSink log, SimulatedMachine* machine)
    : ingests_(ingests),
      clock_(clock),
      transport_(transport),
      drops_(drops),
      log_(std::move(log)),
      told_(ingests.all().size()),
      task_({.machine = machine}, {}) {
    task_.start([this] {
        task_.alarm().arm();
        look();
        return Task::Pause{protocol::Duration::ms(250)};
    });
}

IngestLog::~IngestLog() {
    task_.end();
    is_ending_ = true;
    os::try_allocating([this] { look(); });
}

void IngestLog::look() {
    if (!ingests_.live().empty()) {
        drops_.look_at(transport_);
    }
    const std::vector<topics::IngestFigures> all = ingests_.figures(clock_.now());
    for (std::size_t i = 0; i < all.size(); ++i) {
        tell_reports(*ingests_.all()[i], all[i], told_[i]);
        tell_lines(all[i], told_[i]);
        tell_deafness(all[i], told_[i]);
        tell_sources(all[i], told_[i]);
        tell_drops(all[i], told_[i]);
        tell_wrong_format(all[i], told_[i]);
        ingests_.all()[i]->counters().dropped_by_node = all[i].dropped + all[i].device_dropped;
    }
}

void IngestLog::tell_reports(topics::Ingest& ingest, const topics::IngestFigures& figures, Told& told) {
    auto& reports = ingest.reports();
    for (std::size_t left = reports.capacity(); left != 0 && reports.front() != nullptr; --left, reports.pop()) {
        const auto [is_gap, first, last] = *reports.front();
        told.gaps += is_gap ? 1 : 0;
        log_(control::LogLevel::warning,
             is_gap ? fmt::format("ingest '{}': gap: no line has brought the exchange's numbers {} to {}",
                                  figures.topic, first, last)
                    : fmt::format("ingest '{}': the exchange's numbers begin anew with {}, after {}", figures.topic,
                                  first, last));
    }
    if (figures.gaps > told.gaps) {
        log_(control::LogLevel::warning, fmt::format("ingest '{}': {} more gaps are not logged; the events have them",
                                                     figures.topic, figures.gaps - told.gaps));
        told.gaps = figures.gaps;
    }
}

/// A format that reads its number from the wrong bytes often finds the same one in every datagram.
void IngestLog::tell_wrong_format(const topics::IngestFigures& figures, Told& told) {
    constexpr std::uint64_t kCopiesMax = 100;
    std::uint64_t published = 0;
    for (const topics::IngestFigures::Line& line : figures.lines) {
        published += line.wins;
    }
    if (figures.duplicates > kCopiesMax * (published + 1) && !std::exchange(told.doubts_format, true)) {
        log_(control::LogLevel::warning,
             fmt::format("ingest '{}' has published {} datagrams, and ignored {} whose numbers were known: check that "
                         "the feed has the format {}",
                         figures.topic, published, figures.duplicates, figures.format));
    }
}

void IngestLog::tell_lines(const topics::IngestFigures& figures, Told& told) {
    const std::int64_t least_ns = least_silence_ns(figures);
    told.is_silent.resize(figures.lines.size());
    for (std::size_t i = 0; i < figures.lines.size(); ++i) {
        const topics::IngestFigures::Line& line = figures.lines[i];
        // Without numbers the lines are no copies of each other, and a feed may be silent all night.
        const bool is_silent = figures.format != "none" && !line.is_for_retransmissions &&
                               least_ns < kDeadAfter.ns() / 5 && line.silent_ns > kDeadAfter.ns();
        if (told.is_silent[i] ? line.silent_ns < kDeadAfter.ns() : is_silent) {
            told.is_silent[i] = is_silent;
            log_(is_silent ? control::LogLevel::warning : control::LogLevel::info,
                 fmt::format("ingest '{}': the {} {} {}", figures.topic, line.is_source ? "source" : "line",
                             line.address, is_silent ? "is silent, while another is not" : "is heard again"));
        }
    }
}

void IngestLog::tell_deafness(const topics::IngestFigures& figures, Told& told) {
    const bool is_deaf = figures.capture.empty() && least_silence_ns(figures) > kDeadAfter.ns() &&
                         std::ranges::all_of(figures.lines, [](const topics::IngestFigures::Line& line) {
                             return line.packets == 0 || line.is_for_retransmissions;
                         });
    if (std::exchange(told.is_deaf, is_deaf) == is_deaf) {
        return;
    }
    if (is_deaf) {
        log_(control::LogLevel::warning,
             fmt::format("ingest '{}' has heard none of its lines yet: if the exchange is sending, {}, and run "
                         "'bowline doctor'",
                         figures.topic, advice_for_deaf(figures)));
    } else {
        log_(control::LogLevel::info, fmt::format("ingest '{}' hears a line now", figures.topic));
    }
}

void IngestLog::tell_sources(const topics::IngestFigures& figures, Told& told) {
    const SourceCounts counts = count_sources(figures);
    const std::size_t working = std::min<std::size_t>(counts.working, 2);
    const std::size_t before = std::min(told.sources, counts.all);
    if (working == before || is_ending_ || clock_.now() - began_at_ <= kDeadAfter) {
        return;
    }
    told.sources = working;
    if (working > before) {
        log_(control::LogLevel::info, fmt::format("ingest '{}' has {} again", figures.topic,
                                                  working == 1 ? "a working source" : "several working sources"));
    } else {
        log_(control::LogLevel::warning,
             fmt::format("ingest '{}' has {} working source: 'bowline ctl ingests' shows which is down or silent, so "
                         "check that its node runs, is a peer of this one and hears its lines",
                         figures.topic, working == 1 ? "only one" : "no"));
    }
}

bool IngestLog::is_news(std::uint64_t count, Growth& told) const {
    const protocol::Time now = clock_.now();
    if (count <= told.count || (now < told.again_at && !is_ending_)) {
        return false;
    }
    told = {count, now + protocol::Duration::s(10)};
    return true;
}

void IngestLog::tell_drops(const topics::IngestFigures& figures, Told& told) {
    constexpr const char* kAdvice = "poll more often, or raise 'rx_descriptors'";
    std::uint64_t malformed = 0;
    std::uint64_t by_sockets = 0;
    for (const topics::IngestFigures::Line& line : figures.lines) {
        malformed += line.malformed;
        by_sockets += line.device_dropped;
    }
    if (is_news(malformed + figures.wild, told.bad)) {
        log_(control::LogLevel::warning,
             fmt::format("ingest '{}' has ignored {} malformed datagrams (damaged, too long for 'history' or not of "
                         "the format {}), and {} with a wild number",
                         figures.topic, malformed, figures.format, figures.wild));
    }
    if (is_news(figures.dropped, told.dropped)) {
        log_(control::LogLevel::warning, fmt::format("ingest '{}' has dropped {} datagrams for lack of room: {} in "
                                                     "dedicated mode; if its topic was held up, raise its 'buffer'",
                                                     figures.topic, figures.dropped, kAdvice));
    }
    if (is_news(by_sockets, told.socket_dropped)) {
        log_(control::LogLevel::warning, fmt::format("ingest '{}': the sockets of its lines have dropped {} datagrams "
                                                     "that had reached this machine: {} and net.core.rmem_max",
                                                     figures.topic, by_sockets, kAdvice));
    }
    if (is_news(figures.device_dropped - by_sockets, device_dropped_)) {
        log_(control::LogLevel::warning,
             fmt::format(
                 "the device has dropped {} packets that had reached this machine, so the ingests may have gaps: {}",
                 device_dropped_.count, kAdvice));
    }
}

}  // namespace bowline::engine
