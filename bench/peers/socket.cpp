// The raw limit of `udp`: a connected socket that packs messages into datagrams, sends them with UDP_SEGMENT and reads
// them with UDP_GRO. Nothing is acknowledged or repeated. Each further subscriber has a socket of its own, and gets a
// copy of each datagram.
#include "bench/peers/socket.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <netdb.h>
#include <netinet/udp.h>

#include "bench/peers/peer.hpp"

namespace bowline::bench {
namespace {

using Resolved = std::unique_ptr<addrinfo, decltype(&freeaddrinfo)>;

/// Null if `host` has no address of this family.
Resolved resolve(const std::string& host, std::uint16_t port, int family) {
    addrinfo hints{};
    hints.ai_family = family;
    hints.ai_socktype = SOCK_DGRAM;
    addrinfo* found = nullptr;
    return {getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found) == 0 ? found : nullptr,
            freeaddrinfo};
}

struct Ends {
    Resolved own;
    Resolved other;
};

/// The first own address in whose family the other end has one.
Ends find_ends(const PeerOptions& options, std::uint32_t subscriber) {
    const bool serves = options.role == PeerOptions::Role::serve;
    const std::string theirs = subscriber_address(options.address, serves ? 0 : subscriber);
    for (const std::string& address : options.own_addresses) {
        Resolved own = resolve(subscriber_address(address, serves ? subscriber : 0), options.own_port, AF_UNSPEC);
        if (Resolved other = own ? resolve(theirs, options.port, own->ai_family) : Resolved(nullptr, nullptr)) {
            return {std::move(own), std::move(other)};
        }
    }
    throw PeerError("'" + options.address + "' has no address in the family of an --own-address");
}

void join(const Socket& socket, const Ends& ends) {
    if (::bind(socket.fd(), ends.own->ai_addr, ends.own->ai_addrlen) != 0) {
        Socket::fail("cannot bind the own address and port");
    }
    if (::connect(socket.fd(), ends.other->ai_addr, ends.other->ai_addrlen) != 0) {
        Socket::fail("cannot reach the other end");
    }
    socket.set(SOL_UDP, UDP_GRO, 1);
}

class BareSocket {
public:
    explicit BareSocket(const PeerOptions& options) : BareSocket(options, find_ends(options, 0)) {}

    bool send(const std::byte* message, std::uint32_t size) {
        // The kernel can segment only into datagrams of one size.
        const std::size_t record = sizeof(Length) + size;
        if (!(is_mixed_ ? make_room_by_padding(record) : make_room_among_equals(record))) {
            return false;
        }
        const auto length = static_cast<Length>(size);
        std::memcpy(out_.data() + used_, &length, sizeof(length));
        std::memcpy(out_.data() + used_ + sizeof(length), message, size);
        used_ += record;
        return true;
    }

    void progress() {
        if (used_ == 0) {
            return;
        }
        if (segment_ != segment_set_) {
            socket_.set(SOL_UDP, UDP_SEGMENT, segment_);
            segment_set_ = segment_;
        }
        if (::send(socket_.fd(), out_.data(), used_, 0) >= 0 || errno != EAGAIN) {
            for (const Resolved& subscriber : destinations_) {
                sendto(socket_.fd(), out_.data(), used_, 0, subscriber->ai_addr, subscriber->ai_addrlen);
            }
            used_ = datagram_end_ = 0;
        }
    }

    template <typename OnMessage>
    void receive(OnMessage&& on_message) {
        receive_as(0, on_message);
    }
    /// No message crosses a datagram's end, so it does not matter how many of them the kernel has joined.
    template <typename OnMessage>
    void receive_as(std::uint32_t subscriber, OnMessage&& on_message) {
        const Socket& socket = subscriber == 0 ? socket_ : subscribers_[subscriber - 1];
        const ssize_t received = recv(socket.fd(), in_.data(), in_.size(), 0);
        const std::size_t end = received > 0 ? static_cast<std::size_t>(received) : 0;
        Length length = 0;
        for (std::size_t at = sizeof(length); at <= end; at += length + sizeof(length)) {
            std::memcpy(&length, in_.data() + at - sizeof(length), sizeof(length));
            if (at + length <= end) {
                on_message(in_.data() + at, length);
            }
        }
    }

