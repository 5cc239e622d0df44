#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <exception>
#include <list>
#include <memory>
#include <new>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include <cxxabi.h>

#include "bowline/bowline.h"
#include "bowline/bowline.hpp"
#include "bowline/items.h"
#include "bowline/topic.h"
#include "engine/api/handover.hpp"
#include "engine/api/ownership.hpp"
#include "processor/processor.hpp"

// The state behind the handles of bowline.h, and helpers shared by its functions.

struct bowline_config {
    bowline::Config config;
};

/// Private state of a polling thread: the engine's owner, or a peer group's thread.
struct bowline_poller {
    void leave_poll() {
        in_poll = false;
        current = nullptr;
        ++turn;
    }

    bowline_engine* engine = nullptr;
    const bowline_group* group = nullptr;              ///< nullptr for the owner
    const bowline::Message* current = nullptr;         ///< the message being handled
    std::uint64_t turn = 0;                            ///< incremented when a poll begins and when it ends
    std::size_t held = 0;                              ///< number of held messages
    const void* frame = nullptr;                       ///< on the stack, of the call that polls
    const bowline::detail::Item* collected = nullptr;  ///< the item that is being copied into a batch
    bool in_poll = false;
    std::span<const bowline_item> lent;        ///< until bowline_engine_end_poll()
    std::optional<bowline::Message> selected;  ///< see select_lent()
};

/// Thread: the one that owns the peer.
struct alignas(bowline::processor::kLineBytesMax) bowline_peer {
    bowline_engine* engine = nullptr;
    bowline_poller* poller = nullptr;  ///< the peer's current owner
    bowline::Peer peer;
    std::optional<bowline::Claim> claim;
    std::uint64_t claim_turn = 0;  ///< the poller's `turn` at grant; the claim expires with it
};

/// Thread: owner.
struct bowline_publisher {
    bowline_engine* engine = nullptr;
    bowline::Publisher publisher;
    std::optional<bowline::TopicClaim> claim;
};

/// Thread: owner.
struct bowline_subscription {
    bowline_engine* engine = nullptr;
    bowline::Subscription subscription;
    std::uint64_t id = 0;
};

/// Thread: owner.
struct bowline_engine {
    explicit bowline_engine(bowline::Engine e) : engine(std::move(e)) { owner.engine = this; }

    bowline::Engine engine;
    bowline_poller owner;
    std::list<bowline_publisher> publishers;
    std::list<bowline_subscription> subscriptions;
    std::atomic<std::size_t> peer_groups{0};  ///< that are open
    bowline::detail::Handover handover{*bowline::detail::Access::pointer(engine)};
};

/// Thread: the first to poll it.
struct bowline_group {
    bowline_group(bowline_engine& engine, bowline::PeerGroup g) : group(std::move(g)) {
        poller.engine = &engine;
        poller.group = this;
    }

    bowline::PeerGroup group;
    bowline_poller poller;
};

struct bowline_held_message {
    bowline_poller* poller;
    bowline::HeldMessage message;
    std::string_view topic;
    std::uint64_t epoch;
    std::optional<std::uint64_t> key;
    std::optional<std::chrono::system_clock::time_point> send_time;
    std::optional<std::chrono::system_clock::time_point> arrival_time;
    bool is_initial_value;
    bool retires_key;
    std::string submitter;
    std::uint64_t submission_number;
    std::optional<std::chrono::system_clock::time_point> submission_time;
    std::uint64_t subscription;
};

struct bowline_sender {
    bowline::Sender sender;
};

struct bowline_view {
    bowline::View view;
};

struct bowline_counters {
    std::vector<bowline::Counter> counters;
};

