// Part of Topics: the memory, the disk and the record store of replicated topics.
#include "engine/config/replicas.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "engine/config/paths.hpp"
#include "engine/errors.hpp"
#include "engine/replicas/deferred_thread.hpp"
#include "engine/replicas/store_thread.hpp"
#include "engine/state.hpp"
#include "engine/topics/topics.hpp"
#include "engine/topics/with_heartbeats.hpp"
#include "os/entropy.hpp"
#include "os/prefault.hpp"
#include "os/wall_clock.hpp"
#include "protocol/topics/names.hpp"
#include "topics/replicas/replication.hpp"

namespace bowline::engine {

namespace replicas = topics::replicas;

struct ReplicaThreads {
    std::optional<StoreThread> store;
    std::optional<DeferredThread> deferred;  ///< with `prefault`. It asks the store, so it ends first
};

replicas::Replication& Topics::use_replication(detail::EngineState& engine) {
    if (manager_.replication() == nullptr) {
        const auto next = std::make_shared<Memories>();
        const auto allocate = [this, next](const std::string& name, const topics::TopicSettings& settings) {
            const os::PrefaultScope prefaulting(prefaults_);
            const Result<OwnLogs::Memory> memory = settings.role == topics::Role::replicated
                                                       ? add_log(name, settings.shape, true)
                                                       : private_log(settings.shape);
            next->front() = memory ? *memory : OwnLogs::Memory();
            return next->front().bytes;
        };
        manager_.begin_replication(
            {.allocate = allocate,
             .adopt = [this, next, &engine](topics::Topic& topic) { adopt(engine, topic, std::exchange(*next, {})); },
             .wake = [this] { static_cast<void>(on_published()); },
             .ask_store = [this](replicas::StoreRequest request) { replica_threads_->store->ask(std::move(request)); },
             .entropy = [] { return os::entropy(); },
             .wall_ns = [] { return os::unix_time_ns(); },
             .log = manager_.context().guard.hooks.log,
             .defers_work = prefaults_});
    }
    return *manager_.replication();
}

Result<void> Topics::start_replicas(detail::EngineState& engine) {
    const Config& config = engine.config;
    replicas::Replication& replication = use_replication(engine);
    BOWLINE_TRY(engine.journal->start(shared_state_, manager_.context().agenda.journal_bells()));
    journal_ = engine.journal.get();
    replica_threads_ = std::make_shared<ReplicaThreads>();
    replica_threads_->store.emplace(
        config.views == Config::Views::etcd ? make_etcd_store(with_files_in(starting_directory(), config))
                                            : make_folder_store(engine.runtime->host->folder()),
        [this, &replication](replicas::StoreAnswer answer) {
            replication.answer(std::move(answer));
            alarm_.ring();
        },
        engine.background_cpus);
    std::map<std::string, std::vector<std::pair<replicas::ReplicaSettings, replicas::OpenedCopy>>> groups;
    for (ReplicaList& list : own_replica_lists(config)) {
        if (!manager_.context().guard.rules().may_replicate(config.name, list.topic)) {
            return Error{
                Error::Kind::configuration,
                fmt::format(
                    "this node is a replica of '{}', but may not publish it; add '{}' to `replicate` in the first "
                    "[[permission]] that matches it",
                    list.topic, config.name)};
        }
        const auto is_in = [&](const std::vector<std::string>& patterns) {
            return std::ranges::any_of(
                patterns, [&](const std::string& it) { return protocol::topics::matches(it, list.topic); });
        };
        const bool is_synced = !is_in(config.replicas_in_memory);
        auto opened = run_with_heartbeats(engine, [&] {
            return replicas::open_copy(journal_->journal(), list.topic, is_synced, os::entropy(),
                                       static_cast<std::uint64_t>(os::unix_time_ns()));
        });
        if (!opened) {
            return error_of(opened.fault());
        }
        replicas::ReplicaSettings settings{.topic = list.topic,
                                           .replicas = std::move(list.replicas),
                                           .failover_after = protocol::Duration::ns(config.failover_after_ns),
                                           .in_sync_min = config.in_sync_min,
                                           .is_synced = is_synced,
                                           .keys_max = config.replica_keys_max,
                                           .is_low_priority = config.replica_priority == Config::ReplicaPriority::low,
                                           .retains_since_snapshot = is_in(config.journal_retain_since_snapshot)};
        if (const std::string group = group_of(config, list.topic); !group.empty()) {
            groups[group].emplace_back(std::move(settings), *std::move(opened));
        } else {
            const std::lock_guard lock(manager_.context().lock);
            replication.add_replica(clock_.now(), std::move(settings), journal_->journal(), *std::move(opened));
        }
    }
    for (auto& [name, topics] : groups) {
        const std::lock_guard lock(manager_.context().lock);
        replication.add_group(clock_.now(), name, std::move(topics), journal_->journal());
    }
    if (prefaults_) {
        replica_threads_->deferred.emplace(replication, engine.background_cpus);
    }
    return {};
}

Result<topics::Topic*> Topics::add_submissions(detail::EngineState& engine, Wanted wanted, Memories& memories) {
    Result<OwnLogs::Memory> memory = private_log(wanted.settings.shape);
    BOWLINE_TRY(memory);
    memories[0] = *std::move(memory);
    replicas::Replication& replication = use_replication(engine);
    topics::Topic& log =
        manager_.publish(clock_.now(), std::move(wanted.name), std::move(wanted.settings), memories[0].bytes, 0);
    const std::lock_guard lock(manager_.context().lock);
    replication.add_submitter(log, std::move(wanted.terms));
    return &log;
}

void Topics::give_up_submissions() {
    if (replicas::Replication* const replication = manager_.replication()) {
        const std::lock_guard lock(manager_.context().lock);
        replication->give_up();
    }
}

void Topics::end_replicas() {
    if (replica_threads_ != nullptr) {
        replica_threads_->deferred.reset();
        manager_.replication()->end();
        replica_threads_.reset();
    }
}

replicas::Figures Topics::replication_figures() const {
    const std::lock_guard lock(manager_.context().lock);
    return manager_.replication() != nullptr ? manager_.replication()->figures() : replicas::Figures();
}

Result<void> Topics::carry_out(const std::shared_ptr<replicas::Order>& order) {
    if (manager_.replication() == nullptr) {
        return usage_error("this node is not a replica; ask one that the setting 'replicas' lists");
    }
    manager_.replication()->order(order);
    alarm_.ring();
    for (const auto latest = std::chrono::steady_clock::now() + std::chrono::seconds(5); !order->is_done;) {
        if (std::chrono::steady_clock::now() > latest) {
            order->is_withdrawn = true;
            return system_error("the node's program does not poll, so its replica does nothing");
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    return order->refusal.empty() ? Result<void>()
                                  : system_error(fmt::format("topic '{}': {}", order->topic, order->refusal));
}

}  // namespace bowline::engine
