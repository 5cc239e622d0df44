#include "dataplane/host/greeting.hpp"

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <span>
#include <utility>

#include "os/unix_socket.hpp"
#include "protocol/handshake.hpp"
#include "protocol/wire/control_body.hpp"

namespace bowline::dataplane::host {
namespace {

using Outcome = ReceivedGreeting::Outcome;

constexpr char kNodeMark = '@';
constexpr std::size_t kNodeBytesMax = 63;

Outcome judge(const ReceivedGreeting& received, std::size_t bytes, bool lost_descriptors) {
    const Greeting& greeting = received.greeting;
    if (bytes < offsetof(Greeting, bell_class) || greeting.magic != Greeting::kMagic) {
        return Outcome::malformed;
    }
    if (greeting.version != Greeting::kVersion) {
        return Outcome::other_version;
    }
    const std::size_t memories =
        greeting.kind == Greeting::Kind::call || greeting.kind == Greeting::Kind::log              ? 1
        : greeting.kind == Greeting::Kind::accept || greeting.kind == Greeting::Kind::topic_memory ? 2
                                                                                                   : 0;
    if (lost_descriptors && received.memories.size() < memories) {
        return Outcome::no_descriptors;
    }
    const bool is_whole = bytes >= sizeof greeting + greeting.node_bytes() &&
                          (greeting.node_bytes() == 0 || protocol::wire::NodeName::make(received.node));
    const bool is_valid = is_whole && received.memories.size() == memories &&
                          greeting.address_count <= greeting.address.size() &&
                          greeting.packet_bytes_max >= protocol::Handshake::kPacketBytesMin;
    return is_valid ? Outcome::valid : Outcome::malformed;
}

}  // namespace

std::string socket_name(const protocol::wire::IpAddress& address, std::uint16_t port) {
    return address.to_string() + "@" + std::to_string(port);
}

/// A file's name has no slash, and a node's has no space. So the one stands for the other, and no name grows too long.
std::string socket_name(std::string_view node) {
    std::string file = kNodeMark + std::string(node);
    std::ranges::replace(file, '/', ' ');
    return file;
}

std::optional<std::string> node_of_socket(std::string_view file) {
    if (!file.starts_with(kNodeMark)) {
        return std::nullopt;
    }
    std::string node(file.substr(1));
    std::ranges::replace(node, ' ', '/');
    return protocol::wire::NodeName::make(node) ? std::optional(node) : std::nullopt;
}

std::string describe_socket(const std::string& file) {
    const std::optional<std::string> node = node_of_socket(file);
    return node ? '\'' + *node + '\'' : file;
}

std::vector<std::string> Greeting::names(std::string_view node) const {
    if (!node.empty()) {
        return {socket_name(node)};
    }
    std::vector<std::string> all;
    for (const protocol::wire::IpAddress& own : addresses()) {
        all.push_back(socket_name(own, port));
    }
    return all.empty() ? std::vector<std::string>{kShareSocket} : all;
}

bool send_greeting(const os::Descriptor& socket, const Greeting& greeting, std::initializer_list<int> memories,
                   std::string_view node) {
    std::string message(sizeof greeting, '\0');
    std::memcpy(message.data(), &greeting, sizeof greeting);
    message += node;
    return os::send_with_descriptors(socket, std::as_bytes(std::span(message)), memories);
}

ReceivedGreeting receive_greeting(const os::Descriptor& socket) {
    ReceivedGreeting received;
    std::array<char, sizeof(Greeting) + kNodeBytesMax> bytes{};
    os::UnixMessage message = os::receive_with_descriptors(socket, std::as_writable_bytes(std::span(bytes)));
    if (message.bytes < 0) {
        received.outcome = errno == EAGAIN || errno == EINTR ? Outcome::not_yet : Outcome::hung_up;
        return received;
    }
    std::memcpy(static_cast<void*>(&received.greeting), bytes.data(), sizeof(Greeting));
    received.node.assign(bytes.data() + sizeof(Greeting), std::min(received.greeting.node_bytes(), kNodeBytesMax));
    received.memories = std::move(message.descriptors);
    received.outcome = message.bytes == 0
                           ? Outcome::hung_up
                           : judge(received, static_cast<std::size_t>(message.bytes), message.lost_descriptors);
    return received;
}

}  // namespace bowline::dataplane::host
