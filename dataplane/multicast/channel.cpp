#include "dataplane/multicast/channel.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "dataplane/topics/racing_reads.hpp"

namespace bowline::dataplane::multicast {

namespace {

/// A channel has an entry for every so many bytes of its log.
constexpr std::size_t kLogBytesPerPacket = 256;

std::size_t offset_of(std::uint64_t extent) { return static_cast<std::uint32_t>(extent); }
std::size_t bytes_of(std::uint64_t extent) { return static_cast<std::uint16_t>(extent >> 32U); }

}  // namespace

MulticastChannel::MulticastChannel(TopicId id, const topics::LogView& view, std::size_t content_bytes,
                                   std::size_t workers)
    : topic(id), log(view), demands(workers), content_bytes_(content_bytes), memory_(bytes_for(view)) {
    lay_out(view);
}

std::size_t MulticastChannel::packets_for(const topics::LogView& view) {
    return std::clamp<std::size_t>(view.shape().history_bytes / kLogBytesPerPacket, protocol::multicast::kHistory,
                                   protocol::multicast::kHistoryMax);
}

std::size_t MulticastChannel::bytes_for(const topics::LogView& view) const {
    const std::size_t ring_bytes = std::max<std::size_t>(packets_for(view) * kLogBytesPerPacket,
                                                         (protocol::multicast::kHistory + 2) * content_bytes_);
    return packets_for(view) * (sizeof(Entry) + sizeof(RepairRecord)) + ring_bytes;
}

std::size_t MulticastChannel::tables_bytes() const {
    return static_cast<std::size_t>(history()) * (sizeof(Entry) + sizeof(RepairRecord));
}

void MulticastChannel::lay_out(const topics::LogView& view) {
    mask_ = static_cast<PacketNumber>(packets_for(view)) - 1;
    offset_max_ = static_cast<std::uint32_t>(memory_.bytes().size() - content_bytes_);
    place_.store(tables_bytes(), std::memory_order_relaxed);
}

LargeBuffer MulticastChannel::memory_for(const topics::LogView& view) const {
    return bytes_for(view) > memory_.bytes().size() ? LargeBuffer(bytes_for(view)) : LargeBuffer();
}

void MulticastChannel::swap_memory(LargeBuffer& larger, const topics::LogView& view) {
    if (!larger.bytes().empty()) {
        std::swap(memory_, larger);
        lay_out(view);
    }
}

MulticastChannel::Entry& MulticastChannel::entry(PacketNumber packet) const {
    return static_cast<Entry*>(static_cast<void*>(memory_.bytes().data()))[packet & mask_];
}

RepairRecord& MulticastChannel::record_of(PacketNumber packet) const {
    RepairRecord& record = static_cast<RepairRecord*>(static_cast<void*>(&entry(0) + history()))[packet & mask_];
    record.claim(packet);
    return record;
}

/// append() also writes the entry of the following packet, so one entry fewer than history() is valid.
bool MulticastChannel::is_stored(PacketNumber packet) const {
    std::atomic_thread_fence(std::memory_order_acquire);
    return packet > std::max<PacketNumber>(next_.load(std::memory_order_relaxed) - mask_, 0);
}

std::optional<MulticastChannel::Position> MulticastChannel::position_of(PacketNumber packet) const {
    const std::uint64_t position = entry(packet).position.load(std::memory_order_relaxed);
    return is_stored(packet) ? std::optional(Position{position / 2, position % 2 != 0}) : std::nullopt;
}

bool MulticastChannel::has_content(std::uint64_t extent, std::size_t margin) const {
    std::atomic_thread_fence(std::memory_order_acquire);
    const std::uint64_t place = place_.load(std::memory_order_relaxed);
    const std::uint64_t laps = static_cast<std::uint16_t>(place / kLap - extent / kLap);
    const std::size_t ring_bytes = memory_.bytes().size() - tables_bytes();
    return laps * ring_bytes + offset_of(place) + margin <= offset_of(extent) + ring_bytes;
}

std::size_t MulticastChannel::copy(PacketNumber packet, std::byte* out) const {
    const topics::RacingReads racing;
    const std::uint64_t extent = entry(packet).extent.load(std::memory_order_relaxed);
    if (!is_stored(packet)) {
        return 0;
    }
    std::memcpy(out, memory_.bytes().data() + offset_of(extent), bytes_of(extent));
    return has_content(extent, content_bytes_) ? bytes_of(extent) : 0;  // append() may be writing a full packet
}

std::optional<PacketNumber> MulticastChannel::packet_for(std::uint64_t number, PacketNumber least) const {
    const auto fits = [&](PacketNumber packet) {
        const std::optional<Position> position = position_of(packet);
        return position && position->first_whole() <= number;
    };
    PacketNumber high = next() - 1;
    PacketNumber low = std::max({least, skipped_.load(std::memory_order_relaxed) + 1, high - history() / 16 * 15});
    if (low > high || !fits(low)) {
        return std::nullopt;
    }
    while (low < high) {
        if (const PacketNumber middle = high - (high - low) / 2; fits(middle)) {
            low = middle;
        } else {
            high = middle - 1;
        }
    }
    const bool lasts = has_content(entry(low).extent.load(std::memory_order_relaxed), memory_.bytes().size() / 16);
    return lasts ? std::optional(low) : std::nullopt;
}

void MulticastChannel::append(std::span<const std::byte> content, Position after) {
    const PacketNumber packet = next_.load(std::memory_order_relaxed);
    std::atomic_thread_fence(std::memory_order_release);
    const std::uint64_t place = place_.load(std::memory_order_relaxed);
    if (!content.empty()) {
        std::memcpy(memory_.bytes().data() + offset_of(place), content.data(), content.size());
    } else {
        skipped_.store(packet, std::memory_order_relaxed);
    }
    Entry& stored = entry(packet);
    Entry& following = entry(packet + 1);
    stored.extent.store(place + (std::uint64_t{content.size()} << 32U), std::memory_order_relaxed);
    following.position.store(2 * after.number + (after.is_inside ? 1 : 0), std::memory_order_relaxed);
    std::uint64_t end = place + content.size();
    if (static_cast<std::uint32_t>(end) > offset_max_) [[unlikely]] {
        end += kLap + tables_bytes() - offset_of(end);
    }
    place_.store(end, std::memory_order_relaxed);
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
