#pragma once

#include <cstddef>
#include <functional>
#include <memory_resource>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "topics/common/agenda.hpp"
#include "topics/common/exact_clock.hpp"
#include "topics/common/figures_lock.hpp"
#include "topics/common/frames.hpp"
#include "topics/common/item.hpp"
#include "topics/common/name_table.hpp"
#include "topics/common/outbox.hpp"
#include "topics/common/permission_guard.hpp"

namespace bowline::topics {

using protocol::Duration;
using protocol::Time;
using protocol::topics::Permissions;

/// Of one node.
inline constexpr std::size_t kSubscriptionsMax = 1024;
/// The frames about closed topics may be many. They wait while so many commands for their peer do.
inline constexpr std::size_t kInquiryBacklogMax = 16;

/// Also answers for the node itself, which is the peer after the last.
using NameOf = std::function<std::string_view(PeerIndex)>;

/// What all parts of this layer share. They run on the application's thread, and are pure.
struct TopicContext {
    TopicContext(dataplane::topics::SharedState& state, NameOf peer_names,
                 std::pmr::memory_resource* resource = std::pmr::new_delete_resource(),
                 FiguresLock::Pause pause = nullptr)
        : shared(state),
          outbox(state, resource),
          name_of(std::move(peer_names)),
          guard(outbox, items, name_of),
          memory(resource),
          lock(pause) {
        outbox.on_abandoned = [this](PeerIndex peer) {
            warn("peer '" + std::string(name_of(peer)) +
                 "' has long taken nothing of this node's topics, so nothing more is kept for it. When it returns, it "
                 "resumes the topics that are still open, and asks for those that came and went meanwhile");
        };
    }

    [[nodiscard]] PeerIndex self() const { return outbox.self(); }
    void warn(const std::string& line) const {
        if (guard.hooks.log) {
            guard.hooks.log(protocol::LogLevel::warning, line);
        }
    }
    /// Whether items are waiting for the application.
    [[nodiscard]] bool has_items() const { return items.data() + first_item != items.data() + items.size(); }
    /// While a poll hands out items: the only one, if that is a run. Otherwise nullptr.
    [[nodiscard]] const Item* only_run() const {
        BOWLINE_DCHECK(items.empty() || has_items());
        return items.size() == 1 && items.front().is_message() ? &items.front() : nullptr;
    }
    /// The same if shortcuts are on.
    [[nodiscard]] const Item* lone_run() const { return shared.short_cuts ? only_run() : nullptr; }
    /// Whether an inline worker has left packets or datagrams, or an earlier poll has.
    [[nodiscard]] bool has_arrivals() const { return agenda.has_datagrams || !shared.callers.empty(); }

    std::vector<Item> items;     ///< messages and events for the application
    std::size_t first_item = 0;  ///< the first that it has not had
    dataplane::topics::SharedState& shared;
    Outbox outbox;
    const NameOf name_of;
    PermissionGuard guard;
    std::pmr::memory_resource* const memory;  ///< for whatever a peer makes the node keep
    ExactClock clock;
    mutable FiguresLock lock;
    Agenda agenda;
    NameTable names{memory};
    bool inquires = false;  ///< see PublisherCalls::begin_inquiries()
};

}  // namespace bowline::topics