    [[nodiscard]] static std::string setting() {
        return "connected, polled, messages packed into datagrams, UDP_SEGMENT and UDP_GRO; what is lost stays lost";
    }

private:
    using Length = std::uint16_t;  ///< before each message
    // What one call can send.
    static constexpr std::size_t kBatchBytesMax = 65'507;
    static constexpr std::size_t kSegmentsMax = 63;  // older kernels refuse 64

    BareSocket(const PeerOptions& options, const Ends& ends)
        : socket_(::socket(ends.own->ai_family, SOCK_DGRAM, 0)),
          datagram_bytes_(options.datagram_bytes),
          is_mixed_(options.size_min != 0) {
        if (const std::size_t more = (is_mixed_ ? 2 : 1) * sizeof(Length); options.size + more > datagram_bytes_) {
            throw PeerError("--size must be at least " + std::to_string(more) + " bytes less than --datagram");
        }
        set_segment(datagram_bytes_);
        for (std::uint32_t i = 1; i < options.subscribers; ++i) {
            Ends further = find_ends(options, i);
            if (options.role == PeerOptions::Role::serve) {
                join(subscribers_.emplace_back(::socket(further.own->ai_family, SOCK_DGRAM, 0)), further);
            } else {
                destinations_.push_back(std::move(further.other));
            }
        }
        join(socket_, ends);
    }

    void set_segment(std::size_t bytes) {
        segment_ = static_cast<std::uint16_t>(bytes);
        batch_bytes_ = std::min(kSegmentsMax, kBatchBytesMax / bytes) * bytes;
    }

    /// Messages of one size fill every datagram alike.
    bool make_room_among_equals(std::size_t record) {
        if (used_ != 0 && (record != record_ || used_ + record > batch_bytes_)) {
            progress();
            if (used_ != 0) {
                return false;
            }
        }
        if (record != record_) {
            record_ = record;
            set_segment(datagram_bytes_ / record * record);
        }
        return true;
    }

    /// The rest of a datagram is a message of zeros, which the harness ignores. Its length needs room too.
    bool make_room_by_padding(std::size_t record) {
        const std::size_t rest = datagram_end_ - used_;
        if (record == rest || record + sizeof(Length) <= rest) {
            return true;
        }
        if (rest != 0) {
            const auto length = static_cast<Length>(rest - sizeof(Length));
            std::memcpy(out_.data() + used_, &length, sizeof(length));
            std::memset(out_.data() + used_ + sizeof(length), 0, length);
            used_ = datagram_end_;
        }
        if (used_ == batch_bytes_) {
            progress();
            if (used_ != 0) {
                return false;
            }
        }
        datagram_end_ = used_ + segment_;
        return true;
    }

    Socket socket_;
    std::deque<Socket> subscribers_;      ///< the server's further ones
    std::vector<Resolved> destinations_;  ///< the client's: their addresses
    std::size_t datagram_bytes_;
    bool is_mixed_;
    std::size_t datagram_end_ = 0;  ///< with mixed sizes: of the datagram in out_ that is being filled
    std::size_t used_ = 0;
    std::size_t record_ = 0;  ///< bytes of each message in out_, with its length
    std::size_t batch_bytes_ = 0;
    std::uint16_t segment_ = 0;
    std::uint16_t segment_set_ = 0;  ///< at the socket
    std::array<std::byte, 65'536> out_{};
    std::array<std::byte, 65'536> in_{};
};

}  // namespace
}  // namespace bowline::bench

int main(int argc, char** argv) {
    return bowline::bench::run_peer<bowline::bench::BareSocket>(argc, argv, "a bare UDP socket");
}
