#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "dataplane/capture/udp_payload.hpp"

namespace bowline::dataplane {

/// Is told of a datagram that is `truncated`, or lacks a `fragment`. May be empty.
using OnPartial = std::function<void(const UdpFlow&, PacketSkip)>;

/// Reassembles a capture's IP fragments, in any order (RFC 791 §3.2, RFC 8200 §4.5). Holds at most 256 incomplete
/// datagrams, each for 30 s of capture time.
class IpReassembly {
public:
    /// The datagram's payload if this fragment completes it; valid until the next call.
    std::optional<UdpPayload> add(std::int64_t time_ns, const UdpPayload& packet, const OnPartial& on_partial);
    /// Gives up the datagrams that are still incomplete.
    void finish(const OnPartial& on_partial);

    /// Fragments that have not become part of a datagram.
    [[nodiscard]] std::uint64_t unused() const { return seen_ - used_; }

private:
    struct Partial {
        IpFragment::Key key{};
        std::int64_t started_ns = 0;
        std::uint64_t started_at = 0;                            ///< seen_ at that time
        std::map<std::size_t, std::vector<std::byte>> pieces{};  ///< by offset; they never overlap
        std::size_t bytes = 0;
        std::size_t total = 0;  ///< 0 until the last fragment is there
        std::uint8_t protocol = 0;
        UdpFlow flow{};  ///< of the first fragment

        /// False if the fragment contradicts the others. An exact duplicate changes nothing.
        bool insert(const IpFragment& fragment, std::span<const std::byte> piece);
    };

    void give_up(std::list<Partial>::iterator partial, const OnPartial& on_partial);

    std::list<Partial> partials_;  ///< newest first
    std::vector<std::byte> datagram_;
    std::uint64_t seen_ = 0;
    std::uint64_t used_ = 0;
};

}  // namespace bowline::dataplane
