#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "dataplane/control_messages.hpp"
#include "dataplane/spread.hpp"
#include "engine/threads/worker_link.hpp"

namespace bowline::engine {

/// All that the control thread shares with the workers.
struct Channels {
    /// `is_one_of_many`: the machine may have hundreds of such nodes, so memory counts for more.
    Channels(std::uint16_t workers, std::uint16_t peers, bool is_one_of_many)
        : spread(workers, peers), activity(peers) {
        // A command is large, and control waits if it must, so few peers get a short ring.
        const std::size_t commands =
            std::clamp<std::size_t>(std::bit_ceil(std::size_t{is_one_of_many ? 1U : 8U} * peers), 256, 1024);
        constexpr std::size_t kFrameNotices = 1024;  // maximum frames queued for the control thread
        for (std::uint16_t i = 0; i < workers; ++i) {
            links.push_back(std::make_unique<WorkerLink>(
                commands, std::bit_ceil(kFrameNotices + dataplane::kNoticesPerPeer * peers)));
        }
    }
    /// For one worker.
    Channels(std::uint16_t peers, std::unique_ptr<WorkerLink> link) : spread(1, peers), activity(peers) {
        links.push_back(std::move(link));
    }

    const dataplane::Spread spread;                  ///< assigns peers to workers
    std::vector<std::unique_ptr<WorkerLink>> links;  ///< by worker
    std::vector<dataplane::PeerActivity> activity;   ///< by peer
};

}  // namespace bowline::engine
