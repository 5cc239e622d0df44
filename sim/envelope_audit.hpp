#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <unordered_set>
#include <utility>
#include <vector>

#include "sim/clock.hpp"

namespace bowline::sim {

/// Holds secured nodes to rule R11, from what passes on the network and without any key: they send nothing unprotected,
/// never repeat a nonce, and accept each packet only as it was sent, where it was sent to, and once.
///
/// Thread: the one that runs the simulation.
class EnvelopeAudit {
public:
    explicit EnvelopeAudit(std::size_t nodes) : nodes_(nodes) {}
    void watch(NodeId node) { nodes_[node].is_secured = true; }

    /// Both take whole frames.
    void on_sent(NodeId from, NodeId to, std::span<const std::byte> frame);
    void on_arrived(NodeId to, std::span<const std::byte> frame);
    /// A node's worker has taken `count` more packets as authentic. `is_drained`: nothing waits in its device.
    void on_accepted(NodeId node, std::uint64_t count, bool is_drained);

    /// The first one, or nullptr.
    [[nodiscard]] const char* violation() const { return violation_; }

private:
    struct Watched {
        bool is_secured = false;
        std::map<std::pair<NodeId, std::uint32_t>, std::uint64_t> next_counter;  ///< by receiver and session
        std::unordered_set<std::size_t> ephemerals;  ///< hashes of the keys in its RESPONSEs
        std::unordered_set<std::size_t> genuine;     ///< hashes of what was sent to it and may yet be accepted
        std::unordered_set<std::size_t> waiting;     ///< those of them that have arrived since it was last drained
        std::uint64_t accepted = 0;                  ///< since then
    };

    void require(bool holds, const char* otherwise) {
        if (!holds && violation_ == nullptr) {
            violation_ = otherwise;
        }
    }

    std::vector<Watched> nodes_;
    const char* violation_ = nullptr;
};

}  // namespace bowline::sim
