#include "engine/topics/replicas.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "bowline/clock.hpp"
#include "engine/config/paths.hpp"
#include "engine/config/replicas.hpp"
#include "engine/errors.hpp"
#include "engine/observe/log.hpp"
#include "engine/replicas/etcd_probe.hpp"
#include "engine/replicas/etcd_store.hpp"
#include "engine/replicas/store_thread.hpp"
#include "engine/simulation/simulated_machine.hpp"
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

struct Replicas::Threads {
    std::atomic<bool> has_history = false;  ///< see make_etcd_store()
    std::optional<StoreThread> store;
    std::optional<EtcdProbe> probe;
    /// With `prefault`, for the replicas' DeferredWork. The owner may not wake it, so it looks regularly. It is not the
    /// StoreThread, which can wait for seconds. It asks the store, so it ends first.
    std::optional<Task> deferred;
};

replicas::Replication& Replicas::use_replication() {
    if (topics_.manager.replication() == nullptr) {
        const auto next = std::make_shared<Publishers::Memories>();
        const auto allocate = [this, next](const std::string& name, const topics::TopicSettings& settings) {
            const os::PrefaultScope prefaulting(topics_.prefaults);
            const Result<OwnLogs::Memory> memory = settings.role == topics::Role::replicated
                                                       ? topics_.publishers.add_log(name, settings.shape, true)
                                                       : Publishers::private_log(settings.shape);
            next->log = memory ? *memory : OwnLogs::Memory();
            return next->log.bytes;
        };
        topics_.manager.begin_replication(
            {.allocate = allocate,
             .adopt = [this, next](topics::Topic& topic) { topics_.publishers.adopt(topic, std::exchange(*next, {})); },
             .wake = topics_.poll.publication_hook(),
             .ask_store = [this](replicas::StoreRequest request) { threads_->store->ask(std::move(request)); },
             .entropy = [] { return os::entropy(); },
             .wall_ns = [] { return os::unix_time_ns(); },
             .log = make_log_sink(engine_.logger),
             .defers_work = topics_.prefaults});
    }
    return *topics_.manager.replication();
}

Result<void> Replicas::start() {
    const Config& config = engine_.config;
    replicas::Replication& replication = use_replication();
    BOWLINE_TRY(engine_.journal->start(topics_.shared_state, topics_.publisher_calls().journal_bells()));
    topics_.poll.journal = engine_.journal.get();
    threads_ = std::make_shared<Threads>();
    threads_->store.emplace(
        engine_.machine() != nullptr          ? engine_.machine()->open_record_store(config)
        : config.views == Config::Views::etcd ? make_etcd_store(with_files_in(starting_directory(), config),
                                                                threads_->has_history, make_log_sink(engine_.logger))
                                              : make_folder_store(engine_.runtime->host->folder()),
        [this, &replication](replicas::StoreAnswer answer) {
            replication.answer(std::move(answer));
            engine_.owner.alarm->ring();
        },
        engine_.background);
    if (engine_.machine() == nullptr && config.views == Config::Views::etcd) {
        threads_->probe.emplace(
            with_files_in(starting_directory(), config), make_log_sink(engine_.logger),
            [&replication](std::vector<std::string> risks) { replication.set_risks(std::move(risks)); },
            engine_.background);
    }
    std::map<std::string, std::vector<std::pair<replicas::ReplicaSettings, replicas::OpenedCopy>>> groups;
    for (ReplicaList& list : own_replica_lists(config)) {
        if (!topics_.publisher_calls().permissions().may_replicate(config.name, list.topic)) {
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
        auto opened = run_with_heartbeats(engine_, [&] {
            return replicas::open_copy(topics_.poll.journal->journal(), list.topic, is_synced, os::entropy(),
                                       static_cast<std::uint64_t>(os::unix_time_ns()));
        });
        if (!opened) {
            return error_of(opened.fault());
        }
        if (opened->state.in_sync_among != 0 || opened->committed != 0 || !opened->loss.empty()) {
            threads_->has_history = true;
        }
        replicas::ReplicaSettings settings{
            .topic = list.topic,
            .replicas = std::move(list.replicas),
            .failover_after = protocol::Duration::ns(config.failover_after_ns),
            .in_sync_min = config.in_sync_min,
            .is_synced = is_synced,
            .keys_max = config.replica_keys_max,
            .keyed_message_max = config.replica_keyed_message_max,
            .is_low_priority = config.replica_priority != Config::ReplicaPriority::normal,
            .observes = config.replica_priority == Config::ReplicaPriority::observer,
            .retains_since_snapshot = is_in(config.journal_retain_since_snapshot)};
        if (const std::string group = group_of(config, list.topic); !group.empty()) {
            groups[group].emplace_back(std::move(settings), *std::move(opened));
        } else {
            topics_.replica_calls().add_replica(engine_.clock.now(), {std::move(settings), *std::move(opened)},
                                                topics_.poll.journal->journal());
        }
    }
    for (auto& [name, topics] : groups) {
        topics_.replica_calls().add_group(engine_.clock.now(), name, std::move(topics),
                                          topics_.poll.journal->journal());
    }
    if (topics_.prefaults) {
        threads_->deferred.emplace(engine_.background, Task::Kind{"bowline-replica"}).start([&replication] {
            replication.finish_deferred_work();
            return Task::Pause{protocol::Duration::ms(5), true};
        });
    }
    return {};
}

Result<topics::Topic*> Replicas::add_submissions(Publishers::Wanted wanted, Publishers::Memories& memories) {
    Result<OwnLogs::Memory> memory = Publishers::private_log(wanted.settings.shape);
    BOWLINE_TRY(memory);
    memories.log = *std::move(memory);
    use_replication();
    topics::Topic& log = topics_.manager.publish(engine_.clock.now(), std::move(wanted.name),
                                                 std::move(wanted.settings), memories.log.bytes, 0);
    topics_.replica_calls().add_submitter(log, std::move(wanted.terms));
    return &log;
}

void Replicas::end() {
    if (threads_ != nullptr) {
        threads_->deferred.reset();
        topics_.manager.replication()->end();
        threads_.reset();
    }
}

Result<void> Replicas::carry_out(const std::shared_ptr<replicas::Command>& command) {
    if (topics_.manager.replication() == nullptr) {
        return usage_error("this node is not a replica; ask one that the setting 'replicas' lists");
    }
    topics_.manager.replication()->command(command);
    engine_.owner.alarm->ring();
    for (const auto latest = steady_now() + std::chrono::seconds(5); !command->is_done;) {
        if (steady_now() > latest) {
            command->is_withdrawn = true;
            return system_error("the node's program does not poll, so its replica does nothing");
        }
        if (SimulatedMachine* const machine = engine_.machine()) {
            machine->sleep_beside_program(protocol::Duration::ms(1));
        } else {
            std::this_thread::sleep_for(std::chrono::milliseconds(1));
        }
    }
    return command->refusal.empty() ? Result<void>()
                                    : system_error(fmt::format("topic '{}': {}", command->topic, command->refusal));
}

}  // namespace bowline::engine
