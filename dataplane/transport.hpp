#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/any_port.hpp"
#include "dataplane/frame_tap.hpp"
#include "dataplane/routing.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/group.hpp"

namespace bowline::dataplane {

/// The properties of an opened transport.
struct TransportInfo {
    using Routing = dataplane::Routing;

    Routing routing = Routing::ethernet;
    protocol::wire::MacAddress mac;  ///< at first; see LinkStatus
    std::uint32_t mtu = 0;           ///< bytes, the largest IP packet
    /// How many packets of a peer can wait to be received, if that is less than any window may be; otherwise 0.
    std::uint32_t window_pkts_max = 0;
    bool may_have_other_hosts = false;  ///< which could hold this node's address
    bool uses_padding = false;          ///< it removes the padding of packets, and pads those for kPaddedMac
    std::string description;            ///< for a person: "net_memif, MTU 9000, ..."; may be empty
    std::vector<std::string> warnings;  ///< for the user: what falls back to something slower
};

/// The device's own counters, since it was opened.
struct DeviceStats {
    std::uint64_t rx_packets = 0;
    std::uint64_t rx_bytes = 0;
    std::uint64_t tx_packets = 0;
    std::uint64_t tx_bytes = 0;
    std::uint64_t rx_missed = 0;  ///< dropped by the device: not polled in time
    std::uint64_t rx_errors = 0;
    std::uint64_t tx_errors = 0;
    std::uint64_t rx_no_buffer = 0;  ///< dropped because the pool was empty

    friend DeviceStats operator+(const DeviceStats& a, const DeviceStats& b) {
        return {a.rx_packets + b.rx_packets, a.rx_bytes + b.rx_bytes,        a.tx_packets + b.tx_packets,
                a.tx_bytes + b.tx_bytes,     a.rx_missed + b.rx_missed,      a.rx_errors + b.rx_errors,
                a.tx_errors + b.tx_errors,   a.rx_no_buffer + b.rx_no_buffer};
    }
};

/// One of the devices of a bond.
struct BondMember {
    std::string device;
    bool up = false;
    bool active = false;  ///< the node sends through it
    bool preferred = false;
    std::string path = "unknown";  ///< or up, down or suspect: see bond::Path
};
/// For a path that is down or suspect.
inline constexpr const char* kBondPathAdvice =
    "check the switches' uplinks and VLANs; if the members are on separate networks, give the bond the options "
    "primary=MEMBER,arp_interval=0";

/// The link, as of a moment ago.
struct LinkStatus {
    bool up = false;
    std::array<std::uint8_t, 6> mac{};  ///< follows the interface's; DeviceInfo has the first
    std::uint64_t epoch = 0;            ///< grows when the link comes up, `mac` changes or a bond switches over
    std::uint64_t reopened = 0;         ///< how often the port, or a memif's socket, has been replaced
    std::string trouble;                ///< what is wrong, for a person; empty: nothing known
    std::vector<BondMember> bond = {};  ///< empty unless the device is a bond
    std::uint64_t switch_overs = 0;     ///< how often another member has become the active one
};

/// Sends a peer's packets to the queue of its worker.
struct Steering {
    protocol::wire::IpAddress sender;
    std::uint16_t queue = 0;
};

/// What a card's clock says about its packets.
struct CardTime {
    std::optional<std::int64_t> ns_since_arrival;  ///< of the first queue's latest packet
    double hz = 0;                                 ///< the card's ticks in a second of the host's; 0: not measured
    std::optional<double> drift_ppm;               ///< by how much it is faster than the host
};

/// Has a transport's first queue wake an epoll instance when a packet arrives.
///
/// Thread: that queue's worker.
class DeviceAlarm {
public:
    virtual ~DeviceAlarm() = default;

