#include "engine/operate/topic_metrics.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <string_view>

#include "dataplane/histogram.hpp"
#include "engine/operate/ingest_metrics.hpp"
#include "engine/operate/known_metric.hpp"
#include "protocol/topics/names.hpp"
#include "topics/replicas/record.hpp"

namespace bowline::engine {

namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

/// A node's figures over all its topics.
struct OverallNode {
    std::uint64_t topics = 0;
    std::uint64_t published = 0;
    std::uint64_t back_pressured = 0;
    std::uint64_t feeds = 0;
    std::uint64_t open_feeds = 0;
    std::uint64_t missed = 0;
    std::uint64_t omitted_series = 0;
};

/// One subscriber's figures over all the topics that it reads from this node.
struct OverallSubscriber {
    std::uint64_t topics = 0;
    std::uint64_t blocked_topics = 0;
    std::uint64_t handled = 0;
    std::uint64_t max_lag = 0;
};

struct OverallJournal {
    std::uint64_t full_topics = 0;
    std::uint64_t failed_topics = 0;
    std::uint64_t bytes = 0;
    std::uint64_t written_bytes = 0;
    std::uint64_t max_sync_lag_ns = 0;
    std::uint64_t skipped = 0;
    std::uint64_t read_errors = 0;
};

using TopicMetric = KnownMetric<TopicsReport::Published>;
using SubscriberMetric = KnownMetric<TopicsReport::Subscriber>;
using FeedMetric = KnownMetric<TopicsReport::Feed>;
using JournalMetric = KnownMetric<TopicsReport::Journal>;
using OverallNodeMetric = KnownMetric<OverallNode>;
using OverallSubscriberMetric = KnownMetric<OverallSubscriber>;
using OverallJournalMetric = KnownMetric<OverallJournal>;

constexpr std::array kTopicMetrics = {
    TopicMetric{"bowline_topic_messages_published_total", "Messages that have been published.", MetricType::Counter,
                [](const TopicsReport::Published& t) { return number(t.sent); }},
    TopicMetric{"bowline_topic_back_pressured_total", "Sends back-pressured by a subscriber or the journal.",
                MetricType::Counter, [](const TopicsReport::Published& t) { return number(t.back_pressured); }},
    TopicMetric{"bowline_topic_kept_messages", "Messages still in the topic log.", MetricType::Gauge,
                [](const TopicsReport::Published& t) { return number(t.sent + 1 - t.oldest); }},
    TopicMetric{"bowline_topic_history_bytes", "The size of the topic log.", MetricType::Gauge,
                [](const TopicsReport::Published& t) { return number(t.history_bytes); }},
    TopicMetric{"bowline_topic_keys", "Message keys whose newest message is kept.", MetricType::Gauge,
                [](const TopicsReport::Published& t) { return number(t.keys); }},
    TopicMetric{"bowline_topic_subscribers", "Nodes that read the topic.", MetricType::Gauge,
                [](const TopicsReport::Published& t) { return number(t.subscribers.size()); }},
};

constexpr std::array kSubscriberMetrics = {
    SubscriberMetric{"bowline_subscriber_lag_messages", "Messages that the subscriber has yet to handle.",
                     MetricType::Gauge, [](const TopicsReport::Subscriber& s) { return number(s.lag); }},
    SubscriberMetric{"bowline_subscriber_up", "Whether the subscriber answers.", MetricType::Gauge,
                     [](const TopicsReport::Subscriber& s) { return s.up ? 1.0 : 0.0; }},
    SubscriberMetric{"bowline_subscriber_holds", "Whether the subscriber may apply back-pressure.", MetricType::Gauge,
                     [](const TopicsReport::Subscriber& s) { return s.holds ? 1.0 : 0.0; }},
    SubscriberMetric{"bowline_subscriber_blocks", "Whether the subscriber is currently blocking the publisher.",
                     MetricType::Gauge, [](const TopicsReport::Subscriber& s) { return s.blocks ? 1.0 : 0.0; }},
    SubscriberMetric{"bowline_subscriber_shares_log", "Whether the subscriber reads the topic log in shared memory.",
                     MetricType::Gauge, [](const TopicsReport::Subscriber& s) { return s.shares_log ? 1.0 : 0.0; }},
    SubscriberMetric{"bowline_subscriber_replays", "Whether the subscriber is being served from the journal.",
                     MetricType::Gauge, [](const TopicsReport::Subscriber& s) { return s.replays ? 1.0 : 0.0; }},
    SubscriberMetric{"bowline_subscriber_multicast", "Whether the subscriber is served by multicast.",
                     MetricType::Gauge,
                     [](const TopicsReport::Subscriber& s) { return s.way == "multicast" ? 1.0 : 0.0; }},
    SubscriberMetric{"bowline_subscriber_repairs_total", "Multicast packets retransmitted to the subscriber.",
                     MetricType::Counter, [](const TopicsReport::Subscriber& s) { return number(s.repairs); }},
};

constexpr std::array kFeedMetrics = {
    FeedMetric{"bowline_feed_open", "Whether the publisher has confirmed that this node reads the topic.",
               MetricType::Gauge, [](const TopicsReport::Feed& f) { return f.state == "open" ? 1.0 : 0.0; }},
    FeedMetric{"bowline_feed_handled_message", "The number of the last message that was handled or missed.",
               MetricType::Gauge, [](const TopicsReport::Feed& f) { return number(f.handled); }},
    FeedMetric{"bowline_feed_messages_missed_total", "Messages that were reported as gaps.", MetricType::Counter,
               [](const TopicsReport::Feed& f) { return number(f.missed); }},
    FeedMetric{"bowline_feed_messages_filtered_total", "Messages that were left out for their message keys.",
               MetricType::Counter, [](const TopicsReport::Feed& f) { return number(f.filtered); }},
    FeedMetric{"bowline_feed_messages_conflated_total", "Messages that newer ones have replaced.", MetricType::Counter,
               [](const TopicsReport::Feed& f) { return number(f.conflated); }},
    FeedMetric{"bowline_feed_shares_log", "Whether this node reads the topic log in shared memory.", MetricType::Gauge,
               [](const TopicsReport::Feed& f) { return f.shares_log ? 1.0 : 0.0; }},
    FeedMetric{"bowline_feed_multicast", "Whether this node gets the topic by multicast.", MetricType::Gauge,
               [](const TopicsReport::Feed& f) { return f.way == "multicast" ? 1.0 : 0.0; }},
};

constexpr std::array kJournalMetrics = {
    JournalMetric{"bowline_journal_full", "Whether the disk has no room for the topic.", MetricType::Gauge,
                  [](const TopicsReport::Journal& j) { return j.state == "full" ? 1.0 : 0.0; }},
    JournalMetric{"bowline_journal_failed", "Whether an error has ended the topic's journal.", MetricType::Gauge,
                  [](const TopicsReport::Journal& j) { return j.state == "failed" ? 1.0 : 0.0; }},
    JournalMetric{"bowline_journal_bytes", "The size of the topic's files.", MetricType::Gauge,
                  [](const TopicsReport::Journal& j) { return number(j.bytes); }},
    JournalMetric{"bowline_journal_oldest_message", "The number of the oldest message that is kept.", MetricType::Gauge,
                  [](const TopicsReport::Journal& j) { return number(j.oldest); }},
    JournalMetric{"bowline_journal_written_message", "The number of the last message that is written.",
                  MetricType::Gauge, [](const TopicsReport::Journal& j) { return number(j.written); }},
    JournalMetric{"bowline_journal_synced_message", "The number of the last message that is synced.", MetricType::Gauge,
                  [](const TopicsReport::Journal& j) { return number(j.synced); }},
    JournalMetric{"bowline_journal_unsynced_messages", "Messages that are sent and not yet synced.", MetricType::Gauge,
                  [](const TopicsReport::Journal& j) { return number(j.unsynced); }},
    JournalMetric{"bowline_journal_last_sync_seconds", "How long the last sync took.", MetricType::Gauge,
                  [](const TopicsReport::Journal& j) { return number(j.last_sync_ns) / kSecond; }},
    JournalMetric{"bowline_journal_sync_lag_seconds", "How long the oldest message that is not synced has waited.",
                  MetricType::Gauge, [](const TopicsReport::Journal& j) { return number(j.sync_lag_ns) / kSecond; }},
    JournalMetric{"bowline_journal_syncing_seconds_total", "Time that syncs have taken.", MetricType::Counter,
                  [](const TopicsReport::Journal& j) { return number(j.syncing_ns) / kSecond; }},
    JournalMetric{"bowline_journal_syncs_total", "Syncs of the topic's files.", MetricType::Counter,
                  [](const TopicsReport::Journal& j) { return number(j.syncs); }},
    JournalMetric{"bowline_journal_written_bytes_total", "Bytes written to the topic's files.", MetricType::Counter,
                  [](const TopicsReport::Journal& j) { return number(j.written_bytes); }},
    JournalMetric{"bowline_journal_messages_skipped_total", "Messages not journaled because the disk was full.",
                  MetricType::Counter, [](const TopicsReport::Journal& j) { return number(j.skipped); }},
    JournalMetric{"bowline_journal_replayed_bytes_total", "Bytes read for subscribers that catch up.",
                  MetricType::Counter, [](const TopicsReport::Journal& j) { return number(j.replayed_bytes); }},
    JournalMetric{"bowline_journal_read_errors_total", "Times a replay found damaged data or failed to read.",
                  MetricType::Counter, [](const TopicsReport::Journal& j) { return number(j.read_errors); }},
};

constexpr std::array kOverallNodeMetrics = {
    OverallNodeMetric{"bowline_overall_topics", "Topics that this node publishes.", MetricType::Gauge,
                      [](const OverallNode& n) { return number(n.topics); }},
    OverallNodeMetric{"bowline_overall_topic_messages_published_total", "Messages published on all topics.",
                      MetricType::Counter, [](const OverallNode& n) { return number(n.published); }},
    OverallNodeMetric{"bowline_overall_topic_back_pressured_total", "Sends that were back-pressured, on all topics.",
                      MetricType::Counter, [](const OverallNode& n) { return number(n.back_pressured); }},
    OverallNodeMetric{"bowline_overall_feeds", "Topics that this node receives, counted once for each publisher.",
                      MetricType::Gauge, [](const OverallNode& n) { return number(n.feeds); }},
    OverallNodeMetric{"bowline_overall_feeds_open", "Feeds whose publisher is up and has confirmed the subscription.",
                      MetricType::Gauge, [](const OverallNode& n) { return number(n.open_feeds); }},
    OverallNodeMetric{"bowline_overall_feed_messages_missed_total",
                      "Messages that were reported as gaps, on all topics.", MetricType::Counter,
                      [](const OverallNode& n) { return number(n.missed); }},
    OverallNodeMetric{"bowline_omitted_series",
                      "Series of single topics that are left out; see the setting metrics_topics.", MetricType::Gauge,
                      [](const OverallNode& n) { return number(n.omitted_series); }},
};

constexpr std::array kOverallSubscriberMetrics = {
    OverallSubscriberMetric{"bowline_overall_subscriber_topics", "Topics that the subscriber reads from this node.",
                            MetricType::Gauge, [](const OverallSubscriber& s) { return number(s.topics); }},
    OverallSubscriberMetric{"bowline_overall_subscriber_blocked_topics",
                            "Topics on which the subscriber is blocking the publisher.", MetricType::Gauge,
                            [](const OverallSubscriber& s) { return number(s.blocked_topics); }},
    OverallSubscriberMetric{"bowline_overall_subscriber_handled_messages",
                            "The sum of the last handled message numbers of the subscriber's topics.",
                            MetricType::Gauge, [](const OverallSubscriber& s) { return number(s.handled); }},
    OverallSubscriberMetric{"bowline_overall_subscriber_max_lag_messages", "The subscriber's largest lag on any topic.",
                            MetricType::Gauge, [](const OverallSubscriber& s) { return number(s.max_lag); }},
};

constexpr std::array kOverallJournalMetrics = {
    OverallJournalMetric{"bowline_overall_journal_full_topics", "Topics for which the disk has no room.",
                         MetricType::Gauge, [](const OverallJournal& j) { return number(j.full_topics); }},
    OverallJournalMetric{"bowline_overall_journal_failed_topics", "Topics whose journal an error has ended.",
                         MetricType::Gauge, [](const OverallJournal& j) { return number(j.failed_topics); }},
    OverallJournalMetric{"bowline_overall_journal_bytes", "The size of the files of all published topics.",
                         MetricType::Gauge, [](const OverallJournal& j) { return number(j.bytes); }},
    OverallJournalMetric{"bowline_overall_journal_written_bytes_total", "Bytes written to the files of all topics.",
                         MetricType::Counter, [](const OverallJournal& j) { return number(j.written_bytes); }},
    OverallJournalMetric{"bowline_overall_journal_max_sync_lag_seconds",
                         "The longest wait of a message that is not synced, on any topic.", MetricType::Gauge,
                         [](const OverallJournal& j) { return number(j.max_sync_lag_ns) / kSecond; }},
    OverallJournalMetric{"bowline_overall_journal_messages_skipped_total",
                         "Messages of all topics not journaled because the disk was full.", MetricType::Counter,
                         [](const OverallJournal& j) { return number(j.skipped); }},
    OverallJournalMetric{"bowline_overall_journal_read_errors_total",
                         "Times a replay of any topic found damaged data or failed to read.", MetricType::Counter,
                         [](const OverallJournal& j) { return number(j.read_errors); }},
};

using topics::replicas::ReplicaFigures;
using topics::replicas::SubmitterFigures;
using ReplicaMetric = KnownMetric<ReplicaFigures>;
using MemberMetric = KnownMetric<ReplicaFigures::Member>;
using SubmitterMetric = KnownMetric<SubmitterFigures>;

constexpr std::array kReplicaMetrics = {
    ReplicaMetric{"bowline_replica_leads", "Whether this node leads the replicated topic.", MetricType::Gauge,
                  [](const ReplicaFigures& r) { return r.leads ? 1.0 : 0.0; }},
    ReplicaMetric{"bowline_replica_has_leader", "Whether this replica leads, or hears a leader.", MetricType::Gauge,
                  [](const ReplicaFigures& r) { return r.leader.empty() ? 0.0 : 1.0; }},
    ReplicaMetric{"bowline_replica_leader_changes_total", "Epochs that this replica has entered.", MetricType::Counter,
                  [](const ReplicaFigures& r) { return number(r.leader_changes); }},
    ReplicaMetric{"bowline_replica_committed_message", "The number of the last message that is known to be committed.",
                  MetricType::Gauge, [](const ReplicaFigures& r) { return number(r.committed); }},
    ReplicaMetric{"bowline_replica_snapshot_message",
                  "The number of the last message that the newest snapshot covers, or 0.", MetricType::Gauge,
                  [](const ReplicaFigures& r) { return number(r.snapshot); }},
    ReplicaMetric{"bowline_replica_store_up", "Whether the record store has answered the last request.",
                  MetricType::Gauge, [](const ReplicaFigures& r) { return r.has_store ? 1.0 : 0.0; }},
    ReplicaMetric{"bowline_replica_error", "Whether `bowline ctl replicas` shows an error for the topic.",
                  MetricType::Gauge, [](const ReplicaFigures& r) { return r.trouble.empty() ? 0.0 : 1.0; }},
};

constexpr std::array kMemberMetrics = {
    MemberMetric{"bowline_replica_in_sync", "Whether that replica is up and in the in-sync set.", MetricType::Gauge,
                 [](const ReplicaFigures::Member& m) { return m.is_up && m.is_in_sync ? 1.0 : 0.0; }},
    MemberMetric{"bowline_replica_slow", "Whether this leader's commits have lately waited for that replica alone.",
                 MetricType::Gauge, [](const ReplicaFigures::Member& m) { return m.is_slow ? 1.0 : 0.0; }},
    MemberMetric{"bowline_replica_lag_messages", "Messages that the leader has, and that replica lacks.",
                 MetricType::Gauge, [](const ReplicaFigures::Member& m) { return number(m.lag); }},
};

constexpr std::array kObserverMetrics = {
    MemberMetric{"bowline_observer_lag_messages", "Messages that the leader has, and that observer lacks.",
                 MetricType::Gauge, [](const ReplicaFigures::Member& m) { return number(m.lag); }},
};

constexpr std::array kFailoverMetrics = {
    KnownMetric<topics::replicas::Figures>{
        "bowline_failover_risks", "Etcd members that take no new connection, and certificates that are due.",
        MetricType::Gauge, [](const topics::replicas::Figures& f) { return number(f.risks.size()); }},
};

constexpr std::array kSubmitterMetrics = {
    SubmitterMetric{"bowline_submitter_has_leader", "Whether a leader takes this node's submissions.",
                    MetricType::Gauge, [](const SubmitterFigures& s) { return s.leader.empty() ? 0.0 : 1.0; }},
    SubmitterMetric{"bowline_submitter_uncommitted_messages", "Submissions that are accepted and not yet committed.",
                    MetricType::Gauge, [](const SubmitterFigures& s) { return number(s.submitted - s.committed); }},
    SubmitterMetric{"bowline_submitter_dropped_messages_total", "Submissions that have expired or were withdrawn.",
                    MetricType::Counter, [](const SubmitterFigures& s) { return number(s.dropped); }},
    SubmitterMetric{"bowline_submitter_results_missing_total", "Reports that the topic may lack a service's results.",
                    MetricType::Counter, [](const SubmitterFigures& s) { return number(s.results_missing); }},
    SubmitterMetric{"bowline_submitter_results_differ_total",
                    "Reports that a service's instances disagree on a result.", MetricType::Counter,
                    [](const SubmitterFigures& s) { return number(s.results_differ); }},
};

constexpr std::array kReplicatedFeedMetrics = {
    FeedMetric{"bowline_feed_has_leader", "Whether this subscriber reaches a leader of the replicated topic.",
               MetricType::Gauge, [](const TopicsReport::Feed& f) { return f.has_leader == true ? 1.0 : 0.0; }},
};

using TableMetric = KnownMetric<TableUse>;

constexpr std::array kTableMetrics = {
    TableMetric{"bowline_table_used_entries",
                "Entries in use in a table that can fill. Of the topics' tables, the fullest.", MetricType::Gauge,
                [](const TableUse& t) { return number(t.used); }},
    TableMetric{"bowline_table_limit_entries", "Entries for which that table has room.", MetricType::Gauge,
                [](const TableUse& t) { return number(t.limit); }},
};

/// Something that has one series in each family of a table.
template <typename Of>
struct MetricRow {
    const Of* of;
    std::vector<ClientMetric::Label> labels;
};

/// A family exists from its first series on, so there is none without rows.
template <typename Of, std::size_t N>
void add_rows(std::vector<MetricFamily>& families, const std::array<KnownMetric<Of>, N>& table,
              const std::vector<MetricRow<Of>>& rows) {
    if (rows.empty()) {
        return;
    }
    for (const KnownMetric<Of>& known : table) {
        MetricFamily& family = families.emplace_back(MetricFamily{known.name, known.help, known.type, {}});
        for (const MetricRow<Of>& row : rows) {
            family.metric.push_back(valued(known.type, known.value(*row.of), row.labels));
        }
    }
}

void add_commit_times(std::vector<MetricFamily>& families, const std::vector<MetricRow<SubmitterFigures>>& rows) {
    if (rows.empty()) {
        return;
    }
    MetricFamily& family = families.emplace_back(
        MetricFamily{"bowline_submitter_commit_seconds",
                     "Time from a send until its commit is known here, for one submission at a time.",
                     MetricType::Histogram,
                     {}});
    for (const MetricRow<SubmitterFigures>& row : rows) {
        dataplane::Histogram<0> times;
        row.of->commit_times.add_to(times);
        ClientMetric& metric = family.metric.emplace_back();
        metric.label = row.labels;
        metric.histogram = histogram_of(times, 13, 34);  // 8 µs to 17 s
    }
}

/// A node has few replicas, so they are all shown. Of its submitters and feeds, only as many as it can have replicas.
void add_replication(std::vector<MetricFamily>& families, const TopicsReport& report) {
    const topics::replicas::Figures& figures = report.replication;
    std::vector<MetricRow<ReplicaFigures>> replicas;
    std::vector<MetricRow<ReplicaFigures::Member>> members;
    std::vector<MetricRow<ReplicaFigures::Member>> observers;
    for (const ReplicaFigures& replica : figures.replicas) {
        replicas.push_back({&replica, {{"topic", replica.topic}}});
        for (const ReplicaFigures::Member& member : replica.members) {
            members.push_back({&member, {{"topic", replica.topic}, {"replica", member.name}}});
        }
        for (const ReplicaFigures::Member& observer : replica.observers) {
            observers.push_back({&observer, {{"topic", replica.topic}, {"replica", observer.name}}});
        }
    }
    std::vector<MetricRow<SubmitterFigures>> submitters;
    for (const SubmitterFigures& submitter : figures.submitters) {
        if (submitters.size() < topics::replicas::kReplicatedTopicsMax) {
            submitters.push_back({&submitter, {{"topic", submitter.topic}}});
        }
    }
    std::vector<MetricRow<TopicsReport::Feed>> feeds;
    for (const TopicsReport::Feed& feed : report.feeds) {
        if (feed.has_leader && feeds.size() < topics::replicas::kReplicatedTopicsMax) {
            feeds.push_back({&feed, {{"topic", feed.name}}});
        }
    }
    add_rows(families, kReplicatedFeedMetrics, feeds);
    add_rows(families, kReplicaMetrics, replicas);
    add_rows(families, kMemberMetrics, members);
    add_rows(families, kObserverMetrics, observers);
    if (!replicas.empty()) {
        add_rows(families, kFailoverMetrics, {{&figures, {}}});
    }
    add_rows(families, kSubmitterMetrics, submitters);
    add_commit_times(families, submitters);
}

void add_tables(std::vector<MetricFamily>& families, const TopicsReport& report) {
    std::vector<MetricRow<TableUse>> rows;
    for (const TableUse& use : report.tables) {
        if (rows.empty() || rows.back().of->table != use.table) {
            rows.push_back({&use, {{"table", std::string(use.table)}}});
        }
    }
    add_rows(families, kTableMetrics, rows);
}

/// Neither name can contain a space.
std::string pair_name(const std::string& topic, const std::string& peer) { return topic + ' ' + peer; }

/// The number of series with the label `topic` that there would be without limits.
std::size_t unlimited_series(const TopicsReport& report) {
    std::size_t series = report.feeds.size() * kFeedMetrics.size() + report.journals.size() * kJournalMetrics.size();
    for (const TopicsReport::Published& topic : report.published) {
        series += kTopicMetrics.size() + topic.subscribers.size() * kSubscriberMetrics.size();
    }
    return series;
}

template <typename Of>
std::map<std::string, std::uint64_t> counters_by_name(const std::vector<Of>& all, std::uint64_t Of::*counter) {
    std::map<std::string, std::uint64_t> counters;
    for (const Of& one : all) {
        counters[one.name] = one.*counter;
    }
    return counters;
}

/// The topics whose subscribers are expected to stay. Those of a replica that does not lead move to the leader.
std::set<std::string_view> topics_that_keep_subscribers(const TopicsReport& report) {
    std::set<std::string_view> names;
    for (const TopicsReport::Published& topic : report.published) {
        names.insert(topic.name);
    }
    for (const ReplicaFigures& replica : report.replication.replicas) {
        if (!replica.leads) {
            names.erase(replica.topic);
        }
    }
    return names;
}

}  // namespace

