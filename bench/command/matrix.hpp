#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace bowline::tools {

/// One `bowline bench` case: the engine compared with the raw device.
struct BenchCase {
    enum class Kind : std::uint8_t {
        round_trip,    ///< ping-pong, one message at a time
        one_way,       ///< as many messages as are accepted, counted by the receiver
        offered_rate,  ///< round trips at a fixed rate, timed from the intended send
    };
    enum class Medium : std::uint8_t {
        memif,   ///< shared memory
        veth,    ///< af_packet on a pair of kernel interfaces
        bridge,  ///< veth through a bridge that may drop packets
        device,  ///< the user's device, to another host
        host,    ///< `device = "host"`
        udp,     ///< `device = "udp"` on a pair of kernel interfaces, or else on loopback
        af_xdp,  ///< af_xdp on a pair of kernel interfaces
        virtio,  ///< virtio-user at the client, against a vhost port at the server
    };
    enum class Suite : std::uint8_t {
        matrix,         ///< sizes, rates, losses and peers, measured by `bowline ping` and `bowline flood`
        cold_start,     ///< an offered rate from the first message on; see side_by_side.hpp
        comparison,     ///< round trips and rates beside other products; see side_by_side.hpp
        goodput,        ///< the same for rates on `udp` through the lossy bridge
        tick_to_trade,  ///< from a feed's datagram to the order that answers it; see bench/tick_to_trade/
        traffic,        ///< mixed sizes, several subscribers, rare orders and dedicated mode; see traffic.hpp
    };
    /// When orders are sent, in the traffic suite's tick to trade.
    enum class Orders : std::uint8_t { none, rare, after_silence };
    Kind kind = Kind::round_trip;
    Medium medium = Medium::memif;
    std::uint64_t size = 64;        ///< bytes per message
    double rate = 0;                ///< messages per second; offered_rate only
    double loss_percent = 0;        ///< random packet loss, each way; bridge only
    std::uint32_t peers = 1;        ///< configured at each end; only one responds
    std::uint32_t mtu = 1500;       ///< bytes
    bool on_sockets = false;        ///< the device is `udp`, whose raw limit is a bare socket that packs messages
    std::uint64_t working_set = 0;  ///< bytes that the client walks after each answer
    Suite suite = Suite::matrix;
    std::uint64_t size_min = 0;     ///< one way: the sizes are mixed, from this to `size`; 0: they are equal
    std::uint32_t subscribers = 1;  ///< with more than one, the engine sends on a topic
    Orders orders = Orders::none;
    bool has_dedicated = false;  ///< its peers are dedicated mode

    bool operator==(const BenchCase&) const = default;

    [[nodiscard]] std::uint64_t mean_size() const { return size_min != 0 ? (size_min + size) / 2 : size; }
    /// Whether the message fits in one packet and is thus comparable with a raw packet.
    [[nodiscard]] bool is_one_packet() const;
    [[nodiscard]] bool is_side_by_side() const { return suite != Suite::matrix; }
    [[nodiscard]] bool is_tick_to_trade() const { return suite == Suite::tick_to_trade || orders != Orders::none; }
    /// Whether messages are so far apart that the caches forget them.
    [[nodiscard]] bool is_rare() const;
    /// Whether the contestants stay alive for the whole case. Otherwise each sample starts new processes.
    [[nodiscard]] bool takes_turns() const;
    /// Whether a topic with one subscriber is measured too.
    [[nodiscard]] bool has_topic() const;
    /// Size of the raw frame to compare with: enough for one message, or a full frame. For a bare socket, the size
    /// of its messages.
    [[nodiscard]] std::uint32_t raw_frame_bytes() const;
    /// What a bare socket's datagrams hold at most, in either family.
    [[nodiscard]] std::uint32_t datagram_bytes() const;
    /// Such as "memif round trip 64 B".
    [[nodiscard]] std::string name() const;
    /// Returns this case without loss or extra peers, or nullopt if it has neither.
    [[nodiscard]] std::optional<BenchCase> baseline() const;
};

[[nodiscard]] const char* name_of(BenchCase::Kind kind);
[[nodiscard]] const char* name_of(BenchCase::Medium medium);

/// The part of the matrix that this machine can measure.
struct BenchExtent {
    bool quick = false;
    bool with_memif = true;
    bool with_host = false;
    bool with_veth = false;
    bool with_bridge = false;
    bool with_af_xdp = false;
    bool with_udp = false;
    bool with_virtio = false;
    bool with_goodput = false;
    bool with_device = false;
    bool device_is_udp = false;
    std::uint32_t mtu = 1500;  ///< device MTU
};

/// Returns the cases in the order in which they are measured, including every baseline().
[[nodiscard]] std::vector<BenchCase> bench_cases(const BenchExtent& extent);
/// The same for the cold start, the comparison, goodput, tick to trade or realistic traffic.
[[nodiscard]] std::vector<BenchCase> side_by_side_cases(BenchCase::Suite suite, const BenchExtent& extent);

}  // namespace bowline::tools
