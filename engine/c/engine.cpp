#include <chrono>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "engine/c/handler.hpp"
#include "engine/c/handles.hpp"
#include "engine/state.hpp"
#include "processor/processor.hpp"

using bowline::Engine;
using bowline::Peer;
using bowline::Result;
using bowline::c_abi::Adapter;
using bowline::c_abi::check_current;
using bowline::c_abi::check_handler;
using bowline::c_abi::check_nothing_held;
using bowline::c_abi::check_outside_handler;
using bowline::c_abi::check_owner;
using bowline::c_abi::check_running;
using bowline::c_abi::fail;
using bowline::c_abi::fail_null;
using bowline::c_abi::guarded;
using bowline::c_abi::handle_of;
using bowline::c_abi::poller_of;
using bowline::c_abi::set_number;
using bowline::c_abi::status_of;
using bowline::c_abi::store_int;
using bowline::detail::Access;

namespace {

/// Checks that the engine may shut down. Shutdown frees its memory, including that of held messages.
bowline_status check_may_end(const bowline_engine& engine) {
    BOWLINE_RETURN_UNLESS_OK(check_outside_handler(engine.owner));
    if (const std::size_t groups = engine.peer_groups.load(std::memory_order_acquire); groups != 0) {
        return fail(BOWLINE_WRONG_STATE,
                    std::to_string(groups) + " groups are open: their threads must close them before the engine stops");
    }
    return check_nothing_held(engine.owner, "the engine");
}

/// All the checks of a poll. After a longjmp out of a handler, they pass.
[[gnu::noinline]] bowline_status check_unusual_poll(bowline_engine* engine, const bowline_handler* handler,
                                                    const void* frame) {
    BOWLINE_RETURN_IF_NULL(engine);
    BOWLINE_RETURN_IF_NULL(handler);
    bowline::c_abi::notice_jump(engine->owner, frame);
    BOWLINE_RETURN_UNLESS_OK(bowline::c_abi::check_may_poll(*engine));
    return check_handler(handler);
}

bowline_status tell_changes(const Result<std::vector<bowline::ConfigChange>>& changes, bowline_on_change on_change,
                            void* context) {
    BOWLINE_RETURN_UNLESS_OK(status_of(changes));
    for (const bowline::ConfigChange& change : *changes) {
        if (on_change != nullptr) {
            on_change(context, change.what.c_str(), change.needs_restart ? 1 : 0);
        }
    }
    return BOWLINE_OK;
}

}  // namespace

extern "C" {

bowline_status bowline_engine_start(const bowline_config* config, bowline_engine** engine) {
    BOWLINE_RETURN_IF_NULL(engine);
    *engine = nullptr;
    BOWLINE_RETURN_IF_NULL(config);
    return guarded([&] {
        Result<Engine> started = Engine::start(config->config);
        BOWLINE_RETURN_UNLESS_OK(status_of(started));
        auto made = std::make_unique<bowline_engine>(*std::move(started));
        const auto peers = std::make_shared<std::deque<bowline_peer>>();
        Access::pointer(made->engine)
            ->handles.follow([peers, owner = made.get(), poller = &made->owner](bowline::detail::PeerState& state) {
                peers->push_back({.engine = owner, .poller = poller, .peer = Access::handle(state), .claim = {}});
                state.c_handle = &peers->back();
            });
        *engine = made.release();
        return BOWLINE_OK;
    });
}

[[gnu::flatten, gnu::hot]] bowline_status bowline_engine_poll(bowline_engine* engine, const bowline_handler* handler,
                                                              size_t limit, size_t* count) {
    set_number(count, 0);
    if (engine == nullptr || handler == nullptr || !Access::state(engine->engine).owner.is_caller() ||
        engine->owner.in_poll || Access::state(engine->engine).stop.has_begun() || handler->size != sizeof *handler)
        [[unlikely]] {
        BOWLINE_RETURN_UNLESS_OK(check_unusual_poll(engine, handler, BOWLINE_CALL_FRAME()));
    }
    engine->owner.frame = BOWLINE_CALL_FRAME();
    return guarded([&] { return bowline::c_abi::poll_into(*handler, engine->engine, engine->owner, limit, count); });
}

bowline_status bowline_engine_break_poll(bowline_engine* engine) {
    BOWLINE_RETURN_IF_NULL(engine);
    return bowline::c_abi::break_poll(engine->engine, engine->owner);
}

int bowline_event_restarted(const bowline_event* event) {
    return event != nullptr && event->kind == BOWLINE_EVENT_PEER_UP && event->last != 0 ? 1 : 0;
}

bowline_status bowline_engine_descriptor(bowline_engine* engine, int* fd) {
    BOWLINE_RETURN_IF_NULL(fd);
    *fd = -1;
    BOWLINE_RETURN_IF_NULL(engine);
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_running(*engine));
        return store_int(engine->engine.descriptor(), fd);
    });
}

