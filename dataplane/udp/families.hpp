#pragma once

#include <array>
#include <span>

#include "dataplane/udp/address_set.hpp"
#include "dataplane/udp/hotline.hpp"
#include "dataplane/udp/socket.hpp"
#include "protocol/wire/address.hpp"

namespace bowline::dataplane::udp {

/// What a queue's Receiver and Sender share.
struct Families {
    struct Family {
        const Socket* socket = nullptr;  ///< none if the node has no such address
        Hotline hotline;
    };

    /// The sockets outlive this object.
    explicit Families(std::span<const Socket> sockets) {
        for (const Socket& socket : sockets) {
            if (socket.is_spare) {
                of(socket.address).hotline = Hotline(socket);
            } else {
                of(socket.address).socket = &socket;
            }
        }
    }
    [[nodiscard]] Family& of(protocol::wire::IpAddress address) { return both[address.is_v6() ? 1 : 0]; }

    std::array<Family, 2> both;
    AddressSet heard;  ///< where datagrams have come from
};

}  // namespace bowline::dataplane::udp
