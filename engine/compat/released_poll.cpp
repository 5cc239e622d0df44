// The steps of poll() and stop() under the symbols of versions 0.1.0 and 0.2.0, whose headers have the loops. See
// "Compatibility" in CONTRIBUTING.md.
#include "engine/compat/released_poll.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <exception>

#include <fmt/format.h>
#include <spdlog/logger.h>
#include <unwind.h>

#include "engine/state.hpp"
#include "processor/processor.hpp"
#include "protocol/printable.hpp"

namespace bowline::detail {

namespace {

/// Whether the function that began the poll is among the callers of this one, with the same stack frame.
bool is_on_stack(const ReleasedPoll& poll) {
    struct Search {
        _Unwind_Word stack_pointer;
        _Unwind_Ptr function;
        bool is_found = false;
    };
    Search search{std::bit_cast<_Unwind_Word>(poll.frame) + processor::kCallFrameBytes,
                  std::bit_cast<_Unwind_Ptr>(_Unwind_FindEnclosingFunction(poll.caller))};
    const auto visit = [](_Unwind_Context* frame, void* argument) {
        Search& it = *static_cast<Search*>(argument);
        it.is_found = _Unwind_GetCFA(frame) == it.stack_pointer && _Unwind_GetRegionStart(frame) == it.function;
        return it.is_found ? _URC_NORMAL_STOP : _URC_NO_REASON;
    };
    _Unwind_Backtrace(visit, &search);
    return search.is_found || search.function == 0;  // without unwind tables nothing can have been thrown through it
}

}  // namespace

bool ReleasedPoll::has_left(const void* call_frame, bool if_level) const {
    return frame != nullptr && (std::uncaught_exceptions() > exceptions || (if_level && call_frame == frame) ||
                                std::current_exception() != nullptr || !is_on_stack(*this));
}

namespace {

/// The engines of a thread's open polls, innermost last: the handler may have destroyed the handle that the end of a
/// poll is called on. A poll that has thrown never ends, so its entry is skipped or overwritten.
class OpenPolls {
public:
    void push(const Engine& handle, EngineState* engine) { polls_[count_++ % polls_.size()] = {&handle, engine}; }
    EngineState* pop(const Engine& handle) {
        for (std::size_t back = 1; back <= std::min(count_, polls_.size()); ++back) {
            if (const Poll& poll = polls_[(count_ - back) % polls_.size()]; poll.handle == &handle) {
                count_ -= back;
                return poll.engine;
            }
        }
        return Access::pointer(handle);
    }

private:
    struct Poll {
        const Engine* handle = nullptr;
        EngineState* engine = nullptr;
    };
    std::array<Poll, 32> polls_{};
    std::size_t count_ = 0;
};

thread_local OpenPolls open_polls;
thread_local Group* orphaned_peer_group = nullptr;

Batch& batch_of(EngineState& engine) { return engine.owner.batch; }
Batch& batch_of(Group& group) { return group.batch; }
const EngineState& engine_of(const EngineState& engine) { return engine; }
const EngineState& engine_of(const Group& group) { return *group.engine; }

/// The handler has had the first item, and an unknown number of the others. To hand a message out twice would be worse
/// than to miss it, so they become a gap. Reports are repeated.
void note_what_may_be_lost(const EngineState& engine, Batch& batch) {
    std::vector<Event>& owed = batch.released.owed;
    const std::size_t before = owed.size();
    for (const Item& item : batch.items().subspan(batch.items().empty() ? 0 : 1)) {
        const Peer peer = Access::handle(*item.peer);
        if (item.number == 0) {
            if (item.event().kind == Event::Kind::undelivered) {
                owed.push_back(item.event());
            }
        } else if (owed.size() > before && owed.back().kind == Event::Kind::gap && owed.back().peer == peer &&
                   item.number - owed.back().last <= 1) {
            owed.back().last = item.number;
        } else {
            owed.push_back({.kind = Event::Kind::gap, .peer = peer, .first = item.number, .last = item.number});
        }
    }
    for (const Event& event : std::span(owed).subspan(before)) {
        if (event.kind == Event::Kind::gap) {
            engine.logger->error(fmt::format(
                "a handler has thrown, and some of the messages {} to {} from '{}' may not have reached it: compile "
                "this program again, since with the headers of Bowline 0.2.0 or older the library cannot tell which",
                event.first, event.last, protocol::printable(event.peer.name())));
        }
    }
}

template <typename State>
void recover(State& state) {
    Batch& batch = batch_of(state);
    note_what_may_be_lost(engine_of(state), batch);
    batch.released.frame = nullptr;
    batch.released.has_thrown = true;
    end_turn(&state);
}

/// A handler that spins on poll() looks like a loop further down the stack after a throw, but not for ever.
bool has_refused_for_long(const EngineState& engine, ReleasedPoll& poll) {
    const std::int64_t now_ns = engine.clock.now().ns();
    poll.refused_since_ns = poll.refused_since_ns != 0 ? poll.refused_since_ns : now_ns;
    return now_ns - poll.refused_since_ns > protocol::Duration::ms(500).ns();
}

template <typename State>
std::span<const Item> begin_released_poll(State& state, std::size_t limit, const void* frame, void* caller) {
    Batch& batch = batch_of(state);
    ReleasedPoll& poll = batch.released;
    if (poll.frame != nullptr && (poll.has_left(frame, true) || has_refused_for_long(engine_of(state), poll))) {
        recover(state);
    }
    // One item at a time from the first throw on, so that no later one can lose anything.
    const std::size_t most = std::min<std::size_t>(limit, poll.has_thrown ? 1 : SIZE_MAX);
    const bool repays = !poll.owed.empty() && most > 0;
    poll.is_refused = begin_turn(&state, repays ? 0 : most) == nullptr;
    if (poll.is_refused) {
        return {};
    }
    if (repays) {
        batch.add_event(poll.owed.front());
        poll.owed.erase(poll.owed.begin());
        batch.begin_handing_out();
    }
    poll.frame = frame;
    poll.caller = caller;
    poll.exceptions = std::uncaught_exceptions();
    poll.refused_since_ns = 0;
    batch.next = batch.end;
    return batch.items();
}

/// False if the poll was refused.
bool end_released_poll(Batch& batch) {
    if (std::exchange(batch.released.is_refused, false)) {
        return false;
    }
    batch.released.frame = nullptr;
    return true;
}

}  // namespace

void recover_from_throw(EngineState& engine) { recover(engine); }
void recover_from_throw(Group& group) { recover(group); }
void note_orphan(Group& group) { orphaned_peer_group = &group; }

}  // namespace bowline::detail

