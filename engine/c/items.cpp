#include "bowline/items.h"

#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "engine/c/handler.hpp"
#include "engine/c/handles.hpp"
#include "engine/state.hpp"
#include "processor/processor.hpp"

using bowline::c_abi::check_owner;
using bowline::c_abi::fail;
using bowline::c_abi::guarded;
using bowline::c_abi::set_number;
using bowline::detail::Access;

static_assert(sizeof(bowline_item) == 64, "compiled programs have arrays of items");
static_assert(sizeof(std::atomic<bool>) == sizeof(std::uint8_t));

namespace {

/// All the checks of bowline_engine_begin_poll(). After a longjmp out of a handler, they pass.
[[gnu::noinline]] bowline_status check_unusual_begin(bowline_engine* engine, const bowline_item* items,
                                                     const size_t* count, const void* frame) {
    BOWLINE_RETURN_IF_NULL(engine);
    BOWLINE_RETURN_IF_NULL(items);
    BOWLINE_RETURN_IF_NULL(count);
    bowline::c_abi::notice_jump(engine->owner, frame);
    return bowline::c_abi::check_may_poll(*engine);
}

/// For a call of bowline_engine_end_poll() that has no poll to end.
[[gnu::noinline]] bowline_status explain_no_end(const bowline_engine* engine, size_t handled) {
    BOWLINE_RETURN_IF_NULL(engine);
    BOWLINE_RETURN_UNLESS_OK(check_owner(*engine));
    if (const std::size_t count = engine->owner.lent.size(); count != 0) {
        return fail(BOWLINE_INVALID_ARGUMENT,
                    "handled: must be from 1 to " + std::to_string(count) + ", not " + std::to_string(handled));
    }
    return handled == 0 && !engine->owner.in_poll
               ? BOWLINE_OK
               : fail(BOWLINE_WRONG_STATE, "there is no poll to end: call bowline_engine_begin_poll() first");
}

}  // namespace

void bowline::c_abi::select_lent(bowline_poller& poller, const bowline_message& message) {
    const std::uintptr_t offset =
        std::bit_cast<std::uintptr_t>(&message) - std::bit_cast<std::uintptr_t>(poller.lent.data());
    poller.current = nullptr;
    if (const std::size_t index = offset / sizeof(bowline_item); index < poller.lent.size()) {
        detail::Batch& batch = Access::pointer(poller.engine->engine)->owner.batch;
        if (const detail::Item& item = batch.items()[index]; item.number != 0) {
            batch.next = &item + 1;
            poller.current = &poller.selected.emplace(item.message());
        }
    }
}

extern "C" {

[[gnu::flatten, gnu::hot]] bowline_status bowline_engine_begin_poll(bowline_engine* engine, bowline_item* items,
                                                                    size_t limit, size_t* count) {
    set_number(count, 0);
    if (engine == nullptr || items == nullptr || count == nullptr || !Access::state(engine->engine).owner.is_caller() ||
        engine->owner.in_poll || Access::state(engine->engine).stop.has_begun()) [[unlikely]] {
        BOWLINE_RETURN_UNLESS_OK(check_unusual_begin(engine, items, count, BOWLINE_CALL_FRAME()));
    }
    return guarded([&] {
        bowline_poller& poller = engine->owner;
        bowline::detail::EngineState* const state = Access::pointer(engine->engine);
        ++poller.turn;
        const bowline::detail::Turn* const turn = bowline::detail::begin_turn(state, limit);
        if (turn == nullptr) [[unlikely]] {
            return BOWLINE_OK;
        }
        if (turn->next == turn->end) {
            bowline::detail::end_turn(state);
            return BOWLINE_OK;
        }
        bowline_item* out = items;
        for (const bowline::detail::Item& item : std::span(turn->next, turn->end)) {
            if (item.number != 0) [[likely]] {
                out->is_event = 0;
                out->as.message = bowline::c_abi::struct_of(poller, item.message());
            } else {
                out->is_event = 1;
                out->as.event = bowline::c_abi::struct_of(item.event());
            }
            ++out;
        }
        poller.in_poll = true;
        poller.lent = {items, out};
        *count = poller.lent.size();
        return BOWLINE_OK;
    });
}

[[gnu::flatten, gnu::hot]] bowline_status bowline_engine_end_poll(bowline_engine* engine, size_t handled) {
    return guarded([&] {
        if (engine == nullptr || !Access::state(engine->engine).owner.is_caller() || handled == 0 ||
            handled > engine->owner.lent.size()) [[unlikely]] {
            return explain_no_end(engine, handled);
        }
        bowline::detail::EngineState* const state = Access::pointer(engine->engine);
        bowline::detail::Batch& batch = state->owner.batch;
        engine->owner.leave_poll();
        engine->owner.lent = {};
        batch.next = batch.items().data() + handled;
        batch.take_break();
        bowline::detail::end_turn(state);  // no stop can have begun during the poll
        return BOWLINE_OK;
    });
}

int bowline_engine_poll_is_overdue(bowline_engine* engine) {
    if (engine == nullptr || check_owner(*engine) != BOWLINE_OK || engine->owner.lent.empty()) {
        return 0;
    }
    const bowline::detail::Batch& batch = Access::state(engine->engine).owner.batch;
    return batch.worker_waits.load(std::memory_order_relaxed) && bowline::detail::is_overdue(&batch) ? 1 : 0;
}

const volatile uint8_t* bowline_engine_overdue_hint(const bowline_engine* engine) {
    return engine == nullptr ? nullptr
                             : static_cast<const uint8_t*>(
                                   static_cast<const void*>(&Access::state(engine->engine).owner.batch.worker_waits));
}

}  // extern "C"