std::uint64_t TopicMetrics::RunningSum::update(const std::map<std::string, std::uint64_t>& counters) {
    ++updates_;
    for (const auto& [name, value] : counters) {
        if (value != 0 || last_.contains(name)) {
            const std::uint64_t before = std::exchange(last_[name], {value, updates_}).value;
            sum_ += value >= before ? value - before : value;
        }
    }
    std::multimap<std::uint64_t, std::string> gone;
    for (const auto& [name, last] : last_) {
        if (last.update != updates_) {
            gone.emplace(last.update, name);
        }
    }
    while (gone.size() > kGoneMax) {
        last_.erase(gone.extract(gone.begin()).mapped());
    }
    return sum_;
}

void TopicMetrics::add_overall_node(std::vector<MetricFamily>& families, const TopicsReport& report,
                                    std::uint64_t omitted_series) {
    OverallNode node{.topics = report.published.size(),
                     .published = sent_.update(counters_by_name(report.published, &TopicsReport::Published::sent)),
                     .back_pressured = back_pressured_.update(
                         counters_by_name(report.published, &TopicsReport::Published::back_pressured)),
                     .feeds = report.feeds.size(),
                     .omitted_series = omitted_series};
    std::map<std::string, std::uint64_t> missed;
    for (const TopicsReport::Feed& feed : report.feeds) {
        node.open_feeds += feed.state == "open" ? 1U : 0U;
        missed[pair_name(feed.name, feed.publisher)] = feed.missed;
    }
    node.missed = missed_.update(missed);
    add_rows(families, kOverallNodeMetrics, {{&node, {}}});
}

