#include "topics/common/permission_guard.hpp"

#include <string>

#include <fmt/format.h>

namespace bowline::topics {

PermissionGuard::Denial PermissionGuard::judge(const Permissions& rules, PeerIndex publisher, PeerIndex subscriber,
                                               std::string_view topic, bool is_replicated) const {
    if (!rules.has_rules()) {
        return Denial::none;
    }
    if (!rules.may_offer(name_of_(publisher), topic, is_replicated)) {
        return Denial::publisher;
    }
    return rules.may_subscribe(name_of_(subscriber), topic) ? Denial::none : Denial::subscriber;
}

/// Names of topics and nodes are printable ASCII.
void PermissionGuard::report(const Item& event, std::string_view topic, PeerIndex decider, bool is_replicated,
                             const char* list) {
    using Kind = Item::Kind;
    items_.push_back(event);
    ++denials_[index_of(event.kind)];
    if (!hooks.log) {
        return;
    }
    const auto called = [this](PeerIndex node) {
        return node == outbox_.self() ? std::string("this node") : fmt::format("'{}'", name_of_(node));
    };
    const bool is_own = event.kind == Kind::subscription_denied || event.kind == Kind::publication_denied;
    const bool reads = event.kind == Kind::subscription_denied || event.kind == Kind::subscriber_denied;
    const PeerIndex denied = is_own ? outbox_.self() : event.peer;
    if (is_replicated) {
        return hooks.log(
            protocol::LogLevel::warning,
            fmt::format("{} refuses the ordinary topic '{}' of {}, because a replicated topic has that name; "
                        "set the option submit (--submit), or publish under another name",
                        called(decider), topic, called(denied)));
    }
    hooks.log(protocol::LogLevel::warning,
              fmt::format("permission denied: {} may not {} '{}'. To allow it, add '{}' to `{}` in the [[permission]] "
                          "for that topic on {}",
                          called(denied), reads ? "subscribe to" : "publish", topic, name_of_(denied),
                          reads ? "subscribe" : list, called(decider)));
}

}  // namespace bowline::topics