bowline_status bowline_engine_wait(bowline_engine* engine, int64_t timeout_ns, int* ready) {
    set_number(ready, 0);
    BOWLINE_RETURN_IF_NULL(engine);
    bowline::c_abi::notice_jump(engine->owner, BOWLINE_CALL_FRAME());
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(bowline::c_abi::check_may_poll(*engine));
        return store_int(engine->engine.wait(std::chrono::nanoseconds(timeout_ns)), ready);
    });
}

int bowline_engine_stop_requested(const bowline_engine* engine) {
    return engine != nullptr && engine->engine.stop_requested() ? 1 : 0;
}

bowline_status bowline_engine_stop(bowline_engine* engine, const bowline_handler* handler, int64_t linger_ns) {
    BOWLINE_RETURN_IF_NULL(engine);
    bowline::c_abi::notice_jump(engine->owner, BOWLINE_CALL_FRAME());
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_outside_handler(engine->owner));
        if (!Access::state(engine->engine).stop.is_done()) {  // what the first stop's handler has held is a copy
            BOWLINE_RETURN_UNLESS_OK(check_may_end(*engine));
        }
        BOWLINE_RETURN_UNLESS_OK(check_handler(handler));
        if (linger_ns < 0) {
            return fail(BOWLINE_INVALID_ARGUMENT, "linger_ns: must be 0 or more");
        }
        if (handler == nullptr) {
            bowline::detail::stop_unread(Access::pointer(engine->engine), std::chrono::nanoseconds(linger_ns));
            return BOWLINE_OK;
        }
        Adapter adapter(engine->owner, handler);
        engine->engine.stop(adapter, std::chrono::nanoseconds(linger_ns));
        return adapter.result();
    });
}

bowline_status bowline_engine_destroy(bowline_engine* engine) {
    if (engine == nullptr) {
        return BOWLINE_OK;
    }
    bowline::c_abi::notice_jump(engine->owner, BOWLINE_CALL_FRAME());
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_may_end(*engine));
        delete engine;
        return BOWLINE_OK;
    });
}

const char* bowline_engine_describe(const bowline_engine* engine) {
    return engine == nullptr ? nullptr : Access::state(engine->engine).description.c_str();
}

bowline_status bowline_engine_peer(bowline_engine* engine, const char* name, bowline_peer** peer) {
    BOWLINE_RETURN_IF_NULL(peer);
    *peer = nullptr;
    BOWLINE_RETURN_IF_NULL(engine);
    BOWLINE_RETURN_IF_NULL(name);
    return guarded([&] {
        const Result<Peer> found = engine->engine.peer(name);
        BOWLINE_RETURN_UNLESS_OK(status_of(found));
        *peer = handle_of(*found);
        return BOWLINE_OK;
    });
}

size_t bowline_engine_peer_count(const bowline_engine* engine) {
    if (engine == nullptr) {
        return 0;
    }
    const bowline::engine::Roster& roster = Access::state(engine->engine).roster;
    std::size_t count = 0;
    for (std::size_t i = 0; i < roster.size(); ++i) {
        count += roster.is_configured(i) ? std::size_t{1} : 0;
    }
    return count;
}

bowline_peer* bowline_engine_peer_at(bowline_engine* engine, size_t index) {
    if (engine == nullptr) {
        return nullptr;
    }
    const bowline::engine::Roster& roster = Access::state(engine->engine).roster;
    for (std::size_t i = 0; i < roster.size(); ++i) {
        if (roster.is_configured(i) && index-- == 0) {
            return handle_of(Access::handle(Access::state(engine->engine).peers.latest(i)));
        }
    }
    return nullptr;
}

