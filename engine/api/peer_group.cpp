#include "engine/api/peer_group.hpp"

#include <string>

#include "bowline/peer_group.hpp"
#include "engine/api/peer_slots.hpp"
#include "engine/errors.hpp"
#include "engine/state.hpp"
#include "engine/threads/dedicated_workers.hpp"
#include "engine/topics/topics.hpp"
#include "os/memory_limit.hpp"
#include "os/wall_clock.hpp"
#include "poll/poll.hpp"
#include "processor/processor.hpp"

namespace bowline {

using dataplane::PeerIndex;
using detail::EngineState;
using detail::Group;

namespace {

using GroupPath = engine::PollPath<engine::Poller::Kind::remote>;
using polling::Reason;

Error misuse(std::string message) { return {Error::Kind::misuse, std::move(message)}; }

/// Looks up the named peers, which must all belong to the owner.
Result<std::vector<PeerIndex>> find_members(EngineState& engine, std::span<const std::string_view> names) {
    std::vector<PeerIndex> members;
    for (const std::string_view name : names) {
        const Result<PeerIndex> index = engine.roster.find_or_expect(name);
        BOWLINE_TRY(index);
        if (std::ranges::find(members, *index) != members.end()) {
            return Error{Error::Kind::configuration, "'" + std::string(name) + "' is named twice in the group"};
        }
        if (!detail::enter_slot(engine.peers[*index])) {
            return misuse("peer '" + std::string(name) + "' is in another group: close that group first");
        }
        if (engine.owner.senders.send_to(engine.peers[*index])) {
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
    auto made = group.poller.make_waiter(
        {group.batch, group.alarm, [&engine] { return engine.stop.is_done(); }, engine.owner.sends});
    BOWLINE_TRY(made->open(engine.peers));
    group.waiter = std::move(made);
    group.poller.waiter = group.waiter.get();
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

/// See polling::Poll. Reason::stop means that the handler has destroyed the handle.
struct GroupThread : polling::Hooks {
    using Turn = detail::Turn;
    static constexpr bool kMayHaveTopics = false;

    explicit GroupThread(Group& of) : group(&of) {}

    [[nodiscard]] detail::Batch& batch() const { return group->batch; }
    [[nodiscard]] engine::TopicsPoller& topics() const { return group->engine->topics.get()->poll; }
    [[nodiscard]] engine::RemotePoller& peers() const { return group->poller; }
    [[nodiscard]] bool is_caller() const {
        return group->thread.load(std::memory_order_relaxed) == detail::thread_token();
    }
    [[nodiscard]] bool enter() const { return detail::enter_group(*group); }
    /// Once the engine has ended, what can be read is all that is left.
    void notice_end() const {
        if (group->engine->stop.threads_have_ended.load(std::memory_order_acquire) && !group->is_over) [[unlikely]] {
            group->is_over = !peers().has_unread() && !peers().report_unseen(group->members);
        }
    }
    Turn* begin_peers(std::size_t limit) const {
        notice_end();
        return GroupPath::begin_poll(peers(), limit);
    }
    void collect_peers(std::size_t limit) const { begin_peers(limit); }
    void end_peers() const { GroupPath::end_poll(peers()); }

    void before_waiting() const { group->waiter->after_poll(); }
    [[nodiscard]] bool feed_answers() const {
        return group->engine->stop.sends_accepted() && group->engine->answers.feed(peers());
    }
    void note_arrival(bool /*are_new*/) const { group->polled_ns = os::unix_time_ns(); }

    Group* group;
};

using GroupsPoll = polling::Poll<GroupThread>;

void close_group(std::unique_ptr<Group> group) {
    const std::shared_ptr<EngineState> engine = group->engine;
    detail::confirm(*group);
    if (group->waiter != nullptr) {
        group->waiter->close();
    }
    engine::DedicatedWorkers& workers = *engine->runtime->workers->dedicated();
    const void* const owner = engine->owner.shared_thread().load();
    workers.give(group->members, workers.owners_poller(), owner);
    if (engine->owner.shared_thread().load() != owner) {  // it has ended meanwhile
        for (const PeerIndex index : group->members) {
            engine->peers[index].on_thread_end(owner);
        }
    }
    if (engine->answers.are_kept()) {
        engine->owner.batch.reasons.set(Reason::answers);
        engine->owner.alarm->note_room();
    }
    engine->owner.alarm->ring();  // for what the peer group has left unread
    group.reset();
    // After this the engine's memory may be freed, by the owner's stop or when this function drops its pointer.
    engine->open_peer_groups.fetch_sub(1, std::memory_order_release);
}

}  // namespace

void detail::Group::on_threads_end() {
    thread = ended_thread_token();
    for (const PeerIndex index : members) {
        engine->peers[index].on_thread_end(thread_token());
    }
}

bool detail::enter_group(Group& group) {
    const void* thread = group.thread.load(std::memory_order_relaxed);
    if (thread == nullptr && !is_inherited() && group.thread.compare_exchange_strong(thread, thread_token())) {
        thread = thread_token();
        group.threads_end.watch_this_thread();
        for (const PeerIndex index : group.members) {
            group.engine->peers[index].thread.store(thread, std::memory_order_release);
        }
    }
    return thread == thread_token();
}

Result<PeerGroup> Engine::open_group(std::span<const std::string_view> names) try {
    BOWLINE_TRY(detail::check_running_handle(state_.get()));
    EngineState& engine = *state_;
    engine::DedicatedWorkers* const workers = engine.runtime->workers->dedicated();
    if (engine.machine() != nullptr) {
        return misuse("a simulated engine runs in inline mode, and has no peer groups: poll the engine itself");
    }
    if (workers == nullptr) {
        return Error{Error::Kind::configuration,
                     "mode = inline: the thread that polls is the worker itself, and it owns all peers; set mode = "
                     "\"dedicated\" to have several threads"};
    }
    if (engine.owner.batch.is_in_handler()) {
        return misuse("called from within a handler: return from it first");
    }
    detail::confirm(engine);
    if (names.empty()) {
        return misuse("a group needs at least one peer");
    }
    Result<std::vector<PeerIndex>> members = find_members(engine, names);
    BOWLINE_TRY(members);
    auto group = std::make_unique<Group>(state_, *workers, *std::move(members));
    group->batch.reasons.set(Reason::answers);  // its peers may have some
    if (engine.owner.batch.reasons.has(Reason::arrival_times)) {
        group->batch.reasons.set(Reason::arrival_times);
    }
    workers->give(group->members, group->poller, nullptr);
    workers->owners_poller().release(group->members);
    engine.open_peer_groups.fetch_add(1, std::memory_order_relaxed);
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
    group_->threads_end.cancel();
    const detail::Batch& batch = group_->batch;
    if (batch.released.frame != nullptr &&
        (group_->thread != detail::thread_token() || batch.released.has_left(BOWLINE_CALL_FRAME(), false))) {
        group_->thread = detail::thread_token();
        detail::recover_from_throw(*group_);
    }
    if (batch.is_in_handler()) {
        if (batch.released.frame != nullptr) {
            detail::note_orphan(*group_);
        }
        group_.release()->batch.reasons.set(Reason::stop);
    } else {
        close_group(std::move(group_));
    }
}

detail::Turn* detail::begin_turn(Group* state, std::size_t limit) {
    if (state == nullptr) [[unlikely]] {
        return nullptr;
    }
    return GroupsPoll::begin(GroupThread(*state), limit);
}

bool detail::end_turn(Group* state) {
    if (GroupsPoll::end(GroupThread(*state))) [[unlikely]] {
        close_group(std::unique_ptr<Group>(state));
    }
    return false;
}

void detail::break_turn(Group* state) noexcept {
    state->batch.take_break();
    end_turn(state);
}

bool PeerGroup::break_poll() {
    return group_ != nullptr && group_->thread == detail::thread_token() && group_->batch.break_off();
}

const detail::Batch* detail::collect(Group& group, std::size_t limit) {
    return GroupsPoll::collect(GroupThread(group), limit) ? &group.batch : nullptr;
}

void detail::confirm(Group& group) { GroupsPoll::confirm(GroupThread(group)); }

std::size_t detail::put_back_collected(Group& group, std::size_t had) {
    return GroupsPoll::put_back_collected(GroupThread(group), had);
}

Result<int> PeerGroup::descriptor() {
    const Result<void> made = make_group_waiter(group_.get());
    return made ? Result<int>(group_->waiter->descriptor()) : made.error();
}

Result<bool> PeerGroup::wait(std::chrono::nanoseconds timeout) {
    const Result<void> made = make_group_waiter(group_.get());
    return made ? engine::readiness_of(group_->waiter->wait(timeout, BOWLINE_CALL_FRAME())) : made.error();
}

WaitResult PeerGroup::wait_for(std::chrono::nanoseconds timeout) {
    if (const Result<void> made = make_group_waiter(group_.get()); !made) {
        return {WaitStatus::failed, made.error()};
    }
    return is_over() ? WaitResult{WaitStatus::closed, misuse("the engine has stopped")}
                     : group_->waiter->wait(timeout, BOWLINE_CALL_FRAME());
}

bool PeerGroup::is_over() const { return group_ == nullptr || group_->is_over || detail::is_inherited(); }

std::vector<Peer> PeerGroup::peers() const {
    std::vector<Peer> peers;
    if (group_ == nullptr) {
        return peers;
    }
    for (const PeerIndex index : group_->members) {
        peers.push_back(Peer(&group_->engine->peers[index]));
    }
    return peers;
}

}  // namespace bowline
