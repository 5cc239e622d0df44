#include "dataplane/multicast/channel.hpp"

#include <algorithm>
#include <cstring>

#include "dataplane/topics/racing_reads.hpp"

namespace bowline::dataplane::multicast {

using protocol::multicast::kHistory;

MulticastChannel::MulticastChannel(TopicId id, const topics::LogView& view, std::size_t content_bytes,
                                   std::size_t workers)
    : topic(id), log(view), demands(workers), memory_(kEntriesBytes + (kHistory + 2) * content_bytes) {}

MulticastChannel::Entry& MulticastChannel::entry(PacketNumber packet) const {
    return static_cast<Entry*>(static_cast<void*>(memory_.bytes().data()))[packet & (kHistory - 1)];
}

/// append() also writes the entry of the following packet, so one entry fewer than kHistory is valid.
bool MulticastChannel::is_stored(PacketNumber packet) const {
    std::atomic_thread_fence(std::memory_order_acquire);
    return packet > std::max<PacketNumber>(next_.load(std::memory_order_relaxed) + 1 - kHistory, 0);
}

std::optional<MulticastChannel::Position> MulticastChannel::position_of(PacketNumber packet) const {
    const std::uint64_t position = entry(packet).position.load(std::memory_order_relaxed);
    return is_stored(packet) ? std::optional(Position{position / 2, position % 2 != 0}) : std::nullopt;
}

std::size_t MulticastChannel::copy(PacketNumber packet, std::byte* out) const {
    const topics::RacingReads racing;
    const std::size_t offset = entry(packet).offset.load(std::memory_order_relaxed);
    const std::size_t bytes = entry(packet).bytes.load(std::memory_order_relaxed);
    if (!is_stored(packet)) {  // `offset` and `bytes` may belong to different packets
        return 0;
    }
    std::memcpy(out, memory_.bytes().data() + offset, bytes);
    return is_stored(packet) ? bytes : 0;
}

void MulticastChannel::append(std::span<const std::byte> content, Position after) {
    const PacketNumber packet = next_.load(std::memory_order_relaxed);
    std::atomic_thread_fence(std::memory_order_release);
    if (offset_ + content.size() > memory_.bytes().size()) {
        offset_ = kEntriesBytes;
    }
    if (!content.empty()) {
        std::memcpy(memory_.bytes().data() + offset_, content.data(), content.size());
    }
    entry(packet).offset.store(static_cast<std::uint32_t>(offset_), std::memory_order_relaxed);
    entry(packet).bytes.store(static_cast<std::uint32_t>(content.size()), std::memory_order_relaxed);
    entry(packet + 1).position.store(2 * after.number + (after.is_inside ? 1 : 0), std::memory_order_relaxed);
    offset_ += content.size();
    next_.store(packet + 1, std::memory_order_release);
}

void MulticastChannel::vacate() {
    log = {};
    sending.cursor = {};
    sending.limit = 0;
    sending.has_subscribers = sending.has_unheard = false;
    is_paused = true;
    seek_to = 0;
}

}  // namespace bowline::dataplane::multicast
