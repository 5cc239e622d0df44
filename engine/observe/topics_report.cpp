#include "engine/observe/topics_report.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "dataplane/multicast/counters.hpp"
#include "engine/config/multicast.hpp"
#include "engine/topics/topics.hpp"
#include "engine/topics/topics_slot.hpp"
#include "os/wall_clock.hpp"
#include "topics/calls/ingest_calls.hpp"
#include "topics/common/journal_link.hpp"
#include "topics/poll/manager.hpp"

namespace bowline::engine {

namespace {

TopicsReport::Journal journal_report(const TopicsReport::Published& topic) {
    using State = topics::JournalLink::State;
    const topics::JournalLink& link = *topic.journal;
    const State state = link.state;
    const std::uint64_t synced = link.synced;  // before `written`, which it must not pass
    const std::int64_t own_since = link.write_figures.unsynced_since_ns;
    const std::int64_t since = own_since != 0 ? own_since : link.bells.looked_at_ns.load();
    const std::int64_t now = os::steady_time_ns();
    const auto duration = [](std::int64_t ns) { return static_cast<std::uint64_t>(std::max<std::int64_t>(ns, 0)); };
    return {.name = topic.name,
            .state = state == State::writing ? "writing"
                     : state == State::full  ? "full"
                                             : "failed",
            .error = link.error(),
            .bytes = link.write_figures.file_bytes,
            .segments = link.write_figures.segments,
            .oldest = link.oldest,
            .written = link.user.is_replica ? std::max(synced, std::min(link.written.load(), link.taken.load()))
                                            : link.written.load(),
            .synced = synced,
            .unsynced = topic.sent - std::min(synced, topic.sent),
            .sync_lag_ns = since != 0 && synced < topic.sent ? duration(now - since) : 0,
            .last_sync_ns = duration(link.write_figures.last_sync_ns),
            .syncing_ns = duration(link.write_figures.sync_ns),
            .writes = link.write_figures.writes,
            .written_bytes = link.write_figures.written_bytes,
            .syncs = link.write_figures.syncs,
            .skipped = link.write_figures.skipped,
            .replayed_bytes = link.replay_figures.bytes,
            .read_errors = link.replay_figures.unreadable};
}

TopicsReport::Multicast multicast_report(const Config& config, const dataplane::multicast::NodeCounters& figures) {
    TopicsReport::Multicast report{.used = uses_multicast(config),
                                   .lines = {},
                                   .repairs_sent = figures.tx_repairs,
                                   .repairs_received = figures.rx_repairs,
                                   .repairs_put_off = figures.repairs_put_off};
    for (std::size_t i = 0; i < (config.multicast_b.empty() ? 1U : 2U); ++i) {
        report.lines.push_back({.name = i == 0 ? "A" : "B",
                                .groups = i == 0 ? config.multicast : config.multicast_b,
                                .packets = figures.lines.at(i).packets,
                                .first = figures.lines.at(i).first,
                                .lost = figures.lines.at(i).lost,
                                .ahead = figures.ahead() == i && figures.lines.at(i).first != 0});
    }
    return report;
}

}  // namespace

std::vector<topics::IngestFigures> report_ingests(const TopicsSlot& slot) {
    return slot.get() != nullptr ? topics::IngestCalls(slot.get()->manager).figures()
                                 : std::vector<topics::IngestFigures>();
}

TopicsReport report_topics(const TopicsSlot& slot, const Config& config) {
    TopicsReport report;
    report.node = config.name;
    if (slot.get() != nullptr) {
        static_cast<topics::Figures&>(report) = topics::figures_of(slot.get()->manager);
        report.replication = slot.get()->replica_calls().figures();
    }
    for (TopicsReport::Published& topic : report.published) {
        if (topic.journal != nullptr) {
            report.journals.push_back(journal_report(topic));
            topic.journal = nullptr;
            topic.keep_journal = nullptr;
        }
    }
    if (!config.multicast.empty()) {
        report.multicast = multicast_report(config, slot.counters().multicast);
    }
    report.ingests = report_ingests(slot);
    return report;
}

}  // namespace bowline::engine
