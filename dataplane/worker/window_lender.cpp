#include "dataplane/worker/window_lender.hpp"

#include <span>
#include <utility>

namespace bowline::dataplane {

bool WindowLender::lend_sending(Peer& peer) {
    if (peer.lent_sending != nullptr) {
        return false;
    }
    peer.lent_sending = pool_.take_sending();
    if (peer.lent_sending == nullptr) {
        ++counters_.windows_short;
        return false;
    }
    peer.borrows = true;
    peer.send.move_to(peer.lent_sending->storage);
    return true;
}

void WindowLender::lend_receiving(Peer& peer) {
    if (peer.lent_receiving != nullptr || peer.receive.window().capacity() == settings_.window_pkts) {
        return;
    }
    peer.lent_receiving = pool_.take_receiving();
    if (peer.lent_receiving == nullptr) {
        ++counters_.windows_short;
        return;
    }
    peer.borrows = true;
    peer.ring.widen(peer.lent_receiving->slots);
    peer.receive.move_to(peer.lent_receiving->bits, settings_.window_pkts);
}

void WindowLender::reclaim(Peer& peer) {
    if (peer.lent_sending != nullptr && peer.send.drained()) {
        peer.send.move_to(peer.windows.sending(settings_));
        pool_.give_back(std::exchange(peer.lent_sending, nullptr));
    }
    const protocol::ReceiveWindow& window = peer.receive.window();
    if (peer.lent_receiving != nullptr && window.next_position() == peer.ring.reclaimed() &&
        window.out_of_order_pkts() == 0) {
        const std::span<ReceiveRing::Slot> slots = peer.windows.receiving(settings_);
        peer.ring.narrow();
        peer.receive.move_to(peer.windows.bits, static_cast<std::uint32_t>(slots.size()));
        pool_.give_back(std::exchange(peer.lent_receiving, nullptr));
    }
    peer.borrows = peer.lent_sending != nullptr || peer.lent_receiving != nullptr;
}

}  // namespace bowline::dataplane