bowline_status bowline_engine_reload(bowline_engine* engine, const bowline_config* config, bowline_on_change on_change,
                                     void* context) {
    BOWLINE_RETURN_IF_NULL(engine);
    BOWLINE_RETURN_IF_NULL(config);
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_running(*engine));
        return tell_changes(engine->engine.reload(config->config), on_change, context);
    });
}

bowline_status bowline_engine_reload_file(bowline_engine* engine, bowline_on_change on_change, void* context) {
    BOWLINE_RETURN_IF_NULL(engine);
    if (bowline::detail::is_inherited()) {
        return check_owner(*engine);
    }
    if (Access::state(engine->engine).stop.has_begun()) {
        return fail(BOWLINE_CLOSED, bowline::detail::kStoppedEngine);
    }
    return guarded([&] { return tell_changes(engine->engine.reload_file(), on_change, context); });
}

bowline_status bowline_engine_install_view(bowline_engine* engine, const char* const* names, size_t count) {
    if (engine == nullptr || (names == nullptr && count > 0)) {
        return fail_null(engine == nullptr ? "engine" : "names");
    }
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_running(*engine));
        const std::optional<std::vector<std::string_view>> members = bowline::c_abi::read_names(names, count);
        if (!members) {
            return fail_null("a name");
        }
        return status_of(engine->engine.install_view(*members));
    });
}

bowline_status bowline_message_fragment(const bowline_message* message, int* is_first, size_t* remaining) {
    if (message == nullptr || message->internal == nullptr || is_first == nullptr || remaining == nullptr) {
        return fail_null(is_first == nullptr ? "is_first" : remaining == nullptr ? "remaining" : "message");
    }
    return guarded([&] {
        const bowline_poller& poller = poller_of(*message);
        BOWLINE_RETURN_UNLESS_OK(check_owner(poller));
        BOWLINE_RETURN_UNLESS_OK(check_current(*message, "ask"));
        *is_first = poller.current->is_first() ? 1 : 0;
        *remaining = poller.current->remaining();
        return BOWLINE_OK;
    });
}

bowline_status bowline_message_hold(const bowline_message* message, bowline_held_message** held) {
    BOWLINE_RETURN_IF_NULL(held);
    *held = nullptr;
    if (message == nullptr || message->internal == nullptr) {
        return fail_null("message");
    }
    return guarded([&] {
        bowline_poller& poller = poller_of(*message);
        BOWLINE_RETURN_UNLESS_OK(check_owner(poller));
        BOWLINE_RETURN_UNLESS_OK(check_current(*message, "hold the message"));
        const bowline::Message& current = *poller.current;
        std::optional<bowline::HeldMessage> kept = current.hold();
        if (!kept) {
            const auto& engine = bowline::detail::Access::state(poller.engine->engine);
            const bool all = engine.holds.is_full();
            return all ? fail(BOWLINE_LIMIT_REACHED,
                              "cannot hold the message: held_max, which is " + std::to_string(engine.config.held_max) +
                                  ", has been reached; release one, copy the bytes, or raise that setting")
                       : bowline::c_abi::fail_no_memory();
        }
        *held = new bowline_held_message{&poller,
                                         *std::move(kept),
                                         current.topic(),
                                         current.epoch(),
                                         current.key(),
                                         current.send_time(),
                                         current.arrival_time(),
                                         current.is_initial_value(),
                                         current.retires_key(),
                                         std::string(current.submitter()),
                                         current.submission_number(),
                                         current.submission_time(),
                                         bowline::c_abi::current_subscription(poller)};
        ++poller.held;
        return BOWLINE_OK;
    });
}

bowline_status bowline_held_message_release(bowline_held_message* held) {
    if (held == nullptr) {
        return BOWLINE_OK;
    }
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_owner(*held->poller));
        --held->poller->held;
        delete held;
        return BOWLINE_OK;
    });
}

const void* bowline_held_message_data(const bowline_held_message* held) {
    return held == nullptr ? nullptr : held->message.bytes().data();
}
size_t bowline_held_message_length(const bowline_held_message* held) {
    return held == nullptr ? 0 : held->message.bytes().size();
}
uint64_t bowline_held_message_number(const bowline_held_message* held) {
    return held == nullptr ? 0 : held->message.number();
}
bowline_peer* bowline_held_message_peer(const bowline_held_message* held) {
    return held == nullptr ? nullptr : handle_of(held->message.peer());
}

}  // extern "C"
