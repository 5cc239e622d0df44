#pragma once

#include <atomic>
#include <utility>
#include <vector>

#include "dataplane/control_messages.hpp"
#include "engine/conversation.hpp"
#include "engine/waiter.hpp"

namespace bowline::detail {

/// The state behind a PeerGroup.
struct Group {
    template <typename... Args>
    explicit Group(std::vector<dataplane::PeerIndex> peers, Args&&... args)
        : members(std::move(peers)), conversation(std::forward<Args>(args)...) {}

    const std::vector<dataplane::PeerIndex> members;
    Conversation conversation;                 ///< owner: the group's thread
    std::atomic<const void*> thread{nullptr};  ///< owning thread; nullptr until the first poll
    std::atomic<bool> is_over{false};
    std::unique_ptr<Waiter> waiter;
};

}  // namespace bowline::detail
