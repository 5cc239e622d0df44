#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "protocol/random.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/header.hpp"
#include "sim/bottleneck.hpp"
#include "sim/clock.hpp"
#include "sim/envelope_audit.hpp"
#include "sim/forger.hpp"
#include "sim/multicast/group_faults.hpp"
#include "sim/multicast/groups.hpp"
#include "sim/multicast/repair_oracle.hpp"
#include "sim/stations.hpp"

namespace bowline::sim {

/// A probability in parts per million, so that runs do not depend on floating-point rounding.
using Ppm = std::uint32_t;
inline constexpr Ppm kAlways = 1'000'000;

/// Identifies a bottleneck in a network; kNoBottleneck for a link without one.
using BottleneckId = std::uint8_t;
inline constexpr BottleneckId kNoBottleneck = 255;

/// The properties of one direction between two nodes.
struct Link {
    Duration delay = Duration::us(10);
    Duration jitter;  ///< maximum extra delay, uniform; reorders frames
    Ppm loss = 0;
    Ppm dup = 0;      ///< a second copy, with its own delay
    Ppm reorder = 0;  ///< held back by up to `reorder_by`
    Ppm corrupt = 0;  ///< flips 1 to 3 bits of one byte after the Ethernet header
    Ppm forge = 0;    ///< a forgery goes ahead of the packet; see Forger
    Duration reorder_by = Duration::us(100);
    bool cut = false;                         ///< drops all frames
    BottleneckId bottleneck = kNoBottleneck;  ///< applied before the delay
    GroupFaults groups = {};
};

/// A frame in flight, as seen by filters and observers. The bytes are valid only during the call.
struct FrameInfo {
    NodeId from = kNoNode;
    NodeId to = kNoNode;
    std::span<const std::byte> bytes;  ///< starting at the Ethernet header
    /// The Bowline header as sent; nullopt for ARP and other non-Bowline frames.
    std::optional<protocol::wire::Header> header;
};

/// A filter's decision on a frame, in addition to the link's random faults.
struct FilterVerdict {
    enum class Kind : std::uint8_t { pass, drop, duplicate, corrupt, delay, hold };  // hold: the filter keeps it
    Kind kind = Kind::pass;
    Duration by;  ///< the delay, or the gap between a packet and its copy
};

/// What happened to a frame, for traces. A duplicated frame appears twice.
enum class Outcome : std::uint8_t {
    sent,
    duplicated,
    delayed,
    corrupted,
    lost,
    cut,
    filtered,
    unknown_mac,
    held,
    released,
    queue_full,  ///< dropped at the bottleneck
    forged,
};
[[nodiscard]] const char* name_of(Outcome outcome);

/// Receives a node's frames.
class FrameSink {
public:
    virtual void on_frame(std::span<const std::byte> frame) = 0;

protected:
    ~FrameSink() = default;
};

/// A switch with one link per ordered pair of nodes. Forwards by destination MAC: a datagram for a group to those who
/// have joined it, and other multicast and broadcasts to all other nodes. All randomness comes from the seed.
///
/// Thread: the one that runs the simulation.
class Network {
public:
    using Filter = std::function<FilterVerdict(const FrameInfo&)>;
    using Observer = std::function<void(const FrameInfo&, Outcome)>;
    static constexpr std::size_t kFrameBytesMax = 2048;
    static constexpr std::size_t kTypes = 17;  ///< 0: not Bowline

    Network(Clock& clock, protocol::Random random, std::size_t nodes);

    [[nodiscard]] static protocol::wire::MacAddress mac_of(NodeId node);
    [[nodiscard]] static protocol::wire::IpAddress ip_of(NodeId node, bool ipv6 = false);
    /// Two nodes talk IPv6 if both have it, else IPv4. Set before the nodes are made.
    void enable_ipv6(NodeId node) { ipv6_[node] = true; }
    [[nodiscard]] bool talk_ipv6(NodeId a, NodeId b) const { return ipv6_[a] && ipv6_[b]; }
    /// Set before the nodes are made.
    [[nodiscard]] Stations& stations() { return stations_; }
    [[nodiscard]] const Stations& stations() const { return stations_; }
    [[nodiscard]] GroupTable& groups() { return groups_; }
    void attach(NodeId node, FrameSink& sink) { sinks_[node] = &sink; }
    /// Has the audit watch this node. Without any secured node there is none.
    void mark_secured(NodeId node);
    [[nodiscard]] EnvelopeAudit* audit() { return audit_.get(); }
    [[nodiscard]] const RepairOracle& repair_oracle() const { return repair_oracle_; }

    [[nodiscard]] Link& link(NodeId from, NodeId to) { return links_[from * nodes_ + to]; }

