#pragma once

#include <string>

#include <cxxabi.h>

#include "engine/c/handles.hpp"
#include "engine/state.hpp"

// C API handler support, shared by all functions that poll.

namespace bowline::c_abi {

inline bowline_peer* handle_of(const Peer& peer) {
    return static_cast<bowline_peer*>(detail::Access::state(peer).c_handle);
}

/// Checks that this library can call the handler. NULL is valid.
inline bowline_status check_handler(const bowline_handler* handler) {
    return handler == nullptr || handler->size == sizeof(bowline_handler)
               ? BOWLINE_OK
               : fail(BOWLINE_INVALID_ARGUMENT,
                      "handler: `size` must be sizeof(bowline_handler), as in the bowline.h of this library's version");
}

inline bowline_message struct_of(bowline_poller& poller, const Message& message) {
    return {.size = sizeof(bowline_message),
            .peer = handle_of(message.peer()),
            .number = message.number(),
            .data = message.bytes().data(),
            .length = message.bytes().size(),
            .internal = &poller};
}

inline bowline_event struct_of(const Event& event) {
    return {.size = sizeof(bowline_event),
            .peer = handle_of(event.peer),
            .first = event.first,
            .last = event.last,
            .kind = static_cast<std::uint32_t>(event.kind),
            .certainty = static_cast<std::uint32_t>(event.certainty),
            .down = static_cast<std::uint32_t>(event.down),
            .reserved = event.topic_id};
}

/// Forwards each turn's messages and events to a C handler.
class Adapter {
public:
    Adapter(bowline_poller& poller, const bowline_handler* handler)
        : poller_(poller), handler_(handler != nullptr ? copy_of(*handler) : bowline_handler{}) {
        poller_.in_poll = true;
        ++poller_.turn;
    }
    Adapter(const Adapter&) = delete;
    Adapter& operator=(const Adapter&) = delete;
    ~Adapter() { poller_.leave_poll(); }

    void on_message(const Message& message) {
        if (handler_.on_message == nullptr) {
            return;
        }
        const bowline_message out = struct_of(poller_, message);
        poller_.current = &message;
        call([&] { handler_.on_message(handler_.context, &out); });
        poller_.current = nullptr;
    }

    void on_event(const Event& event) {
        if (handler_.on_event == nullptr) {
            return detail::log_discarded(event);
        }
        const bowline_event out = struct_of(event);
        call([&] { handler_.on_event(handler_.context, &out); });
    }

    [[nodiscard]] bowline_status result() const {
        return threw_ ? fail(BOWLINE_INTERNAL, "the handler has thrown an exception") : BOWLINE_OK;
    }

private:
    /// Word by word. The caller may just have written the struct, and a wider load would wait until all earlier stores
    /// have left the core, also those of a message into a cache line that its receiver is polling.
    static bowline_handler copy_of(const volatile bowline_handler& handler) {
        return {0, handler.context, handler.on_message, handler.on_event};
    }

    // A C caller cannot catch, so the poll goes on and fails at its end.
    template <typename Call>
    void call(Call&& handler) {
        try {
            handler();
        } catch (const abi::__forced_unwind&) {
            throw;  // pthread_exit()
        } catch (...) {
            threw_ = true;
        }
    }

    bowline_poller& poller_;
    bowline_handler handler_;
    bool threw_ = false;
};

inline bowline_status check_may_poll(const bowline_engine& engine) {
    const bowline_status status = check_outside_handler(engine.owner);
    return status == BOWLINE_OK ? check_running(engine) : status;
}

/// Call first, with the stack frame of the exported function, in whatever a handler may not call. Ends a poll whose
/// handler has left by longjmp(), and notes the frame of one that begins.
void notice_jump(bowline_poller& poller, const void* frame);

/// Polls `source`, an Engine or a PeerGroup, on behalf of `poller`. The handler has been checked. It cannot begin a
/// stop, so the poll never has to complete one.
template <typename Source>
bowline_status poll_into(const bowline_handler& handler, Source& source, bowline_poller& poller, std::size_t limit,
                         std::size_t* count) {
    Adapter adapter(poller, &handler);
    const std::size_t items = detail::take_turn(detail::Access::pointer(source), adapter, limit).count;
    if (count != nullptr) {
        *count = items;
    }
    return adapter.result();
}

template <typename Source>
bowline_status break_poll(Source& source, const bowline_poller& poller) {
    const bowline_status status = check_owner(poller);
    return status != BOWLINE_OK || source.break_poll()
               ? status
               : fail(BOWLINE_WRONG_STATE, "there is no poll to end: call this from its callback");
}

/// Checks that no messages are held before `what` ends.
inline bowline_status check_nothing_held(const bowline_poller& poller, const char* what) {
    return poller.held == 0
               ? BOWLINE_OK
               : fail(BOWLINE_WRONG_STATE,
                      std::to_string(poller.held) + " messages are held: release them before " + what + " ends");
}

}  // namespace bowline::c_abi
