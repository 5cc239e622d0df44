#include "topics/replicas/submit/access.hpp"

#include <utility>

#include <fmt/format.h>

#include "protocol/printable.hpp"

namespace bowline::topics::replicas {

bool SubmitterAccess::may_use(PeerIndex peer) const {
    const protocol::topics::Permissions& rules = node_.guard.rules();
    return rules.may_replicate(node_.name_of(peer), log_.name) &&
           terms_.are_permitted(rules, node_.name_of(node_.self()), log_.name);
}

LeaderWatch::Audience SubmitterAccess::audience() const {
    return {log_.name, log_.label, node_.self(), node_.items, node_.host.log, node_.name_of};
}

void SubmitterAccess::warn_if_excluded(PeerIndex leader, LeaderWatch& watch) const {
    if (!node_.guard.rules().may_replicate(node_.name_of(leader), log_.name)) {
        watch.on_excluded(leader, audience());
    }
}

void SubmitterAccess::deny(PeerIndex decider) {
    if (std::exchange(is_denied_, true)) {
        return;
    }
    node_.guard.report({.label = log_.label, .peer = decider, .kind = Item::Kind::publication_denied}, log_.name,
                       decider, false, "submit");
    if (terms_.is_service()) {
        node_.warn(log_.name, fmt::format("if that [[permission]] has a list `services`, that also needs '{}@{}'",
                                          terms_.service, node_.name_of(node_.self())));
    }
}

void SubmitterAccess::deny_for_old_replica(std::string_view replica) {
    if (!std::exchange(is_denied_, true)) {
        node_.tell(Item::Kind::publication_denied, log_.label, 0, 0);
        node_.host.log(
            protocol::LogLevel::error,
            fmt::format("topic '{}': the option {} cannot be used, because replica '{}' runs Bowline 0.4.0; "
                        "upgrade that node, or leave the option out",
                        log_.name, terms_.is_service() ? "service" : "expire_after", protocol::printable(replica)));
    }
}

}  // namespace bowline::topics::replicas