/// The series of a subscriber that has left a topic end, which raises an alert. If the topic has left the subscriber
/// instead, or the subscriber has cancelled, they stay at 0, for longer than the alert looks back.
void TopicMetrics::add_overall_subscribers(std::vector<MetricFamily>& families, const TopicsReport& report,
                                           SeriesLimit::Time now) {
    std::erase_if(readers_, [now](const auto& entry) { return now - entry.second.seen > kReaderKept; });
    std::map<std::string, OverallSubscriber> by_peer;
    for (const TopicsReport::Published& topic : report.published) {
        for (const TopicsReport::Subscriber& subscriber : topic.subscribers) {
            OverallSubscriber& overall = by_peer[subscriber.peer];
            Reader& reader = readers_[subscriber.peer];
            reader.seen = now;
            reader.topics.resize(overall.topics++);
            reader.topics.push_back(topic.name);
            overall.blocked_topics += subscriber.blocks ? 1U : 0U;
            overall.handled += subscriber.handled;
            overall.max_lag = std::max(overall.max_lag, subscriber.lag);
        }
    }
    const std::set<std::string_view> kept = topics_that_keep_subscribers(report);
    for (auto& [peer, reader] : readers_) {
        std::erase_if(reader.topics, [&kept](const std::string& topic) { return !kept.contains(topic); });
        if (!by_peer.contains(peer) && std::ranges::find(report.cancelled, peer) != report.cancelled.end()) {
            reader.topics.clear();
        }
        if (reader.topics.empty()) {
            by_peer.try_emplace(peer);
        }
    }
    std::vector<MetricRow<OverallSubscriber>> rows;
    for (const auto& [peer, overall] : by_peer) {
        rows.push_back({&overall, {{"peer", peer}}});
    }
    add_rows(families, kOverallSubscriberMetrics, rows);
}

