#include "dataplane/pool/pool_cache.hpp"

#include <algorithm>

namespace bowline::dataplane {

PoolCache::~PoolCache() {
    while (count_ != 0) {
        spill();
    }
}

[[gnu::noinline]] bool PoolCache::refill() {
    for (PoolPacket* packet = pool_.take_chain(); packet != nullptr; packet = packet->next_in_chain) {
        cached_[count_++] = packet;
    }
    counters_.alloc_failed.add(count_ == 0 ? 1 : 0);
    return count_ != 0;
}

[[gnu::noinline]] void PoolCache::spill() {
    const std::uint32_t spilled = std::min(count_, PacketPool::kChainPackets);
    for (std::uint32_t i = 0; i < spilled; ++i) {
        cached_[i]->next_in_chain = i + 1 < spilled ? cached_[i + 1] : nullptr;
    }
    pool_.put_chain(cached_[0]);
    std::copy(cached_.begin() + spilled, cached_.begin() + count_, cached_.begin());
    count_ -= spilled;
}

}  // namespace bowline::dataplane