    /// Before sleeping; poll the port once more after it. False if packets can arrive without waking anybody.
    [[nodiscard]] virtual bool arm() = 0;
    /// After sleeping, to spare both ends the cost of waking.
    virtual void disarm() = 0;
    /// Whether a packet that the port has refused is worth offering again soon. If not, the link is down.
    [[nodiscard]] virtual bool may_take_packets() const = 0;
};

/// For a transport whose packets wake the worker in another way.
class NoDeviceAlarm final : public DeviceAlarm {
public:
    bool arm() override { return true; }
    void disarm() override {}
    [[nodiscard]] bool may_take_packets() const override { return true; }
};

/// Held by a thread for as long as it uses a port; made and destroyed on that thread.
class PortThread {
public:
    virtual ~PortThread() = default;
};

/// The cold half of what carries packets: an open device or set of sockets, with its packet pool. The hot half is a
/// Port for each queue, whose type the engine chooses once. Above both, a packet is a frame whose headers hold its
/// addresses, whatever goes onto the wire. tests/dataplane/conformance/ holds every transport to the same behaviour.
///
/// Thread: any, unless noted. Ports and alarms are gone before the transport is destroyed.
class Transport {
public:
    Transport() = default;
    virtual ~Transport() = default;
    Transport(const Transport&) = delete;
    Transport& operator=(const Transport&) = delete;

    [[nodiscard]] virtual const TransportInfo& info() const = 0;
    [[nodiscard]] virtual LinkStatus link() const = 0;
    /// Lines for the log: what has gone wrong, or right again, since the last call. One thread at a time.
    [[nodiscard]] virtual std::vector<std::string> take_news() = 0;
    [[nodiscard]] virtual DeviceStats stats() const = 0;
    /// If the ingests' lines have queues of their own: their parts of `rx_missed`, by Line::to_string().
    [[nodiscard]] virtual std::map<std::string, std::uint64_t> missed_by_line() const { return {}; }

    /// A queue's port for code that is in no hurry. A queue has one port at a time.
    [[nodiscard]] virtual std::unique_ptr<AnyPort> make_port(std::uint16_t queue) = 0;
    /// `epoll` outlives the result.
    [[nodiscard]] virtual std::unique_ptr<DeviceAlarm> make_alarm(int epoll) = 0;
    /// nullptr if a thread needs no preparation.
    [[nodiscard]] virtual std::unique_ptr<PortThread> enter_thread() { return nullptr; }

    /// Shows `tap` every frame that passes the ports from now on; nullptr ends that. One thread at a time.
    virtual Result<void> set_tap(FrameTap* tap) = 0;
    /// Returns how many of the rules, from the front, hold. Other packets arrive on any queue.
    virtual std::size_t steer(std::uint16_t /*udp_port*/, std::span<const Steering> /*rules*/) { return 0; }
    /// Has the packets of these multicast groups, and perhaps of others, arrive from soon on, also after the device has
    /// been replaced. Telling the switches is the link layer's work, unless the kernel routes. What is refused is in
    /// the news. One thread at a time; it waits for no driver.
    virtual void set_groups(std::span<const protocol::wire::Group> /*groups*/) {}
    /// For a start, before any set_groups(): opens the device's own filters, if it has any, and waits for its driver.
    virtual void prepare_groups(std::span<const protocol::wire::Group> /*groups*/) {}
    /// Makes that member of a bond active and preferred. Empty: the backup. "auto" ends the preference.
    /// `is_forced`: it stays active while it has a link, whatever the probes show.
    virtual Result<void> switch_over(std::string_view /*member*/, bool /*is_forced*/) {
        return Error{Error::Kind::configuration,
                     "this node's device is no 'bond:', so it has nothing to switch over to"};
    }
    /// Gives back the memory of packets that have been idle since the previous call, if it can. One thread at a time.
    virtual void trim() {}
    /// Nullopt unless a card stamps the packets.
    [[nodiscard]] virtual std::optional<CardTime> card_time() const { return std::nullopt; }
};

}  // namespace bowline::dataplane
