#include "engine/observe/topics_report.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

#include "dataplane/multicast/counters.hpp"
#include "engine/config/multicast.hpp"
#include "engine/members/roster.hpp"
#include "engine/topics/topics.hpp"
#include "engine/topics/topics_slot.hpp"
#include "topics/common/journal_link.hpp"
#include "topics/poll/manager.hpp"

namespace bowline::engine {

namespace {

using ManagerFigures = topics::TopicManager::Figures;

const char* feed_state(const ManagerFigures::Read& feed) {
    using State = topics::Feed::State;
    return feed.state == State::closed                ? "closed"
           : feed.state == State::away || !feed.is_up ? "down"
           : feed.state == State::open                ? "open"
                                                      : "opening";
}

TopicsReport::Journal journal_report(const ManagerFigures::Published& topic) {
    using State = topics::JournalLink::State;
    const topics::JournalLink& link = *topic.journal;
    const State state = link.state;
    const std::uint64_t synced = link.synced;  // before `written`, which it must not pass
    const std::int64_t since = link.unsynced_since_ns;
    const std::int64_t now = std::chrono::steady_clock::now().time_since_epoch().count();
    const auto duration = [](std::int64_t ns) { return static_cast<std::uint64_t>(std::max<std::int64_t>(ns, 0)); };
    return {.name = topic.name,
            .state = state == State::writing ? "writing"
                     : state == State::full  ? "full"
                                             : "failed",
            .error = link.error(),
            .bytes = link.file_bytes,
            .segments = link.segments,
            .oldest = link.oldest,
            .written = link.written,
            .synced = synced,
            .unsynced = topic.sent - std::min(synced, topic.sent),
            .sync_lag_ns = since != 0 && synced < topic.sent ? duration(now - since) : 0,
            .last_sync_ns = duration(link.last_sync_ns),
            .syncing_ns = duration(link.sync_ns),
            .writes = link.writes,
            .written_bytes = link.written_bytes,
            .syncs = link.syncs,
            .skipped = link.skipped,
            .replayed_bytes = link.replayed_bytes,
            .read_errors = link.unreadable};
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

TopicsReport report_topics(const TopicsSlot& slot, const Roster& roster, const Config& config) {
    const auto name_of = [&](dataplane::PeerIndex peer) {
        return peer < roster.capacity() ? roster.name(peer) : config.name;
    };
    ManagerFigures figures = slot.get() != nullptr ? slot.get()->manager().figures() : ManagerFigures();
    TopicsReport report;
    report.node = config.name;
    for (ManagerFigures::Published& topic : figures.published) {
        std::vector<TopicsReport::Subscriber> subscribers;
        for (const ManagerFigures::Subscriber& subscriber : topic.subscribers) {
            subscribers.push_back({.peer = name_of(subscriber.peer),
                                   .handled = subscriber.handled,
                                   .lag = topic.sent - subscriber.handled,
                                   .up = subscriber.is_up,
                                   .holds = subscriber.holds,
                                   .blocks = subscriber.blocks,
                                   .shares_log = subscriber.shares_log,
                                   .replays = subscriber.replays,
                                   .way = dataplane::multicast::name_of(subscriber.way),
                                   .repairs = subscriber.repairs});
        }
        if (topic.journal != nullptr) {
            report.journals.push_back(journal_report(topic));
        }
        report.published.push_back({.name = std::move(topic.name),
                                    .epoch = topic.epoch,
                                    .oldest = topic.oldest,
                                    .sent = topic.sent,
                                    .history_bytes = topic.history_bytes,
                                    .keys = topic.keys,
                                    .back_pressured = topic.back_pressured,
                                    .subscribers = std::move(subscribers),
                                    .group = std::move(topic.group)});
    }
    if (slot.get() != nullptr) {
        report.replication = slot.get()->replication_figures();
    }
    report.patterns = std::move(figures.patterns);
    for (const ManagerFigures::Read& feed : figures.read) {
        report.feeds.push_back({.name = feed.name,
                                .publisher = name_of(feed.publisher),
                                .state = feed_state(feed),
                                .epoch = feed.epoch,
                                .handled = feed.handled,
                                .missed = feed.missed,
                                .shares_log = feed.shares_log,
                                .way = dataplane::multicast::name_of(feed.way),
                                .group = feed.group,
                                .filtered = feed.filtered,
                                .conflated = feed.conflated,
                                .has_leader = feed.has_leader});
    }
    if (!config.multicast.empty()) {
        report.multicast = multicast_report(config, slot.counters().multicast);
    }
    return report;
}

}  // namespace bowline::engine
