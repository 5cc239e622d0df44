#include "dataplane/host/greeting.hpp"

#include <cerrno>
#include <cstddef>
#include <span>
#include <utility>

#include "os/unix_socket.hpp"
#include "protocol/handshake.hpp"

namespace bowline::dataplane::host {
namespace {

using Outcome = ReceivedGreeting::Outcome;

Outcome judge(const ReceivedGreeting& received, std::size_t bytes, bool lost_descriptors) {
    const Greeting& greeting = received.greeting;
    if (bytes < offsetof(Greeting, bell_class) || greeting.magic != Greeting::kMagic) {
        return Outcome::malformed;
    }
    if (greeting.version != Greeting::kVersion) {
        return Outcome::other_version;
    }
    const std::size_t memories = greeting.kind == Greeting::Kind::call     ? 1
                                 : greeting.kind == Greeting::Kind::accept ? 2
                                                                           : 0;
    if (lost_descriptors && received.memories.size() < memories) {
        return Outcome::no_descriptors;
    }
    const bool is_valid = bytes == sizeof greeting && received.memories.size() == memories &&
                          greeting.address_count <= greeting.address.size() &&
                          greeting.packet_bytes_max >= protocol::Handshake::kPacketBytesMin;
    return is_valid ? Outcome::valid : Outcome::malformed;
}

}  // namespace

std::string socket_name(const protocol::wire::IpAddress& address, std::uint16_t port) {
    return address.to_string() + "@" + std::to_string(port);
}

std::vector<std::string> Greeting::names() const {
    std::vector<std::string> all;
    for (const protocol::wire::IpAddress& own : addresses()) {
        all.push_back(socket_name(own, port));
    }
    return all.empty() ? std::vector<std::string>{kShareSocket} : all;
}

bool send_greeting(const os::Descriptor& socket, const Greeting& greeting, std::initializer_list<int> memories) {
    return os::send_with_descriptors(socket, std::as_bytes(std::span(&greeting, 1)), memories);
}

ReceivedGreeting receive_greeting(const os::Descriptor& socket) {
    ReceivedGreeting received;
    os::UnixMessage message =
        os::receive_with_descriptors(socket, std::as_writable_bytes(std::span(&received.greeting, 1)));
    if (message.bytes < 0) {
        received.outcome = errno == EAGAIN || errno == EINTR ? Outcome::not_yet : Outcome::hung_up;
        return received;
    }
    received.memories = std::move(message.descriptors);
    received.outcome = message.bytes == 0
                           ? Outcome::hung_up
                           : judge(received, static_cast<std::size_t>(message.bytes), message.lost_descriptors);
    return received;
}

}  // namespace bowline::dataplane::host
