#include "engine/group.hpp"

#include <string>

#include "bowline/peer_group.hpp"
#include "dataplane/process/memory_limit.hpp"
#include "engine/state.hpp"

namespace bowline {

using dataplane::PeerIndex;
using detail::Conversation;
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

/// Whether the caller is the group's thread, which the first to ask becomes.
[[gnu::always_inline]] inline bool enter_group(EngineState& engine, Group& group) {
    const void* thread = group.thread.load(std::memory_order_relaxed);
    if (thread == nullptr && !detail::is_inherited() &&
        group.thread.compare_exchange_strong(thread, detail::thread_token())) {
        thread = detail::thread_token();
        for (const PeerIndex index : group.members) {
            engine.peers[index]->thread.store(thread, std::memory_order_release);
        }
    }
    return thread == detail::thread_token();
}

Result<void> make_group_waiter(EngineState& engine, Group& group) try {
    if (!enter_group(engine, group)) {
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
    return dataplane::process::no_memory();
}

}  // namespace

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
    if (engine.conversation->in_poll) {
        return misuse("called from within a handler: return from it first");
    }
    if (names.empty()) {
        return misuse("a group needs at least one peer");
    }
    Result<std::vector<PeerIndex>> members = find_members(engine, names);
    if (!members) {
        return members.error();
    }
    // The last batch may hold a report for every member.
    const std::size_t batch_most = std::max(EngineState::kBatchMost, members->size());
    auto group = std::make_unique<Group>(*std::move(members), engine.lines(), engine.peers, batch_most);
    engine.give(group->members, group->conversation, nullptr);
    engine.conversation->application.release(group->members);
    engine.open_groups.fetch_add(1, std::memory_order_relaxed);
    return PeerGroup(state_, std::move(group));
} catch (const std::bad_alloc&) {
    return dataplane::process::no_memory();
}

PeerGroup::PeerGroup(std::shared_ptr<EngineState> engine, std::unique_ptr<Group> group)
    : engine_(std::move(engine)), group_(std::move(group)) {}
PeerGroup::PeerGroup(PeerGroup&& other) noexcept = default;

PeerGroup& PeerGroup::operator=(PeerGroup&& other) noexcept {
    PeerGroup taken(std::move(other));
    engine_.swap(taken.engine_);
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
    if (group_->waiter != nullptr) {
        group_->waiter->close();
    }
    engine_->give(group_->members, *engine_->conversation, engine_->owner);
    engine_->alarm->ring();  // for what the group has left unread
    group_.reset();
    // After this the engine's memory may be freed, by the owner's stop or when this object drops its pointer.
    engine_->open_groups.fetch_sub(1, std::memory_order_release);
}

std::span<const detail::Item> PeerGroup::begin_poll(std::size_t limit) {
    if (!enter_group(*engine_, *group_)) [[unlikely]] {
        return {};
    }
    // Load this first: if the engine has already ended, the read below sees everything that is left.
    const bool has_ended = engine_->has_ended.load(std::memory_order_acquire);
    Conversation& conversation = group_->conversation;
    const std::span<const detail::Item> items = conversation.begin_poll(limit);
    if (!has_ended || !items.empty() || group_->is_over) [[likely]] {
        return items;
    }
    group_->is_over = true;
    return conversation.report_unseen(group_->members);
}

void PeerGroup::end_poll() {
    if (group_->thread.load(std::memory_order_relaxed) == detail::thread_token()) [[likely]] {
        group_->conversation.end_poll();
        if (group_->waiter != nullptr) [[unlikely]] {
            group_->waiter->after_poll();
        }
    }
}

Result<int> PeerGroup::descriptor() {
    const Result<void> made = make_group_waiter(*engine_, *group_);
    return made ? Result<int>(group_->waiter->descriptor()) : made.error();
}

Result<bool> PeerGroup::wait(std::chrono::nanoseconds timeout) {
    const Result<void> made = make_group_waiter(*engine_, *group_);
    return made ? group_->waiter->wait(timeout) : made.error();
}

bool PeerGroup::is_over() const { return group_->is_over || detail::is_inherited(); }

std::vector<Peer> PeerGroup::peers() const {
    std::vector<Peer> peers;
    for (const PeerIndex index : group_->members) {
        peers.push_back(Peer(engine_->peers[index]));
    }
    return peers;
}

}  // namespace bowline
