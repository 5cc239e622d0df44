#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "control/controller.hpp"
#include "engine/members/reserved_names.hpp"
#include "engine/members/roster.hpp"
#include "engine/threads/channels.hpp"
#include "engine/threads/control_inbox.hpp"

namespace bowline::engine {

class Discovery;
class HostGroup;

/// Chooses the departed peers whose slots the owner is to free, the earliest first. It keeps more slots free than
/// departed peers hold, so a node with enough spare slots frees none.
///
/// Thread: control.
class SlotReclaimer {
public:
    /// All of it outlives the reclaimer.
    struct Parts {
        Roster& roster;
        control::Controller& controller;
        const Channels& channels;
        HostGroup* host;                  ///< may be nullptr
        Discovery* discovery;             ///< may be nullptr
        std::function<void()> ask_owner;  ///< to try the slots that are leaving
    };
    explicit SlotReclaimer(Parts parts) : parts_(std::move(parts)) {}

    [[nodiscard]] const SlotTable& table() const { return parts_.roster.slots(); }
    /// See learn_reserved_names().
    void learn_names() const { learn_reserved_names(parts_.roster, parts_.controller); }
    /// Call when all of the controller's commands are in the workers' rings. Returns when to call again at the latest.
    protocol::Time tend(protocol::Time now, const ControlInbox& requests);

private:
    /// A slot, after the time at which the controller last changed its peer.
    using Departure = std::pair<protocol::Time, dataplane::PeerIndex>;

    [[nodiscard]] std::size_t surplus() const;
    [[nodiscard]] bool is_departed(dataplane::PeerIndex slot) const;
    void choose();
    [[nodiscard]] bool have_workers_obeyed() const;
    /// Returns whether any has begun to leave.
    bool release_chosen(const ControlInbox& requests);

    Parts parts_;
    std::vector<Departure> chosen_;
    std::vector<std::uint64_t> commands_before_;  ///< by worker: how many it had been given when they were chosen
    bool wants_all_ = false;                      ///< a name has found no slot
    std::uint64_t shortages_seen_ = 0;
    std::uint64_t frees_seen_ = 0;
    protocol::Time choose_at_;
    protocol::Time ask_at_;
    protocol::Duration ask_pause_;
};

}  // namespace bowline::engine