// In the Itanium C++ ABI, a member function is called like a free one whose first parameter is the object.
namespace bowline::released {

using detail::Access;
using detail::EngineState;
using detail::Item;

std::span<const Item> begin_poll(Engine& self, std::size_t limit) asm("_ZN7bowline6Engine10begin_pollEm");
void end_poll(Engine& self) asm("_ZN7bowline6Engine8end_pollEv");
bool begin_stop(Engine& self, std::chrono::nanoseconds linger) asm(
    "_ZN7bowline6Engine10begin_stopENSt6chrono8durationIlSt5ratioILl1ELl1000000000EEEE");
bool stop_done(Engine& self) asm("_ZN7bowline6Engine9stop_doneEv");
void finish_stop(Engine& self) asm("_ZN7bowline6Engine11finish_stopEv");
std::span<const Item> begin_group_poll(PeerGroup& self, std::size_t limit) asm("_ZN7bowline9PeerGroup10begin_pollEm");
void end_group_poll(PeerGroup& self) asm("_ZN7bowline9PeerGroup8end_pollEv");

std::span<const Item> begin_poll(Engine& self, std::size_t limit) {
    EngineState* const engine = Access::pointer(self);
    const bool may_poll = engine != nullptr && engine->owner.is_caller();
    detail::open_polls.push(self, may_poll ? engine : nullptr);
    if (!may_poll) {
        return {};
    }
    return detail::begin_released_poll(*engine, engine->owner.pace.limit(limit), BOWLINE_CALL_FRAME(),
                                       __builtin_return_address(0));
}

void end_poll(Engine& self) {
    EngineState* const engine = detail::open_polls.pop(self);
    if (engine == nullptr || !engine->owner.is_caller() || !detail::end_released_poll(engine->owner.batch)) {
        return;
    }
    detail::pace_after_batch(*engine);
    if (detail::end_turn(engine) && engine->stop.is_deferred) {
        detail::stop_unread(engine);  // the program's handlers are out of reach
    }
}

bool begin_stop(Engine& self, std::chrono::nanoseconds linger) {
    EngineState* const engine = Access::pointer(self);
    detail::notice_throw(engine, BOWLINE_CALL_FRAME());
    return detail::begin_stop(engine, linger);
}

bool stop_done(Engine& self) {
    EngineState* const engine = Access::pointer(self);
    return engine == nullptr || (engine->owner.batch.released.owed.empty() && detail::step_stop(engine));
}

void finish_stop(Engine& /*self*/) {}

std::span<const Item> begin_group_poll(PeerGroup& self, std::size_t limit) {
    detail::Group* const group = Access::pointer(self);
    if (group == nullptr || !detail::enter_group(*group)) {
        return {};
    }
    group->batch.released.handle = &self;
    return detail::begin_released_poll(*group, limit, BOWLINE_CALL_FRAME(), __builtin_return_address(0));
}

void end_group_poll(PeerGroup& self) {
    const bool is_gone =
        detail::orphaned_peer_group != nullptr && detail::orphaned_peer_group->batch.released.handle == &self;
    detail::Group* const group = is_gone ? std::exchange(detail::orphaned_peer_group, nullptr) : Access::pointer(self);
    if (group != nullptr && group->thread == detail::thread_token() && detail::end_released_poll(group->batch)) {
        detail::end_turn(group);
    }
}

}  // namespace bowline::released
