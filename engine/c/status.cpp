#include <algorithm>
#include <array>

#include "engine/api/peer_slots.hpp"
#include "engine/api/rejection.hpp"
#include "engine/c/handles.hpp"
#include "engine/state.hpp"
#include "os/memory_limit.hpp"
#include "protocol/event_kinds.hpp"

namespace bowline::c_abi {

namespace {

// Per-thread buffer that needs no constructor or heap, because the error may be out-of-memory.
thread_local std::array<char, 2048> last_error{};
thread_local const char* last_error_text = "";

const char* text_of(bowline_status status) {
    switch (status) {
        case BOWLINE_OK:
            return "ok";
        case BOWLINE_BACK_PRESSURED:
            return to_string(SendStatus::back_pressured);
        case BOWLINE_EXCLUDED:
            return to_string(SendStatus::excluded);
        case BOWLINE_CLOSED:
            return to_string(SendStatus::closed);
        case BOWLINE_TOO_LARGE:
            return to_string(SendStatus::too_large);
        case BOWLINE_WRONG_THREAD:
            return to_string(SendStatus::wrong_thread);
        case BOWLINE_WRONG_PROCESS:
            return to_string(SendStatus::wrong_process);
        case BOWLINE_TOO_MANY_KEYS:
            return to_string(SendStatus::too_many_keys);
        case BOWLINE_JOURNAL_FAILED:
            return to_string(SendStatus::journal_failed);
        case BOWLINE_CONFIGURATION:
            return "wrong configuration";
        case BOWLINE_SYSTEM:
            return "refused by the system";
        case BOWLINE_MISUSE:
            return "misuse";
        case BOWLINE_INVALID_ARGUMENT:
            return "invalid argument";
        case BOWLINE_WRONG_STATE:
            return "wrong state";
        case BOWLINE_LIMIT_REACHED:
            return "limit reached";
        case BOWLINE_NO_MEMORY:
            return "out of memory";
        case BOWLINE_INTERNAL:
            return "internal error";
    }
    return "unknown";
}

bowline_status code_of(SendStatus status) {
    switch (status) {
        case SendStatus::accepted:
            return BOWLINE_OK;
        case SendStatus::back_pressured:
            return BOWLINE_BACK_PRESSURED;
        case SendStatus::excluded:
            return BOWLINE_EXCLUDED;
        case SendStatus::closed:
            return BOWLINE_CLOSED;
        case SendStatus::too_large:
            return BOWLINE_TOO_LARGE;
        case SendStatus::wrong_thread:
            return BOWLINE_WRONG_THREAD;
        case SendStatus::wrong_process:
            return BOWLINE_WRONG_PROCESS;
        case SendStatus::too_many_keys:
            return BOWLINE_TOO_MANY_KEYS;
        case SendStatus::journal_failed:
            return BOWLINE_JOURNAL_FAILED;
        case SendStatus::no_cause:
            break;
    }
    return BOWLINE_MISUSE;
}

}  // namespace

[[gnu::noinline]] bowline_status fail(bowline_status status, std::string_view why) noexcept {
    const std::size_t size = std::min(why.size(), last_error.size() - 1);
    std::memmove(last_error.data(), why.data(), size);
    last_error[size] = '\0';
    last_error_text = last_error.data();
    return status;
}

[[gnu::noinline]] bowline_status fail(bowline_status status) noexcept {
    last_error_text = text_of(status);
    return status;
}

bowline_status fail(const Error& error) noexcept {
    switch (error.kind) {
        case Error::Kind::configuration:
            return fail(BOWLINE_CONFIGURATION, error.message);
        case Error::Kind::system:
            return fail(BOWLINE_SYSTEM, error.message);
        case Error::Kind::misuse:
            break;
    }
    return fail(error.message == detail::kInheritedEngine ? BOWLINE_WRONG_PROCESS : BOWLINE_MISUSE, error.message);
}

[[gnu::noinline]] bowline_status fail_send(const Peer& peer, SendStatus status, std::size_t size) noexcept {
    return fail(code_of(status), detail::explain_rejection(peer, status, size).view());
}

[[gnu::noinline]] bowline_status fail_send(const Publisher& publisher, SendStatus status, std::size_t size) noexcept {
    return fail(code_of(status), detail::explain_rejection(publisher, status, size).view());
}

[[gnu::noinline]] bowline_status fail_send(const Sender& sender, SendStatus status, std::size_t size) noexcept {
    return fail(code_of(status), detail::explain_rejection(sender, status, size).view());
}

[[gnu::noinline]] bowline_status fail_no_memory() noexcept {
    detail::RejectionText text;
    text << "out of memory: free some, or " << os::kRaiseMemoryLimit;
    return fail(BOWLINE_NO_MEMORY, text.view());
}

bowline_status fail_null(const char* what) noexcept {
    constexpr std::string_view ending = " is NULL";
    std::array<char, 64> text{};
    const std::size_t size = std::min(std::strlen(what), text.size() - ending.size());
    std::memcpy(text.data(), what, size);
    std::memcpy(text.data() + size, ending.data(), ending.size());
    return fail(BOWLINE_INVALID_ARGUMENT, std::string_view(text.data(), size + ending.size()));
}

namespace {

bowline_status refuse_unless_owner(bool right, std::string_view of_what) noexcept {
    if (right) [[likely]] {
        return BOWLINE_OK;
    }
    return detail::is_inherited() ? fail(BOWLINE_WRONG_PROCESS, detail::kInheritedEngine)
                                  : fail(BOWLINE_WRONG_THREAD, of_what);
}

bowline_status closed_unless_running(const bowline_engine& engine) noexcept {
    return !detail::Access::state(engine.engine).stop.has_begun() ? BOWLINE_OK
                                                                  : fail(BOWLINE_CLOSED, detail::kStoppedEngine);
}

}  // namespace

bowline_status check_owner(const bowline_engine& engine) noexcept {
    return refuse_unless_owner(
        detail::Access::state(engine.engine).owner.is_caller(),
        "called from a thread that does not own this engine: make this call on the thread that polls it");
}

bowline_status check_owner(const bowline_peer& peer) noexcept {
    const detail::PeerState& state = detail::Access::state(peer.peer);
    return refuse_unless_owner(state.on_its_thread() || detail::is_detached_for_caller(state),
                               "called from a thread that does not own this engine or the peer's group: make this call "
                               "on the thread that polls the peer");
}

bowline_status check_owner(const bowline_poller& poller) noexcept {
    if (poller.group == nullptr) {
        return check_owner(*poller.engine);
    }
    const void* const thread = detail::Access::state(poller.group->group).thread.load(std::memory_order_relaxed);
    return refuse_unless_owner(thread == detail::thread_token() || (thread == nullptr && !detail::is_inherited()),
                               "called from a thread other than the one that polls this group: make this call there");
}

bowline_status check_outside_handler(const bowline_poller& poller) noexcept {
    BOWLINE_RETURN_UNLESS_OK(check_owner(poller));
    if (!poller.in_poll) {
        return BOWLINE_OK;
    }
    return fail(BOWLINE_WRONG_STATE, poller.lent.empty()
                                         ? "called from within a handler: return from it first"
                                         : "called during a poll: call bowline_engine_end_poll() first");
}

bowline_status check_running(const bowline_engine& engine) noexcept {
    const bowline_status status = check_owner(engine);
    return status == BOWLINE_OK ? closed_unless_running(engine) : status;
}

bowline_status check_running(const bowline_peer& peer) noexcept {
    const bowline_status status = check_owner(peer);
    return status == BOWLINE_OK ? closed_unless_running(*peer.engine) : status;
}

}  // namespace bowline::c_abi

