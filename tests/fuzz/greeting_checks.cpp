#include "greeting_checks.hpp"

#include <array>
#include <cstring>
#include <string>

#include <fcntl.h>
#include <sys/socket.h>

#include "dataplane/host/greeting.hpp"
#include "protocol/check.hpp"
#include "protocol/handshake.hpp"
#include "protocol/printable.hpp"

namespace bowline::fuzz {

using dataplane::host::Greeting;
using dataplane::host::ReceivedGreeting;
using os::Descriptor;

namespace {

/// More than any greeting has.
constexpr std::size_t kDescriptorsMax = 3;

/// The two ends of a call.
struct Sockets {
    Sockets() {
        std::array<int, 2> ends{};
        BOWLINE_CHECK(::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) == 0);
        theirs = os::Descriptor(ends[0]);
        ours = os::Descriptor(ends[1]);
    }

    os::Descriptor theirs;
    os::Descriptor ours;
};

/// Any descriptor will do, since only Mapping::map() looks at what it is.
void send_message(const os::Descriptor& socket, Bytes message, std::size_t descriptors) {
    iovec body{message.data(), message.size()};
    alignas(cmsghdr) std::array<std::byte, CMSG_SPACE(kDescriptorsMax * sizeof(int))> control{};
    msghdr header{};
    header.msg_iov = &body;
    header.msg_iovlen = 1;
    if (descriptors != 0) {
        header.msg_control = control.data();
        header.msg_controllen = CMSG_SPACE(descriptors * sizeof(int));
        cmsghdr* const rights = CMSG_FIRSTHDR(&header);
        rights->cmsg_level = SOL_SOCKET;
        rights->cmsg_type = SCM_RIGHTS;
        rights->cmsg_len = CMSG_LEN(descriptors * sizeof(int));
        const std::vector<int> copies(descriptors, socket.get());
        std::memcpy(CMSG_DATA(rights), copies.data(), descriptors * sizeof(int));
    }
    BOWLINE_CHECK(::sendmsg(socket.get(), &header, 0) == std::ssize(message));
}

/// The numbers that the next descriptors would get, which a leak changes.
std::array<int, kDescriptorsMax> free_descriptors(const os::Descriptor& any) {
    std::array<os::Descriptor, kDescriptorsMax> copies;
    std::array<int, kDescriptorsMax> numbers{};
    for (std::size_t i = 0; i < copies.size(); ++i) {
        copies[i] = os::Descriptor(::fcntl(any.get(), F_DUPFD_CLOEXEC, 0));
        numbers[i] = copies[i].get();
    }
    return numbers;
}

void check_valid(const ReceivedGreeting& received, ByteView message, const Sockets& sockets) {
    const Greeting& greeting = received.greeting;
    BOWLINE_CHECK(message.size() >= sizeof greeting && std::memcmp(&greeting, message.data(), sizeof greeting) == 0);
    BOWLINE_CHECK(greeting.magic == Greeting::kMagic && greeting.version == Greeting::kVersion);
    BOWLINE_CHECK(greeting.packet_bytes_max >= protocol::Handshake::kPacketBytesMin);
    BOWLINE_CHECK(greeting.checksums() <= Greeting::Checksums::wanted);
    BOWLINE_CHECK(greeting.kind != Greeting::Kind::call || received.memories.size() == 1);
    BOWLINE_CHECK(greeting.kind != Greeting::Kind::accept || received.memories.size() == 2);
    const std::vector<std::string> names = greeting.names(received.node);
    BOWLINE_CHECK(!names.empty() && names.size() <= greeting.address.size());
    for (const std::string& name : names) {
        // They go into the log, and name files in the group's folder.
        BOWLINE_CHECK(protocol::is_printable(name) && name.find('/') == std::string::npos);
    }

    const int any = sockets.theirs.get();
    BOWLINE_CHECK(received.memories.empty()       ? send_greeting(sockets.theirs, greeting, {}, received.node)
                  : received.memories.size() == 1 ? send_greeting(sockets.theirs, greeting, {any}, received.node)
                                                  : send_greeting(sockets.theirs, greeting, {any, any}, received.node));
    const ReceivedGreeting again = dataplane::host::receive_greeting(sockets.ours);
    BOWLINE_CHECK(again.outcome == ReceivedGreeting::Outcome::valid && again.node == received.node);
    BOWLINE_CHECK(std::memcmp(&again.greeting, &greeting, sizeof greeting) == 0);
}

}  // namespace

void check_greeting(Input& input) {
    static const Sockets sockets;
    const std::size_t descriptors = input.u8() % (kDescriptorsMax + 1);
    const ByteView message = input.rest();
    const auto free_before = free_descriptors(sockets.ours);
    send_message(sockets.theirs, {message.begin(), message.end()}, descriptors);
    if (const ReceivedGreeting received = dataplane::host::receive_greeting(sockets.ours);
        received.outcome == ReceivedGreeting::Outcome::valid) {
        check_valid(received, message, sockets);
    }
    BOWLINE_CHECK(dataplane::host::receive_greeting(sockets.ours).outcome == ReceivedGreeting::Outcome::not_yet);
    BOWLINE_CHECK(free_descriptors(sockets.ours) == free_before);
}

}  // namespace bowline::fuzz
