#include "dataplane/udp/hotline.hpp"

#include <sys/socket.h>

#include "processor/processor.hpp"

namespace bowline::dataplane::udp {
namespace {

/// About 3 microseconds, in which no answer comes through two kernels.
constexpr std::uint64_t kCloseCycles = 1U << 13U;
/// About a millisecond, for a datagram that another core was putting into the socket while that was connected.
constexpr std::uint64_t kSettleCycles = 1U << 22U;
/// About a tenth of a second between calls, since each switch can reorder a pair of datagrams.
constexpr std::uint64_t kRedialCycles = 1U << 28U;

}  // namespace

bool Hotline::connect_to(const SocketAddress& address) const {
    return connect(socket_->fd.get(), &address.any, address.size()) == 0;
}

bool Hotline::dial() {
    in_a_row_ = 0;
    const std::uint64_t now = processor::read_rough_cycles();
    if (socket_ == nullptr || now - switched_at_ < kRedialCycles || (is_bound_ && candidate_.own != way_.own) ||
        candidate_.own.is_multicast() || candidate_.own.is_link_local() || candidate_.peer.is_link_local()) {
        return false;
    }
    switched_at_ = now;
    const SocketAddress own = SocketAddress::of(candidate_.own, socket_->port);
    is_bound_ = is_bound_ || bind(socket_->fd.get(), &own.any, own.size()) == 0;
    if (!is_bound_) {
        return false;
    }
    way_ = candidate_;
    peer_ = SocketAddress::of(way_.peer, way_.peer_port);
    is_settled_ = false;
    close_together_ = 0;
    is_up_ = connect_to(peer_);
    if (!is_up_) {
        hang_up();
    }
    return true;
}

/// A socket that is connected to nobody would take everybody's datagrams, so this one is connected to itself.
void Hotline::hang_up() {
    is_up_ = is_settled_ = false;
    switched_at_ = processor::read_rough_cycles();
    // If that fails, the socket goes on receiving, which is only slower.
    (void)connect_to(SocketAddress::of(way_.own, socket_->port));
}

bool Hotline::on_datagrams(std::uint64_t now, std::size_t count) {
    in_a_row_ = 0;
    close_together_ = (now - heard_at_ < kCloseCycles ? close_together_ : 0) + count;
    heard_at_ = now;
    if (!is_up_ || close_together_ < kStream) {
        return false;
    }
    hang_up();
    return true;
}

void Hotline::on_empty(std::uint64_t now) {
    is_settled_ = is_settled_ || (is_up_ && now > switched_at_ + kSettleCycles);
}

}  // namespace bowline::dataplane::udp
