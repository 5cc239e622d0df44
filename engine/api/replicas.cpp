// The calls that only replicated topics have: withdrawing, causes and snapshots.
#include <algorithm>
#include <memory>
#include <new>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "bowline/topic.hpp"
#include "engine/api/use_topics.hpp"
#include "engine/errors.hpp"
#include "engine/state.hpp"
#include "engine/topics/long_copy.hpp"
#include "engine/topics/topics.hpp"
#include "os/memory_limit.hpp"
#include "protocol/topics/names.hpp"
#include "topics/replicas/replication.hpp"

namespace bowline {
namespace {

/// `call` returns the submitter's refusal, or an empty string.
template <typename Call>
Result<void> with_submitter(detail::PublisherState* state, const char* verb, Call call) try {
    BOWLINE_TRY(detail::check_running_topic(state));
    const std::string refusal =
        state->submitter != nullptr ? call(*state->submitter) : "it was published without the option submit";
    if (!refusal.empty()) {
        return Error{Error::Kind::misuse,
                     fmt::format("cannot {} {}: {}", verb, detail::in_quotes(state->name), refusal)};
    }
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<topics::replicas::Replica*> own_replica(detail::EngineState* engine, std::string_view topic) {
    BOWLINE_TRY(detail::check_running_handle(engine));
    engine::Topics* const topics = engine->topics.get();
    const topics::replicas::Replication* const replication =
        topics != nullptr ? topics->manager.replication() : nullptr;
    topics::replicas::Replica* const replica = replication != nullptr ? replication->replica_of(topic) : nullptr;
    if (replica == nullptr) {
        return Error{Error::Kind::misuse,
                     fmt::format("only a replica of {} has its snapshots: list '{}' for it in the setting 'replicas'",
                                 detail::in_quotes(topic), engine->config.name)};
    }
    return replica;
}

/// A new replica's subscription may read another replica, and be ahead of its own.
bool has_reached(const topics::replicas::Replica& replica, topics::SubscriberCalls subscriptions,
                 const TopicPosition& position) {
    const topics::replicas::Epochs& histories = replica.log().summary().histories();
    return subscriptions.has_read(position.topic, position.epoch, position.next) ||
           (std::ranges::count(histories, position.epoch, &topics::replicas::Epoch::epoch) != 0 &&
            position.next - 1 <= replica.commit());
}

}  // namespace

Result<void> Publisher::withdraw(std::uint64_t first, std::uint64_t last) {
    BOWLINE_TRY(
        with_submitter(state_, "withdraw from", [&](auto& submitter) { return submitter.withdraw(first, last); }));
    detail::wake_for_topics(state_->engine);
    return {};
}

Result<void> Publisher::set_cause(std::uint64_t cause) {
    return with_submitter(state_, "set a cause in", [cause](auto& submitter) { return submitter.set_cause(cause); });
}

Result<void> Publisher::set_input(std::string_view topic) {
    return with_submitter(state_, "set the input of", [topic](auto& submitter) {
        const char* const fault = protocol::topics::fault_of_name(topic);
        return fault != nullptr ? fmt::format("the name {} {}", detail::in_quotes(topic), fault)
                                : submitter.set_input(topic);
    });
}

bool Publisher::is_committed(std::uint64_t number) const {
    return state_ != nullptr && state_->submitter != nullptr && state_->engine.owner.is_caller() &&
           state_->submitter->is_committed(number);
}

Result<void> Engine::save_snapshot(const TopicPosition& position, std::span<const std::byte> state) {
    return save_snapshot_without_copy(position, state, nullptr);
}

Result<void> Engine::save_snapshot_without_copy(const TopicPosition& position, std::span<const std::byte> state,
                                                std::shared_ptr<const void> owner) try {
    const Result<topics::replicas::Replica*> replica = own_replica(state_.get(), position.topic);
    BOWLINE_TRY(replica);
    topics::TopicManager& manager = state_->topics.get()->manager;
    engine::LongCopy copy(*state_->runtime->workers, state_->config);
    const std::string refusal =
        position.next < 2 ? "the state before the first message needs none; save it after a message"
        : !has_reached(**replica, topics::SubscriberCalls(manager), position)
            ? fmt::format(
                  "this node has not read message {} in epoch {:016x}; give the epoch of the last message that "
                  "the state includes, and its number plus 1",
                  position.next - 1, position.epoch)
            : (*replica)->snapshots().save({position.next - 1, position.epoch}, {state, std::move(owner)},
                                           manager.replication()->services(), [&copy] { copy.keep_alive(); });
    if (!refusal.empty()) {
        return Error{Error::Kind::misuse,
                     "cannot save a snapshot of " + detail::in_quotes(position.topic) + ": " + refusal};
    }
    detail::wake_for_topics(*state_);
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<void> Engine::report_snapshots(std::string_view topic) try {
    const Result<topics::replicas::Replica*> replica = own_replica(state_.get(), topic);
    BOWLINE_TRY(replica);
    (*replica)->snapshots().report();
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<std::optional<Snapshot>> Engine::load_snapshot(std::string_view topic) try {
    const Result<topics::replicas::Replica*> replica = own_replica(state_.get(), topic);
    BOWLINE_TRY(replica);
    std::optional<topics::replicas::Snapshots::Loaded> loaded =
        (*replica)->snapshots().load(state_->topics.get()->manager.replication()->services());
    if (!loaded) {
        if (state_->topics.get()->manager.deadline() == protocol::Time()) {
            detail::wake_for_topics(*state_);
        }
        return std::optional<Snapshot>();
    }
    return std::optional(Snapshot{{state_->config.name, std::string(topic), loaded->id.history, loaded->id.number + 1},
                                  std::move(loaded->state)});
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

}  // namespace bowline
