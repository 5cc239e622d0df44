#include "engine/control/requests.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/members/host_names.hpp"
#include "engine/members/slot_reclaimer.hpp"
#include "os/memory_limit.hpp"

namespace bowline::engine {

using protocol::Time;

namespace {

/// Making a report changes nothing, so only the request fails if memory runs out.
template <typename Make>
void give_report(Answer& answer, const Make& make) {
    if (!os::try_allocating([&] { answer.give(make()); })) {
        answer.give(os::no_memory());
    }
}

}  // namespace

void ControlRequests::do_requests(Time now, bool is_stopping) {
    while (parts_.controller.takes_notice()) {
        ControlRequest request;
        if (!shared_.inbox.take(request)) {
            return;
        }
        parts_.slots.learn_names();
        obey(now, request, is_stopping);
    }
    shared_.inbox.check_again();
}

void ControlRequests::obey(Time now, ControlRequest& request, bool is_stopping) {
    using Kind = ControlRequest::Kind;
    std::optional<Error> refused;
    const auto if_associated = [&](const char* what) {
        const bool associated = parts_.controller.associated(request.peer);
        if (!associated) {
            refused =
                Error{Error::Kind::system, std::string("the peer is not associated: there is nothing to ") + what};
        }
        return associated;
    };
    const auto is_gone = [&](dataplane::PeerIndex peer) {
        return parts_.slots.table().was_freed_since(peer, request.made_at);
    };
    std::erase_if(request.peers, is_gone);
    if (is_gone(request.peer) || (request.peer != dataplane::kNoPeer && !parts_.slots.table().is_bound(request.peer))) {
        refused = Error{Error::Kind::system, "the peer has left meanwhile"};
    } else if (is_stopping && request.kind != Kind::view && request.kind != Kind::report &&
               request.kind != Kind::peek) {
        refused = Error{Error::Kind::misuse, "the engine is stopping"};
    } else {
        switch (request.kind) {
            case Kind::install_view:
                parts_.controller.install_view(now, request.peers);
                break;
            case Kind::change_peers:
                if (request.keyring) {
                    parts_.controller.change_keys(now, *request.keyring);
                }
                parts_.controller.change_peers(now, request.changes);
                parts_.host_names.change_peers(request.changes);
                break;
            case Kind::exclude:
                parts_.controller.exclude(now, request.peer);
                break;
            case Kind::close:
                if (if_associated("close")) {
                    parts_.controller.close(now, request.peer);
                }
                break;
            case Kind::rotate:
                if (if_associated("rotate")) {
                    parts_.controller.rotate(now, request.peer);
                }
                break;
            case Kind::rekey:
                if (parts_.controller.security() == protocol::Security::none) {
                    refused = Error{Error::Kind::configuration, "security = none: there are no keys to change"};
                } else if (if_associated("rekey")) {
                    parts_.controller.rekey(now, request.peer);
                }
                break;
            case Kind::forget:
                parts_.controller.forget(now, request.peer);
                break;
            case Kind::switch_over:
                if (const Result<void> switched = parts_.transport.switch_over(request.member, request.is_forced);
                    !switched) {
                    refused = switched.error();
                }
                link_.make_due(now);
                break;
            case Kind::view:
                break;
            case Kind::peek:
                return give_report(*request.answer, parts_.peek);
            case Kind::report:
                if (!os::try_allocating([&] { snapshots_.want(request.answer); })) {
                    request.answer->give(os::no_memory());
                }
                return;
        }
    }
    shared_.publish(parts_.controller.view());
    if (request.answer != nullptr) {
        give_report(*request.answer, [&] { return refused ? Result<Report>(*refused) : parts_.make_report(nullptr); });
    }
}

void ControlRequests::give_reports() {
    snapshots_.collect(
        [this](Answer& answer) { give_report(answer, [this] { return parts_.make_report(&snapshots_.snapshot()); }); });
}

void ControlRequests::refuse_all(const Error& stopped) {
    shared_.inbox.close();
    for (ControlRequest request; shared_.inbox.take(request); request = {}) {
        if (request.answer != nullptr) {
            request.answer->give(stopped);
        }
    }
    for (const std::shared_ptr<Answer>& answer : snapshots_.take_waiting()) {
        answer->give(stopped);
    }
}

}  // namespace bowline::engine
