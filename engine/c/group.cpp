#include <memory>
#include <string_view>
#include <vector>

#include "engine/c/handler.hpp"
#include "engine/c/handles.hpp"
#include "processor/processor.hpp"

using bowline::Peer;
using bowline::Result;
using bowline::c_abi::check_nothing_held;
using bowline::c_abi::check_outside_handler;
using bowline::c_abi::fail_null;
using bowline::c_abi::guarded;
using bowline::c_abi::handle_of;
using bowline::c_abi::set_number;
using bowline::c_abi::status_of;
using bowline::c_abi::store_int;

namespace {

/// Moves the handles of a peer group's peers to `poller`. Only the peers' current owner may call this.
void set_poller(const bowline_group& group, bowline_poller& poller) {
    for (const Peer& peer : group.group.peers()) {
        bowline_peer& handle = *handle_of(peer);
        handle.claim.reset();
        handle.poller = &poller;
    }
}

}  // namespace

extern "C" {

bowline_status bowline_engine_open_group(bowline_engine* engine, const char* const* names, size_t count,
                                         bowline_group** group) {
    BOWLINE_RETURN_IF_NULL(group);
    *group = nullptr;
    if (engine == nullptr || (names == nullptr && count > 0)) {
        return fail_null(engine == nullptr ? "engine" : "names");
    }
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_outside_handler(engine->owner));
        const std::optional<std::vector<std::string_view>> members = bowline::c_abi::read_names(names, count);
        if (!members) {
            return fail_null("a name");
        }
        Result<bowline::PeerGroup> opened = engine->engine.open_group(*members);
        BOWLINE_RETURN_UNLESS_OK(status_of(opened));
        auto made = std::make_unique<bowline_group>(*engine, *std::move(opened));
        set_poller(*made, made->poller);
        engine->peer_groups.fetch_add(1, std::memory_order_relaxed);
        *group = made.release();
        return BOWLINE_OK;
    });
}

bowline_status bowline_group_poll(bowline_group* group, const bowline_handler* handler, size_t limit, size_t* count) {
    set_number(count, 0);
    if (group == nullptr || handler == nullptr) {
        return fail_null(group == nullptr ? "group" : "handler");
    }
    bowline::c_abi::notice_jump(group->poller, BOWLINE_CALL_FRAME());
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_outside_handler(group->poller));
        BOWLINE_RETURN_UNLESS_OK(bowline::c_abi::check_handler(handler));
        return bowline::c_abi::poll_into(*handler, group->group, group->poller, limit, count);
    });
}

bowline_status bowline_group_break_poll(bowline_group* group) {
    return group != nullptr ? bowline::c_abi::break_poll(group->group, group->poller) : fail_null("group");
}

bowline_status bowline_group_descriptor(bowline_group* group, int* fd) {
    BOWLINE_RETURN_IF_NULL(fd);
    *fd = -1;
    BOWLINE_RETURN_IF_NULL(group);
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(bowline::c_abi::check_owner(group->poller));
        return store_int(group->group.descriptor(), fd);
    });
}

bowline_status bowline_group_wait(bowline_group* group, int64_t timeout_ns, int* ready) {
    set_number(ready, 0);
    BOWLINE_RETURN_IF_NULL(group);
    bowline::c_abi::notice_jump(group->poller, BOWLINE_CALL_FRAME());
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_outside_handler(group->poller));
        return store_int(group->group.wait(std::chrono::nanoseconds(timeout_ns)), ready);
    });
}

bowline_status bowline_group_close(bowline_group* group) {
    if (group == nullptr) {
        return BOWLINE_OK;
    }
    bowline::c_abi::notice_jump(group->poller, BOWLINE_CALL_FRAME());
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_outside_handler(group->poller));
        BOWLINE_RETURN_UNLESS_OK(check_nothing_held(group->poller, "the group"));
        bowline_engine& engine = *group->poller.engine;
        set_poller(*group, engine.owner);
        delete group;
        engine.peer_groups.fetch_sub(1, std::memory_order_release);
        return BOWLINE_OK;
    });
}

}  // extern "C"
