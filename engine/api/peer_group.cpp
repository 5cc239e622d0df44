#include "engine/api/peer_group.hpp"

#include <string>

#include "bowline/peer_group.hpp"
#include "engine/state.hpp"
#include "os/memory_limit.hpp"

namespace bowline {

using dataplane::PeerIndex;
using detail::EngineState;
using detail::Group;

namespace {

Error misuse(std::string message) { return {Error::Kind::misuse, std::move(message)}; }

/// Looks up the named peers, which must all belong to the owner.
Result<std::vector<PeerIndex>> find_members(EngineState& engine, std::span<const std::string_view> names) {
    std::vector<PeerIndex> members;
    for (const std::string_view name : names) {
        const Result<PeerIndex> index = engine.roster.find_or_expect(name);
        if (!index) {
            return index.error();
        }
        if (std::ranges::find(members, *index) != members.end()) {
            return Error{Error::Kind::configuration, "'" + std::string(name) + "' is named twice in the group"};
        }
        if (!engine.peers[*index]->on_its_thread()) {
            return misuse("peer '" + std::string(name) + "' is in another group: close that group first");
        }
        if (engine.senders.send_to(*engine.peers[*index])) {
            return misuse("peer '" + std::string(name) + "' has a sender: close it and poll first");
        }
        members.push_back(*index);
    }
    return members;
}

Result<void> make_group_waiter(Group* state) try {
    if (state == nullptr) {
        return detail::moved_from_error();
    }
    Group& group = *state;
    EngineState& engine = *group.engine;
    if (!detail::enter_group(group)) {
        return detail::not_owner_error("group");
    }
    if (group.waiter != nullptr) {
        return {};
    }
    auto made = std::make_unique<detail::Waiter>(engine, &group.conversation, std::make_shared<engine::Alarm>());
    const Result<void> opened = made->open();
    if (opened) {
        group.waiter = std::move(made);
    }
    return opened;
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

void close_group(std::unique_ptr<Group> group) {
    const std::shared_ptr<EngineState> engine = group->engine;
    if (group->waiter != nullptr) {
        group->waiter->close();
    }
    engine->give(group->members, *engine->conversation, engine->owner);
    engine->alarm->ring();  // for what the group has left unread
    group.reset();
    // After this the engine's memory may be freed, by the owner's stop or when this function drops its pointer.
    engine->open_groups.fetch_sub(1, std::memory_order_release);
}

}  // namespace

bool detail::enter_group(Group& group) {
    const void* thread = group.thread.load(std::memory_order_relaxed);
    if (thread == nullptr && !is_inherited() && group.thread.compare_exchange_strong(thread, thread_token())) {
        thread = thread_token();
        for (const PeerIndex index : group.members) {
            group.engine->peers[index]->thread.store(thread, std::memory_order_release);
        }
    }
    return thread == thread_token();
}

/// Transfers the peers to `thread`, which reaches them through `to`. Called by their previous owner.
void detail::EngineState::give(std::span<const PeerIndex> members, Conversation& to, const void* thread) {
    for (const PeerIndex index : members) {
        peers[index]->thread.store(nullptr, std::memory_order_relaxed);
        peers[index]->conversation = &to;
    }
    for (std::uint16_t number = 0; number < spread.workers(); ++number) {
        // Once a worker has answered, it no longer rings the old doorbells for these peers.
        workers[number]->ask([&](engine::DedicatedWorker::Worker& asked) {
            for (const PeerIndex index : members) {
                if (spread.owner(index) == number) {
                    asked.peer(index).application = &to.bells;
                }
            }
        });
    }
    for (const PeerIndex index : members) {
        to.bells.ring(index);  // pending work may have been signalled to the previous owner
        peers[index]->thread.store(thread, std::memory_order_release);
    }
}

Result<PeerGroup> Engine::open_group(std::span<const std::string_view> names) try {
    if (state_ == nullptr) {
        return detail::moved_from_error();
    }
    EngineState& engine = *state_;
    if (!engine.on_owner_thread()) {
        return detail::not_owner_error("engine");
    }
    if (engine.stop != EngineState::Stop::running) {
        return misuse("the engine is stopping or has stopped");
    }
    if (!engine.is_dedicated()) {
        return Error{Error::Kind::configuration,
                     "mode = inline: the thread that polls is the worker itself, and it owns all peers; set mode = "
                     "\"dedicated\" to have several threads"};
    }
    if (engine.conversation->batch.is_in_handler()) {
        return misuse("called from within a handler: return from it first");
    }
    engine.confirm();
    if (names.empty()) {
        return misuse("a group needs at least one peer");
    }
    Result<std::vector<PeerIndex>> members = find_members(engine, names);
    if (!members) {
        return members.error();
    }
    auto group =
        std::make_unique<Group>(state_, *std::move(members), engine.lines(), engine.peers, EngineState::kBatchMost);
    engine.give(group->members, group->conversation, nullptr);
    engine.conversation->application.release(group->members);
    engine.open_groups.fetch_add(1, std::memory_order_relaxed);
    return PeerGroup(std::move(group));
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

PeerGroup::PeerGroup(std::unique_ptr<Group> group) : group_(std::move(group)) {}
PeerGroup::PeerGroup(PeerGroup&& other) noexcept = default;

PeerGroup& PeerGroup::operator=(PeerGroup&& other) noexcept {
    PeerGroup taken(std::move(other));
    group_.swap(taken.group_);
    return *this;
}

PeerGroup::~PeerGroup() {
    if (group_ == nullptr) {
        return;
    }
    if (detail::is_inherited()) {
        // Not even freed: its thread may have been changing it at the moment of the fork.
        static_cast<void>(group_.release());
        return;
    }
    const detail::Batch& batch = group_->conversation.batch;
    if (batch.released.frame != nullptr &&
        (group_->thread != detail::thread_token() || batch.released.has_left(__builtin_frame_address(0), false))) {
        group_->thread = detail::thread_token();
        detail::recover_from_throw(*group_);
    }
    if (batch.is_in_handler()) {
        if (batch.released.frame != nullptr) {
            detail::note_orphan(*group_);
        }
        group_.release()->is_orphan = true;
    } else {
        close_group(std::move(group_));
    }
}

detail::Turn* detail::begin_turn(Group* state, std::size_t limit) {
    if (state == nullptr || !enter_group(*state) || state->conversation.batch.is_in_handler()) [[unlikely]] {
        return nullptr;
    }
    // Once the engine has ended, what can be read is all that is left.
    if (state->engine->has_ended.load(std::memory_order_acquire) && !state->is_over) [[unlikely]] {
        state->is_over =
            !state->conversation.application.has_unread() && !state->conversation.report_unseen(state->members);
    }
    return state->conversation.begin_poll(limit);
}

bool detail::end_turn(Group* state) {
    if (state->thread.load(std::memory_order_relaxed) != thread_token()) [[unlikely]] {
        return false;  // the handler has forked
    }
    state->conversation.end_poll();
    if (state->is_orphan) [[unlikely]] {
        close_group(std::unique_ptr<Group>(state));
    } else if (state->waiter != nullptr) [[unlikely]] {
        state->waiter->after_poll();
    }
    return false;
}

void detail::break_turn(Group* state) noexcept { end_turn(state); }

Result<int> PeerGroup::descriptor() {
    const Result<void> made = make_group_waiter(group_.get());
    return made ? Result<int>(group_->waiter->descriptor()) : made.error();
}

Result<bool> PeerGroup::wait(std::chrono::nanoseconds timeout) {
    const Result<void> made = make_group_waiter(group_.get());
    return made ? group_->waiter->wait(timeout, __builtin_frame_address(0)) : made.error();
}

bool PeerGroup::is_over() const { return group_ == nullptr || group_->is_over || detail::is_inherited(); }

std::vector<Peer> PeerGroup::peers() const {
    std::vector<Peer> peers;
    if (group_ == nullptr) {
        return peers;
    }
    for (const PeerIndex index : group_->members) {
        peers.push_back(Peer(group_->engine->peers[index]));
    }
    return peers;
}

}  // namespace bowline