/// Leaves a function of the C API if the argument is NULL. The error has the argument's name.
#define BOWLINE_RETURN_IF_NULL(argument)                 \
    do {                                                 \
        if ((argument) == nullptr) {                     \
            return bowline::c_abi::fail_null(#argument); \
        }                                                \
    } while (false)

/// Leaves the function with the status of a call that has failed.
#define BOWLINE_RETURN_UNLESS_OK(call)                                  \
    do {                                                                \
        if (const bowline_status tried = (call); tried != BOWLINE_OK) { \
            return tried;                                               \
        }                                                               \
    } while (false)

namespace bowline::c_abi {

/// Records this thread's last error and returns `status`. Does not allocate.
bowline_status fail(bowline_status status, std::string_view why) noexcept;
/// Uses the status text as the reason.
bowline_status fail(bowline_status status) noexcept;
bowline_status fail(const Error& error) noexcept;
bowline_status fail_no_memory() noexcept;
/// Reports that the argument `what` is NULL.
bowline_status fail_null(const char* what) noexcept;

/// Copies the caller's options, which have today's size or one of `released_sizes`. The fields that the caller lacks
/// stay 0.
template <typename Options>
bowline_status copy_options(const Options* given, std::initializer_list<std::size_t> released_sizes, const char* type,
                            Options& copy) {
    std::size_t size = 0;
    std::memcpy(&size, given, sizeof size);
    if (size != sizeof(Options) && std::ranges::count(released_sizes, size) == 0) {
        return fail(BOWLINE_INVALID_ARGUMENT, std::string("options: `size` must be sizeof(") + type +
                                                  "), as in the topic.h of this library's version or an earlier one");
    }
    std::memcpy(&copy, given, size);
    return BOWLINE_OK;
}

/// Runs the body of a C API function and lets no exception escape, but for the end of the thread in a callback.
template <typename Body>
bowline_status guarded(Body&& body) {
    try {
        return body();
    } catch (const abi::__forced_unwind&) {
        throw;
    } catch (const std::bad_alloc&) {
        return fail_no_memory();
    } catch (const std::exception& error) {
        return fail(BOWLINE_INTERNAL, error.what());
    } catch (...) {
        return fail(BOWLINE_INTERNAL, "an exception of unknown type");
    }
}

/// Returns BOWLINE_OK if the calling thread owns the engine, peer or poller, otherwise an error. A peer group that has
/// not been polled yet counts as the caller's.
bowline_status check_owner(const bowline_engine& engine) noexcept;
bowline_status check_owner(const bowline_peer& peer) noexcept;
bowline_status check_owner(const bowline_poller& poller) noexcept;
/// Like check_owner(), but also fails inside a handler.
bowline_status check_outside_handler(const bowline_poller& poller) noexcept;
/// Like check_owner(), but also fails once the engine has been stopped.
bowline_status check_running(const bowline_engine& engine) noexcept;
bowline_status check_running(const bowline_peer& peer) noexcept;

inline bowline_poller& poller_of(const bowline_message& message) {
    // `internal` is const only in the C struct; it points to the poller that delivered the message.
    return *static_cast<bowline_poller*>(const_cast<void*>(message.internal));
}

/// The id of the subscription that the poller's current message belongs to; 0: none.
std::uint64_t current_subscription(const bowline_poller& poller);

/// Makes one of the poller's `lent` messages its current one. After any other struct, it has none.
void select_lent(bowline_poller& poller, const bowline_message& message);

/// Checks that the message's handler is still running, and so that it is its poller's current message. `advice`: what
/// to do there.
inline bowline_status check_current(const bowline_message& message, const char* advice) {
    bowline_poller& poller = poller_of(message);
    if (!poller.lent.empty()) {
        select_lent(poller, message);
    }
    const Message* const current = poller.current;
    if (current != nullptr && current->bytes().data() == message.data && current->number() == message.number) {
        return BOWLINE_OK;
    }
    return poller.lent.empty()
               ? fail(BOWLINE_WRONG_STATE,
                      std::string("this message's handler has returned: ") + advice + " inside the handler")
               : fail(BOWLINE_WRONG_STATE, "this message is not in the array of the current poll: pass the one there");
}

/// Records why a Peer, Publisher or Sender has rejected a message of `size` bytes.
bowline_status fail_send(const Peer& peer, SendStatus status, std::size_t size) noexcept;
bowline_status fail_send(const Publisher& publisher, SendStatus status, std::size_t size) noexcept;
bowline_status fail_send(const Sender& sender, SendStatus status, std::size_t size) noexcept;

/// Only a call that can return `too_large` needs to give the size.
template <typename Handle>
bowline_status status_of(const Handle& handle, SendStatus status, std::size_t size = 0) {
    return status == SendStatus::accepted         ? BOWLINE_OK
           : status == SendStatus::back_pressured ? fail(BOWLINE_BACK_PRESSURED)
                                                  : fail_send(handle, status, size);
}

template <typename T>
bowline_status status_of(const Result<T>& result) {
    return result ? BOWLINE_OK : fail(result.error());
}

/// Sets an output argument that the caller may leave NULL.
template <typename Number>
void set_number(Number* number, std::type_identity_t<Number> value) {
    if (number != nullptr) {
        *number = value;
    }
}

/// In ns since 1970, or 0 if there is no time.
inline std::int64_t unix_ns_of(std::optional<std::chrono::system_clock::time_point> time) {
    return time ? std::chrono::nanoseconds(time->time_since_epoch()).count() : 0;
}

/// Runs `send()`, which returns a SendResult, and ends the peer's claim. `size()` is called after a rejection.
template <typename Size, typename Send>
bowline_status send_through(bowline_peer& peer, std::uint64_t* number, Size&& size, Send&& send) noexcept {
    BOWLINE_RETURN_UNLESS_OK(check_owner(peer));
    return guarded([&] {
        peer.claim.reset();
        const SendResult sent = send();
        set_number(number, sent.number);
        return sent                                        ? BOWLINE_OK
               : sent.status == SendStatus::back_pressured ? fail(BOWLINE_BACK_PRESSURED)
                                                           : fail_send(peer.peer, sent.status, size());
    });
}

/// Copies `text` with a NUL, and its size to `length` unless that is NULL. `what` names it if it does not fit.
inline bowline_status store_text(const std::string& text, const std::string& what, std::span<char> buffer,
                                 std::size_t* length) {
    set_number(length, text.size());
    if (text.size() >= buffer.size()) {
        return fail(BOWLINE_TOO_LARGE, what + " needs a buffer of " + std::to_string(text.size() + 1) + " bytes, not " +
                                           std::to_string(buffer.size()));
    }
    std::memcpy(buffer.data(), text.c_str(), text.size() + 1);
    return BOWLINE_OK;
}

/// Stores a result in `out`, unless that is NULL.
template <typename T>
bowline_status store_int(const Result<T>& result, int* out) noexcept {
    if (result && out != nullptr) {
        *out = static_cast<int>(*result);
    }
    return status_of(result);
}

/// Nothing if one of the names is NULL.
inline std::optional<std::vector<std::string_view>> read_names(const char* const* names, std::size_t count) {
    if (std::find(names, names + count, nullptr) != names + count) {
        return std::nullopt;
    }
    return std::vector<std::string_view>(names, names + count);
}

/// Fills the part of the caller's struct that both sides know, and sets `size` to the bytes written.
template <typename Struct>
bowline_status fill(Struct& out, Struct known) noexcept {
    const std::size_t size = out.size < sizeof(Struct) ? out.size : sizeof(Struct);
    if (size < sizeof(out.size)) {
        return fail(BOWLINE_INVALID_ARGUMENT, "the struct's `size` is not set: set it to sizeof the struct");
    }
    known.size = size;
    std::memcpy(&out, &known, size);
    return BOWLINE_OK;
}

}  // namespace bowline::c_abi