    /// Adds a queue, shared by the links that refer to its id. At most 255.
    BottleneckId add_bottleneck(const Bottleneck::Config& config);
    [[nodiscard]] Bottleneck& bottleneck(BottleneckId id) { return bottlenecks_[id]; }

    /// The filter sees every frame before the link does; empty: no filter. It may keep the bytes and inject() them
    /// later.
    void set_filter(Filter filter) { filter_ = std::move(filter); }
    void set_observer(Observer observer) { observer_ = std::move(observer); }

    /// Called when a node's device sends a frame.
    void transmit(NodeId from, std::span<const std::byte> frame);
    /// Puts a frame on a link, bypassing the filter and faults. A cut link still drops it.
    void inject(NodeId from, NodeId to, std::span<const std::byte> frame);
    /// Puts a frame that a filter has held on a link, with the link's faults. Remove that filter first.
    void send_held(NodeId from, NodeId to, std::span<const std::byte> frame) { send_on(from, to, frame); }
    /// Handles a frame's arrival event.
    void arrive(std::uint32_t subject);

    /// Frames in flight, counting copies: with and without heartbeats.
    [[nodiscard]] std::size_t in_flight() const { return stored_.size() - free_.size(); }
    [[nodiscard]] std::size_t in_flight_beside_heartbeats() const { return in_flight() - heartbeats_in_flight_; }
    /// Frames sent from `from` to `to`, by Bowline type; 0: non-Bowline. A broadcast counts for every receiver.
    [[nodiscard]] std::uint64_t sent(NodeId from, NodeId to, std::size_t type) const {
        return sent_[from * nodes_ + to][type];
    }
    /// All frames sent with one of the types in `mask` (bit = type).
    [[nodiscard]] std::uint64_t sent_in_all(std::uint32_t mask) const;
    [[nodiscard]] std::uint64_t corrupted() const { return corrupted_; }
    /// A hash of every frame sent and its outcome. Equal hashes mean identical runs.
    [[nodiscard]] std::uint64_t trace_hash() const { return hash_; }

private:
    struct Stored {
        std::array<std::byte, kFrameBytesMax> bytes;
        std::uint32_t length;
        NodeId to;
        bool heartbeat;
    };

    void forward(NodeId from, std::span<const std::byte> frame);
    void forward_to_group(NodeId from, std::span<const std::byte> frame, const protocol::wire::ParsedFrame& datagram);
    /// `is_lost`, `later`: what its line does to a datagram for a group.
    void send_on(NodeId from, NodeId to, std::span<const std::byte> frame, bool is_lost = false, Duration later = {});
    void forge(NodeId from, NodeId to, std::span<const std::byte> frame);
    void launch(NodeId from, NodeId to, std::span<const std::byte> frame, Duration extra, bool corrupt,
                Outcome outcome);
    void note(NodeId from, NodeId to, std::span<const std::byte> frame, Outcome outcome);
    [[nodiscard]] bool chance(Ppm ppm) { return ppm != 0 && random_.below(kAlways) < ppm; }
    [[nodiscard]] Duration up_to(Duration most) {
        return most.ns() <= 0
                   ? Duration()
                   : Duration::ns(static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(most.ns()) + 1)));
    }
    std::uint32_t store(NodeId to, std::span<const std::byte> frame);
    void drop(std::uint32_t subject);

    Clock& clock_;
    protocol::Random random_;
    std::size_t nodes_;
    std::vector<Link> links_;
    std::vector<Bottleneck> bottlenecks_;
    std::vector<std::array<std::uint64_t, kTypes>> sent_;
    std::vector<FrameSink*> sinks_;
    std::vector<bool> ipv6_;
    Stations stations_;
    GroupTable groups_;
    std::vector<std::unique_ptr<Stored>> stored_;
    std::vector<std::uint32_t> free_;
    Filter filter_;
    std::unique_ptr<Forger> forger_;
    std::unique_ptr<EnvelopeAudit> audit_;
    RepairOracle repair_oracle_;
    Observer observer_;
    std::size_t heartbeats_in_flight_ = 0;
    std::uint64_t corrupted_ = 0;
    std::uint64_t hash_ = 0x9E3779B97F4A7C15ULL;
};

/// Empty unless the frame is UDP. Checksums are not verified.
[[nodiscard]] std::span<const std::byte> udp_payload_of(std::span<const std::byte> frame);
/// Type of the Bowline packet in a frame, or 0.
[[nodiscard]] std::size_t bowline_type(std::span<const std::byte> frame);
/// Offset of the Bowline header in simulated frames, which have no IP options.
[[nodiscard]] std::size_t bowline_at(std::span<const std::byte> frame);

}  // namespace bowline::sim
