#include "dataplane/window_pool.hpp"

#include <bit>
#include <memory>

#include "dataplane/spsc_ring.hpp"

namespace bowline::dataplane {

namespace {

std::size_t sent_capacity(const protocol::Settings& settings) {
    return std::bit_ceil(std::size_t{settings.window_pkts} + settings.send_queue_pkts);
}

/// Of a window for each direction.
std::size_t window_bytes(const protocol::Settings& settings) {
    constexpr std::size_t each_sent =
        sizeof(protocol::SentPacket) + 2 * sizeof(protocol::LossDetector::Resent) + 2 * sizeof(protocol::Seqno);
    return sent_capacity(settings) * each_sent + settings.window_pkts * sizeof(ReceiveRing::Slot);
}

/// Takes an array from the front of `memory`. A window writes an element before it reads it.
template <typename T>
std::span<T> carve(std::span<std::byte>& memory, std::size_t count, bool is_touched) {
    const std::span<T> elements(static_cast<T*>(static_cast<void*>(memory.data())), count);
    memory = memory.subspan(elements.size_bytes());
    if (is_touched) {
        std::uninitialized_value_construct(elements.begin(), elements.end());
    }
    return elements;
}

}  // namespace

WindowPool::WindowPool(const protocol::Settings& settings, std::size_t count, std::size_t ready)
    : memory_(std::make_unique_for_overwrite<std::byte[]>(count * window_bytes(settings) + kCacheLine)),
      sending_(count),
      receiving_(count) {
    const std::size_t to_line = (0 - std::bit_cast<std::uintptr_t>(memory_.get())) % kCacheLine;
    std::span<std::byte> rest(memory_.get() + to_line, count * window_bytes(settings));
    const std::size_t sent = sent_capacity(settings);
    for (std::size_t i = 0; i < count; ++i) {
        const bool is_ready = count - i <= ready;  // the last are lent first
        sending_[i].storage = {.window = carve<protocol::SentPacket>(rest, sent, is_ready),
                               .resent = carve<protocol::LossDetector::Resent>(rest, 2 * sent, is_ready),
                               .lost = carve<protocol::Seqno>(rest, 2 * sent, is_ready)};
        receiving_[i] = {.slots = carve<ReceiveRing::Slot>(rest, settings.window_pkts, is_ready),
                         .bits = std::vector<std::uint64_t>((settings.window_pkts + 63) / 64)};
        free_sending_.push_back(&sending_[i]);
        free_receiving_.push_back(&receiving_[i]);
    }
}

}  // namespace bowline::dataplane
