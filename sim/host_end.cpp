#include "sim/host_end.hpp"

#include <algorithm>

namespace bowline::sim {

namespace host = dataplane::host;
using dataplane::PeerIndex;

HostEnd::HostEnd(std::size_t peers, std::uint16_t packet_bytes_max, std::function<void()> wake)
    : packet_bytes_max_(packet_bytes_max), wake_(std::move(wake)), neighbours_(peers), board_(peers, *bells_) {}

HostEnd::~HostEnd() {
    for (PeerIndex peer = 0; peer < neighbours_.size(); ++peer) {
        hang_up(peer);
    }
}

void HostEnd::set(PeerIndex peer, const Neighbour& neighbour) {
    if (neighbour.end != nullptr) {
        neighbour.connection->link.id = peer;
        neighbour.connection->link.packet_bytes_max = std::min(packet_bytes_max_, neighbour.end->packet_bytes_max_);
    }
    neighbours_[peer] = neighbour;
    panel_.want({{peer, neighbour.connection}});
    wake_();
}

void HostEnd::link(PeerIndex peer, HostEnd& other, PeerIndex as) {
    if (neighbours_[peer].end != nullptr) {
        return;
    }
    const std::shared_ptr<host::PairMemory> memory = std::make_unique_for_overwrite<host::PairMemory>();
    std::ranges::for_each(memory->towards, &host::RingMemory::format);
    set(peer, {&other, as, std::make_shared<Connection>(memory, 0, other, as)});
    other.set(as, {this, peer, std::make_shared<Connection>(memory, 1, *this, peer)});
}

void HostEnd::hang_up(PeerIndex peer) {
    if (const Neighbour& neighbour = neighbours_[peer]; neighbour.end != nullptr) {
        neighbour.end->set(neighbour.as, {});
        set(peer, {});
    }
}

void HostEnd::scribble(PeerIndex peer, protocol::Random& random) {
    const std::shared_ptr<Connection>& connection = neighbours_[peer].connection;
    if (connection == nullptr) {
        return;
    }
    *connection->bells = random.next();
    for (host::RingMemory& ring : connection->memory->towards) {
        ring.requests = static_cast<std::uint32_t>(random.below(8));
        ring.taken ^= random.below(4) == 0 ? 0x8000U : 0U;
        for (host::Slot& slot : ring.slots) {
            slot.word = random.below(2) == 0 ? random.next() : slot.word.load();
        }
    }
}

void HostEnd::tend(Time now, control::Controller& controller, bool is_caught_up) {
    const auto plug = [&](std::uint32_t place, Connection& connection) -> host::Switchboard& {
        const auto peer = static_cast<PeerIndex>(place);
        const control::HostLink link{controller.address_of(peer).value_or(protocol::wire::UdpAddress()),
                                     static_cast<std::uint16_t>(connection.link.packet_bytes_max)};
        connection.link.headers = protocol::wire::HeaderTemplate(controller.on_host_link(now, peer, link));
        return board_;
    };
    panel_.step(plug, [&](std::uint32_t place, const Connection& /*connection*/) {
        if (!is_caught_up || !controller.takes_notice()) {
            return false;
        }
        controller.on_host_link_lost(now, static_cast<PeerIndex>(place));
        return true;
    });
}

bool HostEnd::end_turn() {
    const bool may_sleep = board_.prepare_to_sleep();
    for (PeerIndex peer = 0; peer < neighbours_.size(); ++peer) {
        const Neighbour neighbour = neighbours_[peer];
        if (neighbour.end != nullptr && neighbour.connection->link.broken) {
            hang_up(peer);
            link(peer, *neighbour.end, neighbour.as);
        } else if (neighbour.end != nullptr && *neighbour.end->bells_ != 0) {
            neighbour.end->wake_();
        }
    }
    return may_sleep && !panel_.is_waiting();
}

bool HostEnd::has_input() const {
    return panel_.is_waiting() || std::ranges::any_of(neighbours_, [](const Neighbour& neighbour) {
               return neighbour.end != nullptr &&
                      (neighbour.connection->link.has_packet() || !neighbour.connection->link.in.is_sound());
           });
}

}  // namespace bowline::sim