void TopicMetrics::add_overall_journal(std::vector<MetricFamily>& families, const TopicsReport& report) {
    has_had_journal_ = has_had_journal_ || !report.journals.empty();
    if (!has_had_journal_) {
        return;
    }
    using Journal = TopicsReport::Journal;
    OverallJournal overall{
        .written_bytes = written_bytes_.update(counters_by_name(report.journals, &Journal::written_bytes)),
        .skipped = skipped_.update(counters_by_name(report.journals, &Journal::skipped)),
        .read_errors = read_errors_.update(counters_by_name(report.journals, &Journal::read_errors))};
    for (const Journal& journal : report.journals) {
        overall.full_topics += journal.state == "full" ? 1U : 0U;
        overall.failed_topics += journal.state == "failed" ? 1U : 0U;
        overall.bytes += journal.bytes;
        overall.max_sync_lag_ns = std::max(overall.max_sync_lag_ns, journal.sync_lag_ns);
    }
    add_rows(families, kOverallJournalMetrics, {{&overall, {}}});
}

void TopicMetrics::add_to(std::vector<MetricFamily>& families, const TopicsReport& report, SeriesLimit::Time now) {
    update_limits(report, now);
    std::vector<MetricRow<TopicsReport::Published>> topics;
    std::vector<MetricRow<TopicsReport::Subscriber>> subscribers;
    for (const TopicsReport::Published& topic : report.published) {
        const bool always = is_listed(topic.name);
        if (!always && !published_.is_chosen(topic.name)) {
            continue;
        }
        topics.push_back({&topic, {{"topic", topic.name}}});
        for (const TopicsReport::Subscriber& subscriber : topic.subscribers) {
            if (always || subscribers_.is_chosen(pair_name(topic.name, subscriber.peer))) {
                subscribers.push_back({&subscriber, {{"topic", topic.name}, {"peer", subscriber.peer}}});
            }
        }
    }
    std::vector<MetricRow<TopicsReport::Feed>> feeds;
    for (const TopicsReport::Feed& feed : report.feeds) {
        if (is_listed(feed.name) || feeds_.is_chosen(pair_name(feed.name, feed.publisher))) {
            feeds.push_back({&feed, {{"topic", feed.name}, {"peer", feed.publisher}}});
        }
    }
    std::vector<MetricRow<TopicsReport::Journal>> journals;
    for (const TopicsReport::Journal& journal : report.journals) {
        if (is_listed(journal.name) || published_.is_chosen(journal.name)) {
            journals.push_back({&journal, {{"topic", journal.name}}});
        }
    }
    add_rows(families, kTopicMetrics, topics);
    add_rows(families, kSubscriberMetrics, subscribers);
    add_rows(families, kFeedMetrics, feeds);
    add_rows(families, kJournalMetrics, journals);

    const std::size_t series = topics.size() * kTopicMetrics.size() + subscribers.size() * kSubscriberMetrics.size() +
                               feeds.size() * kFeedMetrics.size() + journals.size() * kJournalMetrics.size();
    const std::size_t omitted_of_ingests =
        add_ingest_metrics(families, report.ingests, [this](const std::string& topic) { return is_listed(topic); });
    add_overall_node(families, report, unlimited_series(report) - series + omitted_of_ingests);
    add_overall_subscribers(families, report, now);
    add_overall_journal(families, report);
    add_replication(families, report);
    add_tables(families, report);
}

bool TopicMetrics::is_listed(const std::string& topic) const {
    return std::any_of(patterns_.begin(), patterns_.end(),
                       [&](const std::string& pattern) { return protocol::topics::matches(pattern, topic); });
}

void TopicMetrics::update_limits(const TopicsReport& report, SeriesLimit::Time now) {
    std::vector<std::string> topics;
    for (const TopicsReport::Published& topic : report.published) {
        if (!is_listed(topic.name)) {
            topics.push_back(topic.name);
        }
    }
    published_.update(topics, now);

    std::vector<std::string> subscribers;
    for (const TopicsReport::Published& topic : report.published) {
        if (published_.is_chosen(topic.name)) {
            for (const TopicsReport::Subscriber& subscriber : topic.subscribers) {
                subscribers.push_back(pair_name(topic.name, subscriber.peer));
            }
        }
    }
    subscribers_.update(subscribers, now);

    std::vector<std::string> feeds;
    for (const TopicsReport::Feed& feed : report.feeds) {
        if (!is_listed(feed.name)) {
            feeds.push_back(pair_name(feed.name, feed.publisher));
        }
    }
    feeds_.update(feeds, now);
}

}  // namespace bowline::engine
