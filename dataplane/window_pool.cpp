#include "dataplane/window_pool.hpp"

#include <bit>
#include <memory>

#include "dataplane/spsc_ring.hpp"
#include "os/prefault.hpp"

namespace bowline::dataplane {

namespace {

std::size_t sent_capacity(const protocol::Settings& settings) {
    return std::bit_ceil(std::size_t{settings.window_pkts} + settings.send_queue_pkts);
}

}  // namespace

WindowPool::WindowPool(const protocol::Settings& settings, std::size_t count, std::size_t ready)
    : memory_(std::make_unique_for_overwrite<std::byte[]>(
          count * window_bytes(sent_capacity(settings), settings.window_pkts) + kCacheLine)),
      sending_(count),
      receiving_(count) {
    const std::size_t to_line = (0 - std::bit_cast<std::uintptr_t>(memory_.get())) % kCacheLine;
    std::span<std::byte> rest(memory_.get() + to_line,
                              count * window_bytes(sent_capacity(settings), settings.window_pkts));
    os::PrefaultScope::touch(rest);
    const std::size_t sent = sent_capacity(settings);
    for (std::size_t i = 0; i < count; ++i) {
        const bool is_ready = count - i <= ready;  // the last are lent first
        sending_[i].storage = carve_sending(rest, sent, is_ready);
        receiving_[i] = {.slots = carve<ReceiveRing::Slot>(rest, settings.window_pkts, is_ready),
                         .bits = std::vector<std::uint64_t>((settings.window_pkts + 63) / 64)};
        free_sending_.push_back(&sending_[i]);
        free_receiving_.push_back(&receiving_[i]);
    }
}

}  // namespace bowline::dataplane
