#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "dataplane/control_messages.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::multicast {

/// Finds the peer that sent a multicast packet, which cannot carry each receiver's slot as a unicast packet does. The
/// table lists only publishers that this node reads by multicast. The application's thread writes; any worker reads.
class Sources {
public:
    explicit Sources(std::size_t peers) : entries_(peers) {}

    void set(PeerIndex peer, std::uint64_t source) {
        const std::size_t count = count_.load(std::memory_order_relaxed);
        std::size_t at = 0;
        for (; at != count && entries_[at].peer != peer; ++at) {
        }
        entries_[at].source.store(source, std::memory_order_relaxed);
        if (at == count) {
            entries_[at].peer = peer;
            count_.store(count + 1, std::memory_order_release);
        }
    }
    /// Its source may return as another peer.
    void clear(PeerIndex peer) {
        for (std::size_t at = 0, count = count_.load(std::memory_order_relaxed); at != count; ++at) {
            if (entries_[at].peer == peer) {
                entries_[at].source.store(0, std::memory_order_relaxed);
            }
        }
    }
    [[nodiscard]] std::optional<PeerIndex> find(std::uint64_t source) const {
        for (std::size_t at = 0, count = count_.load(std::memory_order_acquire); at != count; ++at) {
            if (entries_[at].source.load(std::memory_order_relaxed) == source || protocol::mutated("r25_any_source")) {
                return entries_[at].peer;
            }
        }
        return std::nullopt;
    }

private:
    struct Entry {
        std::atomic<std::uint64_t> source{0};
        PeerIndex peer = 0;
    };

    std::vector<Entry> entries_;
    std::atomic<std::size_t> count_{0};
};

}  // namespace bowline::dataplane::multicast