using bowline::Certainty;
using bowline::Event;

static_assert(BOWLINE_UNCERTAIN == static_cast<int>(Certainty::uncertain));
static_assert(BOWLINE_DOWN_EXCLUDED == static_cast<int>(Event::Down::excluded));

extern "C" {

const char* bowline_status_text(bowline_status status) { return bowline::c_abi::text_of(status); }

const char* bowline_last_error() { return bowline::c_abi::last_error_text; }

const char* bowline_version() { return BOWLINE_VERSION; }

const char* bowline_event_kind_text(uint32_t kind) { return bowline::protocol::event_names(kind).title; }

const char* bowline_event_kind_name(uint32_t kind) { return bowline::protocol::event_names(kind).identifier; }

const char* bowline_down_name(uint32_t down) {
    return down <= BOWLINE_DOWN_EXCLUDED ? Event::name_of(static_cast<Event::Down>(down)) : "unknown";
}

const char* bowline_down_text(uint32_t down) {
    return down <= BOWLINE_DOWN_EXCLUDED ? to_string(static_cast<Event::Down>(down)) : "unknown";
}

const char* bowline_certainty_text(uint32_t certainty) {
    return certainty <= BOWLINE_UNCERTAIN ? to_string(static_cast<Certainty>(certainty)) : "unknown";
}

}  // extern "C"
