#include "bowline/request.hpp"

#include <algorithm>

#include "engine/c/handles.hpp"

using bowline::c_abi::fail;
using bowline::c_abi::fail_null;
using bowline::c_abi::guarded;
using bowline::c_abi::send_through;
using bowline::c_abi::set_number;

struct bowline_requests {
    bowline::Requests requests;
    bowline::Certainty certainty = bowline::Certainty::uncertain;  ///< of the request whose callback runs
};

static_assert(BOWLINE_REQUEST_UNDELIVERED == static_cast<int>(bowline::Reply::Outcome::undelivered));

namespace {

/// For send_through(): the size of a request or reply whose body has `length` bytes.
auto with_call_header(size_t length) {
    return [length] { return std::max(length, length + bowline::detail::kCallHeaderBytes); };
}

/// Calls `use` with the C++ message behind `message`, if its handler is still running.
template <typename Use>
bowline_status with_current_message(const bowline_message* message, Use&& use) {
    if (message == nullptr || message->internal == nullptr) {
        return fail_null("message");
    }
    return guarded([&] {
        const bowline_poller& poller = bowline::c_abi::poller_of(*message);
        BOWLINE_RETURN_UNLESS_OK(bowline::c_abi::check_owner(poller));
        BOWLINE_RETURN_UNLESS_OK(bowline::c_abi::check_current(*message, "read it"));
        use(*poller.current);
        return BOWLINE_OK;
    });
}

}  // namespace

extern "C" {

bowline_status bowline_requests_create(size_t open_max, bowline_requests** requests) {
    BOWLINE_RETURN_IF_NULL(requests);
    *requests = nullptr;
    if (open_max == 0) {
        return fail(BOWLINE_INVALID_ARGUMENT, "open_max: must be 1 or more");
    }
    return guarded([&] {
        *requests = new bowline_requests{bowline::Requests(open_max)};
        return BOWLINE_OK;
    });
}

void bowline_requests_destroy(bowline_requests* requests) { delete requests; }

bowline_status bowline_requests_send(bowline_requests* requests, bowline_peer* peer, const void* data, size_t length,
                                     int64_t timeout_ns, bowline_on_reply on_reply, void* context, uint64_t* id) {
    set_number(id, 0);
    if (requests == nullptr || peer == nullptr) {
        return fail_null(peer == nullptr ? "peer" : "requests");
    }
    if (on_reply == nullptr || (data == nullptr && length > 0)) {
        return fail_null(on_reply == nullptr ? "on_reply" : "data");
    }
    const auto callback = [requests, on_reply, context](const bowline::Reply& reply) {
        const bowline::Certainty outer = std::exchange(requests->certainty, reply.certainty);  // a callback may cancel
        on_reply(context, static_cast<bowline_outcome>(reply.outcome), reply.bytes.data(), reply.bytes.size());
        requests->certainty = outer;
    };
    return send_through(*peer, id, with_call_header(length), [&] {
        return requests->requests.send(peer->peer, {data, length}, std::chrono::nanoseconds(timeout_ns), callback);
    });
}

bowline_certainty bowline_requests_certainty(const bowline_requests* requests) {
    return requests != nullptr ? static_cast<bowline_certainty>(requests->certainty) : BOWLINE_UNCERTAIN;
}

bowline_status bowline_requests_cancel(bowline_requests* requests, uint64_t id) {
    BOWLINE_RETURN_IF_NULL(requests);
    return guarded([&] {
        return requests->requests.cancel(id)
                   ? BOWLINE_OK
                   : fail(BOWLINE_WRONG_STATE, "this request is not open: it has ended, so there is nothing to cancel");
    });
}

bowline_status bowline_requests_on_message(bowline_requests* requests, const bowline_message* message, int* is_reply) {
    BOWLINE_RETURN_IF_NULL(requests);
    return with_current_message(message, [&](const bowline::Message& current) {
        const bool taken = requests->requests.on_message(current);
        set_number(is_reply, taken ? 1 : 0);
    });
}

bowline_status bowline_requests_on_event(bowline_requests* requests, const bowline_event* event) {
    if (requests == nullptr || event == nullptr || event->peer == nullptr) {
        return fail_null(requests == nullptr ? "requests" : "event");
    }
    return guarded([&] {
        requests->requests.on_event({.kind = static_cast<bowline::Event::Kind>(event->kind),
                                     .peer = event->peer->peer,
                                     .first = event->first,
                                     .last = event->last,
                                     .certainty = static_cast<bowline::Certainty>(event->certainty)});
        return BOWLINE_OK;
    });
}

bowline_status bowline_requests_expire(bowline_requests* requests) {
    BOWLINE_RETURN_IF_NULL(requests);
    return guarded([&] {
        requests->requests.expire();
        return BOWLINE_OK;
    });
}

int64_t bowline_requests_time_left(const bowline_requests* requests) {
    return requests == nullptr ? 0 : requests->requests.time_left().count();
}

bowline_status bowline_message_request(const bowline_message* message, uint64_t* id, bowline_piece* body) {
    set_number(id, 0);
    BOWLINE_RETURN_IF_NULL(id);
    BOWLINE_RETURN_IF_NULL(body);
    return with_current_message(message, [&](const bowline::Message& current) {
        const bowline::Request request = bowline::Request::from(current).value_or(bowline::Request());
        *id = request.id;
        *body = {request.bytes.data(), request.bytes.size()};
    });
}

bowline_status bowline_peer_answer(bowline_peer* peer, uint64_t id, const void* data, size_t length) {
    if (peer == nullptr || (data == nullptr && length > 0)) {
        return fail_null(peer == nullptr ? "peer" : "data");
    }
    const bowline::Request request{.peer = peer->peer, .id = id};
    return send_through(*peer, nullptr, with_call_header(length), [&] { return request.answer({data, length}); });
}

bowline_status bowline_peer_reply(bowline_peer* peer, uint64_t id, const void* data, size_t length) {
    if (peer == nullptr || (data == nullptr && length > 0)) {
        return fail_null(peer == nullptr ? "peer" : "data");
    }
    const bowline::Request request{.peer = peer->peer, .id = id};
    return send_through(*peer, nullptr, with_call_header(length), [&] { return request.reply({data, length}); });
}

}  // extern "C"
