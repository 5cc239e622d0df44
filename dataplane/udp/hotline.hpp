#pragma once

#include <cstddef>
#include <cstdint>

#include "dataplane/udp/socket.hpp"
#include "dataplane/udp/socket_address.hpp"

namespace bowline::dataplane::udp {

/// A second socket on the node's port, connected to the peer that the node is in conversation with. The kernel then
/// looks up no route in either direction and has nothing to say about a datagram, which shortens a round trip by a
/// seventh. A stream is better off with UDP_GRO, which cannot be switched off again safely. So the hotline never has
/// it, and hangs up when a stream begins.
///
/// Thread: the queue's worker. Times are those of processor::read_rough_cycles().
class Hotline {
public:
    /// This many datagrams in a row, each by itself and all on one way, are a conversation.
    static constexpr std::uint32_t kConversation = 64;
    /// This many in a row, each close behind the one before, are a stream.
    static constexpr std::size_t kStream = 16;

    Hotline() = default;
    /// `spare` is not bound yet, and outlives this object.
    explicit Hotline(const Socket& spare) : socket_(&spare) {}

    /// nullptr if there is no spare socket, and so never a hotline.
    [[nodiscard]] const Socket* socket() const { return socket_; }
    [[nodiscard]] bool is_up() const { return is_up_; }
    /// All that the socket holds, and will get, is from peer().
    [[nodiscard]] bool is_settled() const { return is_settled_; }
    /// Its own address stays from the first call on, since a socket binds only once.
    [[nodiscard]] const Way& way() const { return way_; }
    [[nodiscard]] const SocketAddress& peer() const { return peer_; }

    /// The family's main socket has had a datagram by itself. True if the hotline may get some from now on.
    [[nodiscard]] bool on_lone_datagram(const Way& way) {
        in_a_row_ = way == candidate_ ? in_a_row_ + 1 : 1;
        candidate_ = way;
        return in_a_row_ == kConversation && dial();
    }
    /// It has had a train, or several datagrams at once.
    void on_crowd() { in_a_row_ = 0; }
    /// The hotline has had datagrams. True if it has hung up.
    [[nodiscard]] bool on_datagrams(std::uint64_t now, std::size_t count);
    void on_empty(std::uint64_t now);
    void hang_up();

private:
    bool dial();
    [[nodiscard]] bool connect_to(const SocketAddress& address) const;

    const Socket* socket_ = nullptr;
    bool is_bound_ = false;
    bool is_up_ = false;
    bool is_settled_ = false;
    Way way_;
    SocketAddress peer_{};
    Way candidate_;
    std::uint32_t in_a_row_ = 0;
    std::size_t close_together_ = 0;
    std::uint64_t heard_at_ = 0;
    std::uint64_t switched_at_ = 0;
};

}  // namespace bowline::dataplane::udp
