#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/log_sink.hpp"
#include "protocol/topics/frames.hpp"
#include "protocol/topics/permissions.hpp"
#include "topics/common/item.hpp"
#include "topics/common/outbox.hpp"

namespace bowline::topics {

struct Topic;

/// What both sides of a node need for permissions: the rules in force, and the ways to tell a peer and the application
/// of a refusal. Thread: the application's; denials() on any. Pure.
class PermissionGuard {
public:
    using NameOf = std::function<std::string_view(PeerIndex)>;
    using Denial = protocol::topics::Denial;
    using Permissions = protocol::topics::Permissions;

    struct Hooks {
        protocol::LogSink log;
        /// Called for each topic when the rules have changed. By its return, a neighbour that may no longer read the
        /// topic must be unable to see later messages in shared memory.
        std::function<void(const Topic&)> restrict_log;
    };

    PermissionGuard(Outbox& outbox, std::vector<Item>& items, NameOf name_of)
        : outbox_(outbox), items_(items), name_of_(std::move(name_of)) {}

    [[nodiscard]] const Permissions& rules() const { return rules_; }
    /// Returns the earlier ones.
    Permissions replace_rules(Permissions rules) { return std::exchange(rules_, std::move(rules)); }
    /// Why `rules` keep the topic from going from one node to the other.
    [[nodiscard]] Denial judge(const Permissions& rules, PeerIndex publisher, PeerIndex subscriber,
                               std::string_view topic, bool is_replicated) const;
    [[nodiscard]] Denial judge(PeerIndex publisher, PeerIndex subscriber, std::string_view topic,
                               bool is_replicated) const {
        return judge(rules_, publisher, subscriber, topic, is_replicated);
    }

    /// Whether the peer's present stream has said that it knows the frame `permission`.
    [[nodiscard]] bool is_known_to(PeerIndex peer) const { return is_known_to_[peer]; }
    void set_known_to(PeerIndex peer, bool is_known) { is_known_to_[peer] = is_known; }
    /// Sends a `permission` frame, unless the peer does not know it.
    template <typename Notice>
    void notify(PeerIndex peer, const Notice& notice) {
        if (is_known_to(peer)) {
            outbox_.send(peer, notice);
        }
    }

    /// Makes a refusal an event, a count and a line in the log. `decider`: the node whose rules have caused it.
    /// `is_replicated`: no rule has, but that node knows the name as that of a replicated topic (R39).
    /// `list`: the narrowest one of a rule that would let the node send.
    void report(const Item& event, std::string_view topic, PeerIndex decider, bool is_replicated = false,
                const char* list = "publish");
    /// How many events of that kind have been reported.
    [[nodiscard]] std::uint64_t denials(Item::Kind kind) const { return denials_[index_of(kind)]; }

    Hooks hooks;

private:
    [[nodiscard]] static std::size_t index_of(Item::Kind kind) {
        return static_cast<std::size_t>(kind) - static_cast<std::size_t>(Item::Kind::subscription_denied);
    }

    Outbox& outbox_;
    std::vector<Item>& items_;
    NameOf name_of_;
    Permissions rules_;
    std::vector<bool> is_known_to_ = std::vector<bool>(outbox_.self() + 1U);
    std::array<std::atomic<std::uint64_t>, 4> denials_{};
};

}  // namespace bowline::topics
