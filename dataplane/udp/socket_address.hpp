#pragma once

#include <cstddef>
#include <cstdint>

#include <netinet/in.h>
#include <sys/socket.h>

#include "protocol/wire/address.hpp"

namespace bowline::dataplane::udp {

template <typename T>
[[nodiscard]] std::byte* bytes_of(T& object) {
    return static_cast<std::byte*>(static_cast<void*>(&object));
}

/// The two ends of a peer's datagrams, but for this node's port.
struct Way {
    protocol::wire::IpAddress own;
    protocol::wire::IpAddress peer;
    std::uint16_t peer_port = 0;

    bool operator==(const Way&) const = default;
};

/// An address and a port of either family, as the kernel takes and gives them.
union SocketAddress {
    [[nodiscard]] static SocketAddress of(protocol::wire::IpAddress ip, std::uint16_t port) {
        SocketAddress address{.v6 = {}};
        if (ip.is_v6()) {
            address.v6.sin6_family = AF_INET6;
            address.v6.sin6_port = htons(port);
            ip.store(bytes_of(address.v6.sin6_addr));
        } else {
            address.v4 = {AF_INET, htons(port), {htonl(ip.v4().value)}, {}};
        }
        return address;
    }
    [[nodiscard]] socklen_t size() const { return any.sa_family == AF_INET6 ? sizeof v6 : sizeof v4; }

    sockaddr any;
    sockaddr_in v4;
    sockaddr_in6 v6;
};

}  // namespace bowline::dataplane::udp
