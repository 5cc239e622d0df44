#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "sim/clock.hpp"

namespace bowline::sim {

/// What a node does with a replicated topic, or what happens to its way to the record store. Plain data.
struct ReplicaDeed {
    enum class Kind : std::uint8_t {
        keep,
        submit,
        read,
        withdraw,
        serve,
        damage_snapshot,
        hand_over,
        add,
        remove,
        replace,
        force,
        damage,
        store_up,
        store_down,  ///< requests fail, and change nothing
        store_mute,  ///< requests fail, and swaps take effect much later
        store_loses,
        store_saves,     ///< makes a backup of the record
        store_restores,  ///< puts that back
    };

    Kind kind = Kind::keep;
    std::vector<NodeId> nodes = {};  ///< keep: the replicas. For an operator's order, those that it names
    bool is_in_memory = false;
    bool is_low_priority = false;
    bool observes = false;
    bool retains_since_snapshot = false;
    std::string other_topic = {};  ///< keep: that is in its group. serve: that takes the results
    bool is_insisting = false;     ///< force: even if another replica has a better copy
    std::uint32_t in_sync_min = 0;
    Duration failover_after = Duration::ms(10);
    std::uint64_t count = 0;  ///< submit, withdraw: messages. damage: the message's number
    std::uint32_t size = 32;
    std::uint32_t keys = 0;
    Duration every = {};
    Duration expire_after = {};
    std::uint64_t spared = 0;          ///< withdraw: the newest messages, which it leaves alone
    std::uint64_t snapshot_every = 0;  ///< serve: messages; 0: never
    Duration delay = Duration::ms(1);  ///< store_up and store_mute: of each answer

    bool operator==(const ReplicaDeed&) const = default;
};
inline constexpr std::array kReplicaWords = {
    "keep",      "submit",     "read",       "withdraw",    "serve",       "damage_snapshot",
    "hand_over", "add",        "remove",     "replace",     "force",       "damage",
    "store_up",  "store_down", "store_mute", "store_loses", "store_saves", "store_restores"};

}  // namespace bowline::sim
