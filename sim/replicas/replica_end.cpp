#include "sim/replicas/replica_end.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

namespace bowline::sim {

namespace replicas = topics::replicas;

namespace {

constexpr std::uint32_t kReplicaHistoryBytes = 64U << 10U;

ReplicaWorld& replica_world_in(TopicWorld& world) {
    if (world.replicas == nullptr) {
        world.replicas = std::make_shared<ReplicaWorld>();
    }
    return *world.replicas;
}

}  // namespace

ReplicaEnd::ReplicaEnd(Parts parts, protocol::Random random)
    : parts_(std::move(parts)), world_(replica_world_in(parts_.world)), random_(random), process_(++world_.processes) {
    parts_.manager.begin_replication(
        {.allocate = [this](const std::string& /*name*/,
                            const topics::TopicSettings& settings) { return parts_.allocate(settings.shape.bytes()); },
         .adopt = parts_.adopt,
         .wake = parts_.on_published,
         .ask_store =
             [this](replicas::StoreRequest request) {
                 pending_.push_back(world_.store.ask(parts_.world.clock.now(), parts_.node, std::move(request)));
             },
         .entropy = [this] { return random_.next(); },
         .wall_ns = [this] { return static_cast<std::int64_t>(time_of_day(parts_.world.clock.now())); },
         .log = parts_.log});
}

void ReplicaEnd::expect(const std::string& topic, const std::string& violation) const {
    if (!violation.empty()) {
        parts_.world.oracle.fail(parts_.node, fmt::format("in {}, {}", topic, violation));
    }
}

const replicas::Record* ReplicaEnd::record_of(const std::string& topic) const {
    return world_.store.record_of(world_.record_names.try_emplace(topic, topic).first->second);
}

ReplicaOracle& ReplicaEnd::use_oracle(const std::string& topic) {
    world_.copies.try_emplace(topic, parts_.world, world_.oracles[topic], topic);
    return world_.oracles[topic];
}

std::vector<ReplicaOracle*> ReplicaEnd::oracles_of_group(const std::string& topic) {
    const std::string record = world_.record_names.try_emplace(topic, topic).first->second;
    std::vector<ReplicaOracle*> oracles;
    for (const auto& [name, its_record] : world_.record_names) {
        if (its_record == record) {
            oracles.push_back(&world_.oracles[name]);
        }
    }
    return oracles;
}

// — what the script asks for —

void ReplicaEnd::carry_out(Time local, const std::string& topic, const ReplicaDeed& deed) {
    using Kind = ReplicaDeed::Kind;
    use_oracle(topic);
    if (deed.kind == Kind::keep) {
        keep(local, topic, deed);
    } else if (deed.kind == Kind::submit) {
        begin_submitting(local, topic, deed);
    } else if (deed.kind == Kind::read) {
        read(local, topic);
    } else if (deed.kind == Kind::withdraw) {
        withdraw(topic, deed);
    } else if (deed.kind == Kind::serve) {
        begin_serving(local, topic, deed);
    } else if (deed.kind == Kind::damage_snapshot) {
        damage_snapshot(topic);
    } else if (deed.kind == Kind::damage) {
        damage(topic, deed.count);
    } else if (deed.kind >= Kind::store_up) {
        for (ReplicaOracle* const oracle : oracles_of_group(topic)) {
            oracle->was_store_restored = oracle->was_store_restored || deed.kind == Kind::store_restores;
        }
        world_.store.suffer(parts_.world.clock.now(), parts_.node,
                            world_.record_names.try_emplace(topic, topic).first->second, deed);
    } else {
        command(topic, deed);
    }
}

void ReplicaEnd::keep(Time local, const std::string& topic, const ReplicaDeed& deed) {
    if (parts_.journal == nullptr) {
        return expect(topic, "a replica needs a disk; expected 'set journal=on'");
    }
    std::vector<std::pair<replicas::ReplicaSettings, replicas::OpenedCopy>> kept;
    topics::journaling::Journal* journal = nullptr;
    for (const std::string& name : {topic, deed.other_topic}) {
        if (name.empty()) {
            break;
        }
        journal = watching_.contains(name) || (!kept.empty() && name == topic)
                      ? nullptr
                      : parts_.journal->for_replicas(local, name);
        if (journal == nullptr) {
            return;
        }
        const bool is_synced = !deed.is_in_memory || name != topic;
        auto opened =
            replicas::open_copy(*journal, name, is_synced, random_.next(), time_of_day(parts_.world.clock.now()));
        if (!opened) {
            return parts_.log(control::LogLevel::error, opened.fault().message);
        }
        replicas::ReplicaSettings settings{.topic = name,
                                           .replicas = {},
                                           .failover_after = deed.failover_after,
                                           .in_sync_min = deed.in_sync_min,
                                           .is_synced = is_synced,
                                           .keys_max = 16,
                                           .history_bytes = kReplicaHistoryBytes,
                                           .store_state_every = deed.failover_after * 2,
                                           .repair_wait = kSimulatedRepairWait,
                                           .is_low_priority = deed.is_low_priority,
                                           .observes = deed.observes,
                                           .retains_since_snapshot = deed.retains_since_snapshot && name == topic};
        for (const NodeId node : deed.nodes) {
            settings.replicas.push_back(parts_.world.names[node]);
        }
        kept.emplace_back(std::move(settings), *std::move(opened));
    }
    if (kept.size() == 1) {
        replication().add_replica(local, std::move(kept[0].first), *journal, std::move(kept[0].second));
    } else {
        replication().add_group(local, "group", std::move(kept), *journal);
    }
    for (const std::string& name : {topic, deed.other_topic}) {
        if (!name.empty()) {
            use_oracle(name);
            watching_[name];
            world_.copies.at(name).on_open(parts_.node);
            world_.record_names[name] = replication().replica_of(name)->record_name();
        }
    }
}

topics::Topic& ReplicaEnd::add_submissions(Time local, const std::string& topic, bool has_stamps) {
    const topics::TopicSettings settings{.shape = {kReplicaHistoryBytes, TopicDeed::kKeysMax, 1000},
                                         .hold_for = {},
                                         .has_timestamps = has_stamps,
                                         .role = topics::Role::submissions};
    return parts_.manager.publish(local, topic, settings, parts_.allocate(settings.shape.bytes()), 0);
}

void ReplicaEnd::begin_submitting(Time local, const std::string& topic, const ReplicaDeed& deed) {
    if (!submitting_.contains(topic) && replication().submitter_of(topic) != nullptr) {
        return;  // its service does
    }
    Submitting& it = submitting_[topic];
    if (it.log == nullptr) {
        it.log = &add_submissions(local, topic, deed.expire_after != Duration());
        it.submitter = &replication().add_submitter(*it.log, {.expire_after = deed.expire_after});
    }
    it.jobs.push_back({deed, local});
}

void ReplicaEnd::watch_link(Submitting& it) const {
    if (const std::optional<topics::PeerIndex> peer = it.submitter->leader()) {
        const std::vector<std::string>& names = parts_.world.names;
        const auto leader =
            static_cast<NodeId>(std::ranges::find(names, replication().context().name_of(*peer)) - names.begin());
        it.cut_from = std::exchange(it.leader, leader) == leader ? it.cut_from : UINT64_MAX;
    }
    const bool is_cut = it.leader && it.leader != parts_.node && parts_.world.is_cut(parts_.node, *it.leader);
    it.cut_from = is_cut ? std::min(it.cut_from, it.log->writer.next_number()) : UINT64_MAX;
}

void ReplicaEnd::withdraw(const std::string& topic, const ReplicaDeed& deed) {
    const auto it = submitting_.find(topic);
    if (it == submitting_.end() || is_stopping_) {
        return;
    }
    replicas::Submitter& submitter = *it->second.submitter;
    const std::uint64_t next = it->second.log->writer.next_number();
    const std::uint64_t end = next - std::min(next, deed.spared);
    const std::uint64_t first = std::max(submitter.first(), end - std::min(end, deed.count));
    watch_link(it->second);
    if (first != 0 && first < end && submitter.withdraw(first, end - 1).empty()) {
        for (std::uint64_t number = first; number != end; ++number) {
            it->second.droppable_ns[number] = 0;
            world_.oracles[topic].on_withdrawn(process_, number, number >= it->second.cut_from);
        }
    }
}

void ReplicaEnd::begin_serving(Time local, const std::string& topic, const ReplicaDeed& deed) {
    if (watching_.contains(topic) && replication().submitter_of(deed.other_topic) == nullptr && !is_stopping_ &&
        reading_.try_emplace(topic).second) {
        const auto add_results = [this, name = deed.other_topic](Time now) -> topics::Topic& {
            return add_submissions(now, name, true);
        };
        serving_.try_emplace(topic, local,
                             SimService::Parts{replication(), *replication().replica_of(topic), add_results,
                                               use_oracle(topic), use_oracle(deed.other_topic)},
                             deed.snapshot_every);
    }
}

/// The newest of the node's.
void ReplicaEnd::damage_snapshot(const std::string& topic) {
    Machine* const machine = parts_.world.machines[parts_.node].get();
    std::string newest;
    for (const std::string& path : machine != nullptr ? machine->disk().files() : std::vector<std::string>()) {
        newest = path.contains("/snapshot.0") ? std::max(newest, path) : newest;
    }
    if (!newest.empty()) {
        const auto has_older = [&](const replicas::StartingPoints& points) {
            return points.is_continued(points.newest(points.newest().number));
        };
        ReplicaOracle& oracle = world_.oracles[topic];
        oracle.was_snapshot_damaged = true;
        oracle.may_lack_state = oracle.may_lack_state || oracle.was_forced || !watching_.contains(topic) ||
                                !has_older(replication().replica_of(topic)->snapshots().starting_points());
        machine->disk().flip_bit(newest, 8 * (replicas::kSnapshotHeaderBytes + 1));
    }
}

void ReplicaEnd::read(Time local, const std::string& topic) {
    const auto [reading, is_new] = reading_.try_emplace(topic);
    if (!is_new) {
        return;
    }
    topics::Interest interest{.pattern = topic, .from_first = true, .positions = {}, .wants_replay = true};
    if (const auto stored = world_.positions.find({parts_.node, topic}); stored != world_.positions.end()) {
        interest.positions.push_back(stored->second);
        reading->second = {stored->second.epoch, stored->second.next};
    }
    parts_.manager.subscribe(local, std::move(interest));
}

namespace {

/// An operator who sees that adds the flag which an empty copy needs.
bool are_all_empty(const replicas::Replication& replication, const std::string& topic) {
    const replicas::Replica* const named = replication.replica_of(topic);
    return named != nullptr &&
           std::ranges::all_of(replication.figures().replicas, [&](const replicas::ReplicaFigures& it) {
               return (it.topic != topic && (it.group.empty() || it.group != named->group().name)) ||
                      std::ranges::all_of(it.members,
                                          [](const auto& member) { return member.is_up && member.last == 0; });
           });
}

}  // namespace

void ReplicaEnd::command(const std::string& topic, const ReplicaDeed& deed) {
    using Kind = replicas::Command::Kind;
    const auto kind = static_cast<Kind>(static_cast<int>(deed.kind) - static_cast<int>(ReplicaDeed::Kind::hand_over));
    const bool has_old = kind == Kind::remove || kind == Kind::replace;
    const bool has_new = kind != Kind::remove && !deed.nodes.empty();
    if (kind == Kind::force) {
        for (ReplicaOracle* const oracle : oracles_of_group(topic)) {
            oracle->was_forced = true;
            oracle->was_forced_anyway = oracle->was_forced_anyway || deed.is_insisting;
        }
    }
    const bool insists = deed.is_insisting || (kind == Kind::force && are_all_empty(replication(), topic));
    replication().command(std::make_shared<replicas::Command>(insists ? Kind::force_worse : kind, topic,
                                                              has_old ? parts_.world.names[deed.nodes.front()] : "",
                                                              has_new ? parts_.world.names[deed.nodes.back()] : ""));
}

void ReplicaEnd::damage(const std::string& topic, std::uint64_t number) {
    const std::vector<std::byte> bytes = world_.oracles[topic].content_of(number);
    Machine* const machine = parts_.world.machines[parts_.node].get();
    for (const std::string& path :
         machine != nullptr && bytes.size() >= 8 ? machine->disk().files() : std::vector<std::string>()) {
        const std::vector<std::byte>& file = machine->disk().content(path);
        if (const auto found = std::search(file.begin(), file.end(), bytes.begin(), bytes.end()); found != file.end()) {
            machine->disk().flip_bit(path, 8 * static_cast<std::uint64_t>(found - file.begin()));
            world_.oracles[topic].was_damaged = true;
        }
    }
}

// — a turn —

void ReplicaEnd::take_answers() {
    const Time now = parts_.world.clock.now();
    world_.store.advance(now);
    std::erase_if(pending_, [&](const SimRecordStore::Pending& pending) {
        if (pending.answered_at <= now) {
            replication().answer(*pending.answer);
        }
        return pending.answered_at <= now;
    });
}

void ReplicaEnd::on_dropped(const std::string& topic, NumberRange range) {
    const std::map<std::uint64_t, std::int64_t>& droppable_ns = submitting_.at(topic).droppable_ns;
    for (std::uint64_t number = range.first; number <= range.last; ++number) {
        const auto found = droppable_ns.find(number);
        const bool may = found != droppable_ns.end() &&
                         found->second <= static_cast<std::int64_t>(time_of_day(parts_.world.clock.now()));
        expect(topic, may ? "" : fmt::format("its submission {} is dropped for no reason", number));
    }
    expect(topic, world_.oracles[topic].on_dropped(name(), process_, range));
}

void ReplicaEnd::check() {
    for (auto& entry : submitting_) {  // a leader on this node may commit later ones before the event comes
        entry.second.submitter->reports().visit_new(entry.second.reports_seen, [&](const auto& it) {
            if (it.is_dropped) {
                world_.oracles[entry.first].on_reported(name(), {it.first, it.last});
            }
        });
    }
    for (auto& [topic, watching] : watching_) {
        check_replica(topic, watching);
    }
    replication().check_invariants();
}

void ReplicaEnd::check_replica(const std::string& topic, Watching& watching) {
    ReplicaOracle& oracle = world_.oracles[topic];
    if (const topics::replicas::ReplicaLog& log = replication().replica_of(topic)->log(); log.is_ready()) {
        oracle.retired_below = std::max(oracle.retired_below, log.stage().journal->oldest.load());
    }
    const auto check_keys = [&](const topics::Topic& shown) {
        for (const std::uint64_t key : oracle.keys_before(shown.epoch, shown.journal->first)) {
            expect(topic, shown.writer.has_key(key) ? "" : fmt::format("it has no initial value for key {}", key));
        }
    };
    for (const topics::Topic* const shown : parts_.manager.publishing().table.topics()) {
        if (shown->name != topic || shown->settings.role != topics::Role::replicated) {
            continue;
        }
        if (std::exchange(watching.label, shown->label) != shown->label) {
            oracle.on_histories(shown->journal->epochs);
            watching.reader.read(shown->writer.view(), {.first = shown->journal->first});
            watching.is_offered = false;
        }
        if (!shown->replica.is_withheld && !shown->replica.is_restoring && !std::exchange(watching.is_offered, true) &&
            !oracle.was_damaged && !oracle.was_forced) {
            check_keys(*shown);
        }
        for (replicas::RecordReader& reader = watching.reader; reader.has_next();) {
            const std::byte* const record = reader.record();
            expect(topic, record != nullptr ? oracle.on_record(shown->epoch, reader.number(), record) : "");
            reader.pop(record != nullptr ? protocol::topics::word_of(record).size() : 0);
        }
    }
    expect(topic, world_.copies.at(topic).on_poll(parts_.node, *replication().replica_of(topic), record_of(topic)));
}

bool ReplicaEnd::handle(const topics::Item& item) {
    using Kind = topics::Item::Kind;
    const std::string topic(parts_.manager.name_of(item.label));
    if (item.kind == Kind::leader_down || item.kind == Kind::leader_up) {
        const bool is_news =
            item.kind == Kind::leader_down ? leaderless_.insert(item.label).second : leaderless_.erase(item.label) != 0;
        expect(topic, is_news ? "" : "it is told the same about the leader twice");
        return true;
    }
    if (item.label < topics::kOwnLabel) {
        const bool is_replicated =
            item.label != 0 && parts_.manager.subscribing().feeds.all()[item.label - 1].is_replicated;
        const auto service = serving_.find(topic);
        if (is_replicated && reading_.contains(topic) && (service == serving_.end() || service->second.is_reading())) {
            on_feed_item(topic, item);
        }
        return is_replicated;
    }
    if (const auto results = world_.oracles.find(topic);
        results != world_.oracles.end() && results->second.causes != nullptr && !submitting_.contains(topic)) {
        on_service_item(topic, item);
    } else if (item.kind == Kind::dropped) {
        on_dropped(topic, {item.number, item.second});
    } else if (item.kind == Kind::submitter_ready && submitting_.contains(topic)) {
        ReplicaOracle& oracle = world_.oracles[topic];
        expect(topic, item.second != 0 ? oracle.on_forgotten(name()) : oracle.on_ready(name(), item.number - 1));
    } else if (item.kind == Kind::unsubmitted) {
        ReplicaOracle& oracle = world_.oracles[topic];
        oracle.on_reported(name(), {item.number, item.second});
        expect(topic,
               is_stopping_ || oracle.was_forced || oracle.was_damaged ? "" : "submissions are reported for no reason");
    }
    return parts_.manager.publishing().table.labelled(item.label)->settings.role != topics::Role::plain;
}

void ReplicaEnd::on_service_item(const std::string& topic, const topics::Item& item) {
    using Kind = topics::Item::Kind;
    ReplicaOracle& oracle = world_.oracles[topic];
    const bool was_forced = oracle.was_forced || oracle.causes->was_forced;
    if (item.kind == Kind::results_missing) {
        oracle.on_results_missing({item.number, item.second});
        expect(topic, was_forced ? "" : "results are reported as missing, but no leader was forced");
    } else if (item.kind == Kind::results_differ) {
        expect(topic, fmt::format("equal results of cause {} are reported as differing", item.number));
    } else if (item.kind == Kind::submitter_ready && item.second != 0) {
        expect(topic, oracle.on_forgotten(std::string(replicas::kServicePrefix) + kSimulatedService));
    } else if (item.kind == Kind::closed) {
        leaderless_.erase(item.label);
    } else if (item.kind == Kind::unsubmitted) {
        const bool has_ended = std::ranges::any_of(serving_, [](const auto& it) { return it.second.has_ever_ended(); });
        expect(topic, is_stopping_ || was_forced || has_ended ? "" : "results are reported for no reason");
    }
}

void ReplicaEnd::on_feed_item(const std::string& topic, const topics::Item& item) {
    using Kind = topics::Item::Kind;
    Reading& reading = reading_[topic];
    ReplicaOracle& oracle = world_.oracles[topic];
    if (item.is_message() || item.kind == Kind::gap) {
        expect(topic, item.number == reading.next && reading.has_started
                          ? ""
                          : fmt::format("it gets {}, where {} is due", item.number, reading.next));
        expect(topic,
               item.is_message()
                   ? oracle.on_record(
                         reading.history, item.number,
                         item.bytes -
                             protocol::topics::RecordWord::of(0, item.kind == Kind::keyed_message).message_offset())
                   : world_.copies.at(topic).on_gap(reading.history, {item.number, item.second}));
        parts_.world.replicated_delivered += item.is_message() ? 1U : 0U;
        reading.next = (item.is_message() ? item.number : item.second) + 1;
    } else if (item.kind == Kind::rewound) {
        expect(topic, oracle.was_forced
                          ? ""
                          : fmt::format("messages from {} on are rewound, but no leader was forced", item.number));
        reading.next = item.number;
    } else if (item.kind == Kind::started) {
        const bool is_first = reading.history == 0;
        const bool goes_on = is_first ? item.number <= oracle.retired_below
                                      : item.number == reading.next &&
                                            oracle.agree(reading.history, item.second, item.number) &&
                                            (!reading.has_started || item.second != reading.history);
        expect(topic,
               goes_on ? "" : fmt::format("it starts at {}, having had all before {}", item.number, reading.next));
        reading = {item.second, item.number, true};
    } else if (item.kind == Kind::publisher_denied || item.kind == Kind::subscription_denied) {
        return expect(topic, parts_.world.has_permissions ? "" : "its subscriber is denied, but there are no rules");
    } else {
        expect(topic, fmt::format("its subscriber gets an event of kind {}", static_cast<int>(item.kind)));
    }
    if (const auto service = serving_.find(topic);
        service != serving_.end() && (item.kind == Kind::gap || item.kind == Kind::rewound)) {
        service->second.end(item.kind == Kind::gap && (oracle.was_damaged || oracle.may_lack_state));
        parts_.manager.cancel(service->second.subscription);
        leaderless_.erase(item.label);
    }
    world_.positions[{parts_.node, topic}] = {name(), topic, reading.history, reading.next};
}

void ReplicaEnd::serve(Time local) {
    for (auto& [topic, service] : serving_) {
        Reading& reading = reading_.at(topic);
        expect(topic, service.serve(local, reading.history, reading.next));
        if (const std::optional<replicas::SnapshotId> start = service.take_start()) {
            reading = {start->history, start->number + 1};
            service.subscription =
                parts_.manager.subscribe(local, {.pattern = topic,
                                                 .from_first = true,
                                                 .positions = {{name(), topic, reading.history, reading.next}},
                                                 .wants_replay = true});
        }
    }
}

void ReplicaEnd::submit(Time local, bool has_room) {
    if (!is_stopping_) {
        serve(local);
    }
    const auto now_ns = static_cast<std::int64_t>(time_of_day(parts_.world.clock.now()));
    for (auto& [topic, it] : submitting_) {
        ReplicaOracle& oracle = world_.oracles[topic];
        if (const std::uint64_t committed = it.submitter->committed();
            !parts_.manager.has_items() && !is_stopping_ && std::exchange(it.checked, committed) != committed) {
            expect(topic, oracle.on_committed(name(), committed));
        }
        watch_link(it);
        it.is_held = it.is_held && !has_room;
        for (auto& [deed, due] : it.jobs) {
            for (; deed.count != 0 && due <= local && !it.is_held && !is_stopping_;
                 --deed.count, due = local + deed.every) {
                const std::optional<std::uint64_t> key =
                    deed.keys != 0 ? std::optional(deed.count % deed.keys) : std::nullopt;
                const topics::Refusal refusal = parts_.manager.publishing().writer.make_room(*it.log, deed.size, key);
                if (refusal != topics::Refusal::none) {
                    it.is_held = refusal == topics::Refusal::held;
                    deed.count = it.is_held ? deed.count : 0;
                    break;
                }
                const std::int64_t life_ns = it.submitter->terms().expire_after.ns();
                if (life_ns != 0) {
                    it.droppable_ns[it.log->writer.next_number()] = now_ns + life_ns / 2;
                }
                fill_content(oracle.on_accepted(name(), process_, it.log->writer.next_number(), deed.size,
                                                life_ns != 0 ? now_ns + life_ns : INT64_MAX),
                             {it.log->writer.message_of(protocol::topics::RecordWord::of(deed.size, key.has_value())),
                              deed.size});
                parts_.manager.publishing().writer.commit(*it.log, deed.size, key, now_ns);
                ++parts_.world.accepted;
            }
        }
        std::erase_if(it.jobs, [this](const Job& job) { return job.deed.count == 0 || is_stopping_; });
    }
}

Time ReplicaEnd::deadline(Time local) const {
    Time next = Time::never();
    for (const SimRecordStore::Pending& pending : pending_) {
        next = earlier(next, local + (pending.answered_at - parts_.world.clock.now()));
    }
    for (const auto& [topic, it] : submitting_) {
        for (const Job& job : it.jobs) {
            next = it.is_held ? next : earlier(next, job.due);
        }
    }
    for (const auto& [topic, service] : serving_) {
        next = is_stopping_ ? next : earlier(next, service.deadline());
    }
    return next;
}

// — what is known —

const char* ReplicaEnd::owed() const {
    if (!leaderless_.empty()) {
        return "hearing of a leader";
    }
    for (const auto& [topic, it] : submitting_) {
        if (!it.jobs.empty() || !it.submitter->is_drained()) {
            return "its submissions";
        }
    }
    const auto is_unlisted = [this](const std::string& topic) {
        return record_of(topic) != nullptr && std::ranges::count(record_of(topic)->replicas, name()) == 0;
    };
    const auto lacks_snapshots = [&](const std::string& topic) {
        return serving_.contains(topic) && (is_unlisted(topic) || serving_.at(topic).has_stopped());
    };
    for (const auto& [topic, reading] : reading_) {
        const ReplicaOracle& oracle = world_.oracles[topic];
        if ((reading.history != oracle.history() || reading.next <= oracle.committed()) && !lacks_snapshots(topic)) {
            return "the committed messages";
        }
    }
    for (const auto& [topic, service] : serving_) {
        if (const char* const owed = lacks_snapshots(topic) ? nullptr : service.owed(reading_.at(topic).next)) {
            return owed;
        }
    }
    for (const auto& [topic, watching] : watching_) {
        const replicas::Record* const record = record_of(topic);
        const replicas::Replica& replica = *replication().replica_of(topic);
        if (is_unlisted(topic)) {
            continue;
        }
        const TopicEnd* const leader =
            record != nullptr ? parts_.world.ends[static_cast<std::size_t>(
                                    std::ranges::find(parts_.world.names, record->leader) - parts_.world.names.begin())]
                              : nullptr;
        if (leader == nullptr || leader->replicas() == nullptr || !leader->replicas()->leads(topic)) {
            return "finding a leader";
        }
        if (!is_in_sync(topic) || replica.log().epoch() != record->epoch || !replica.log().shown().is_open() ||
            replica.log().shown().last() != world_.oracles[topic].committed() ||
            replica.log().shown().last() + 1 != replica.log().next()) {
            return "its replica";
        }
    }
    for (const auto& [topic, it] : submitting_) {
        if (const ReplicaOracle& oracle = world_.oracles[topic];
            it.submitter->first() != 0 &&
            !oracle.accounts_for(name(), process_, {it.submitter->first(), it.submitter->committed()})) {
            return "hearing of its lost submissions";
        }
    }
    return nullptr;
}

std::uint64_t ReplicaEnd::committed(const std::string& topic) const {
    if (const auto reading = reading_.find(topic); reading != reading_.end()) {
        return reading->second.next - 1;
    }
    return watching_.contains(topic) ? replication().replica_of(topic)->commit() : 0;
}

bool ReplicaEnd::leads(const std::string& topic) const {
    return watching_.contains(topic) && replication().replica_of(topic)->leads();
}

bool ReplicaEnd::is_in_sync(const std::string& topic) const {
    const replicas::Record* const record = record_of(topic);
    return watching_.contains(topic) && record != nullptr &&
           record->is_in_sync(replication().replica_of(topic)->member());
}

}  // namespace bowline::sim
