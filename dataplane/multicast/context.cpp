#include "dataplane/multicast/context.hpp"

#include <algorithm>
#include <utility>

namespace bowline::dataplane::multicast {

namespace {

/// Repairs of one subscriber's scattered losses may use this fraction of the rate, in bursts of this many packets
/// (R27).
constexpr std::uint64_t kBudgetDivisor = 8;
constexpr std::size_t kBudgetBurst = 32;
constexpr std::size_t kSharedRepairsMax = 256;  // of one worker, waiting for the first

}  // namespace

MulticastContext::MulticastContext(Setup wanted, Spread shares, std::size_t packet_bytes)
    : setup(std::move(wanted)),
      spread(shares),
      sources(shares.peers()),
      packet_bytes_(packet_bytes),
      peers_(shares.peers()) {
    for (std::size_t worker = 0; worker < shares.workers(); ++worker) {
        shared_repairs_.push_back(std::make_unique<SpscRing<SharedRepair>>(kSharedRepairsMax));
    }
}

RepairSerial MulticastContext::next_repair_serial() {
    constexpr std::uint64_t kSerials = UINT32_MAX / 2;  // the even numbers but 0
    return static_cast<RepairSerial>(2 * (1 + repair_serials_.fetch_add(1, std::memory_order_relaxed) % kSerials));
}

std::uint64_t MulticastContext::live_bytes() const {
    const Count* const tx_bytes = tx_bytes_.load(std::memory_order_acquire);
    return tx_bytes != nullptr ? tx_bytes->get() / setup.lines.size() : 0;
}

bool MulticastContext::open_peer(PeerIndex peer) {
    const protocol::multicast::Pace repair_budget(std::max<std::uint64_t>(setup.rate / kBudgetDivisor, 1),
                                                  kBudgetBurst * setup.packet_bytes);
    std::unique_ptr<MulticastPeer> made =
        std::make_unique<MulticastPeer>(peer, packet_bytes_, setup.window_pkts, repair_budget);
    if (!made->has_memory()) {
        return false;
    }
    peers_[peer].store(owned_peers_.emplace_back(std::move(made)).get(), std::memory_order_release);
    return true;
}

bool MulticastContext::open_channel(TopicId topic, std::string_view name, const topics::LogView& log) {
    if (channel(topic) != nullptr) {
        return true;
    }
    std::unique_ptr<MulticastChannel> made = std::make_unique<MulticastChannel>(
        topic, log, setup.packet_bytes - protocol::wire::kHeaderBytes, spread.workers());
    if (!made->has_memory()) {
        return false;
    }
    for (std::size_t line = 0; line < setup.lines.size(); ++line) {
        made->groups[line] = setup.group_of(line, name);
    }
    channels_[topic].store(owned_channels_.emplace_back(std::move(made)).get(), std::memory_order_release);
    return true;
}

}  // namespace bowline::dataplane::multicast
