#include "dataplane/window_pool.hpp"

#include <bit>

#include "dataplane/spsc_ring.hpp"

namespace bowline::dataplane {

namespace {

std::size_t sent_capacity(const protocol::Settings& settings) {
    return std::bit_ceil(std::size_t{settings.window_pkts} + settings.send_queue_pkts);
}

/// Of a window for each direction, with room for aligning its arrays.
std::size_t window_bytes(const protocol::Settings& settings) {
    constexpr std::size_t each_sent =
        sizeof(protocol::SentPacket) + 2 * sizeof(protocol::LossDetector::Resent) + 2 * sizeof(protocol::Seqno);
    return sent_capacity(settings) * each_sent + settings.window_pkts * sizeof(ReceiveRing::Slot) + 2 * kCacheLine;
}

/// Up to what was reserved, which is a power of two.
template <typename T>
void fill(std::pmr::vector<T>& elements) {
    elements.resize(std::bit_floor(elements.capacity()));
}

}  // namespace

SendingWindow::SendingWindow(const protocol::Settings& settings, std::pmr::memory_resource& memory)
    : sent(&memory), resent(&memory), lost(&memory) {
    sent.reserve(sent_capacity(settings));
    resent.reserve(2 * sent_capacity(settings));
    lost.reserve(2 * sent_capacity(settings));
}

void SendingWindow::prepare() {
    fill(sent);
    fill(resent);
    fill(lost);
    is_prepared = true;
}

ReceivingWindow::ReceivingWindow(const protocol::Settings& settings, std::pmr::memory_resource& memory)
    : slots(&memory), bits((settings.window_pkts + 63) / 64) {
    slots.reserve(settings.window_pkts);
}

void ReceivingWindow::prepare() {
    fill(slots);
    is_prepared = true;
}

WindowPool::WindowPool(const protocol::Settings& settings, std::size_t count, std::size_t ready)
    : memory_(count * window_bytes(settings) + 1, std::pmr::new_delete_resource()) {
    sending_.reserve(count);
    receiving_.reserve(count);
    for (std::size_t i = 0; i < count; ++i) {
        free_sending_.push_back(&sending_.emplace_back(settings, memory_));
        free_receiving_.push_back(&receiving_.emplace_back(settings, memory_));
        if (count - i <= ready) {  // the last are lent first
            sending_.back().prepare();
            receiving_.back().prepare();
        }
    }
}

}  // namespace bowline::dataplane
