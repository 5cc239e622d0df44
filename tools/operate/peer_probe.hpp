#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <optional>
#include <span>

#include "bowline/config.hpp"
#include "dataplane/dpdk/device.hpp"
#include "dataplane/dpdk/dpdk_port.hpp"
#include "engine/threads/clock.hpp"
#include "tools/operate/finding.hpp"
#include "tools/operate/peer_check.hpp"

namespace bowline::tools {

/// Runs the PeerChecks of all peers side by side on a device. One thread, which owns the device meanwhile; no engine
/// runs on it.
class PeerProbe {
public:
    /// `config` is valid; `device` is open; both outlive the probe. `patience`: for each answer. `on_finding` gets each
    /// finding as soon as it is known.
    PeerProbe(const Config& config, dataplane::dpdk::Device& device, protocol::Duration patience,
              std::function<void(const Finding&)> on_finding);
    PeerProbe(const PeerProbe&) = delete;
    PeerProbe& operator=(const PeerProbe&) = delete;

    /// Checks our own address and then, only while nobody else has it, the peers: a packet from that address would
    /// divert its holder's traffic to us. Returns the findings in the order of the configuration; early on a stop.
    Findings run();

private:
    void probe_own_address();
    void check_peers(Findings& findings);
    [[nodiscard]] bool may_go_on() const;

    void send(std::span<const std::byte> frame);
    void receive();
    void on_frame(std::span<const std::byte> bytes);
    void on_arp(const protocol::wire::Arp& arp);

    dataplane::dpdk::DpdkPort port_;
    engine::Clock clock_;
    PeerCheck::Context context_;
    std::deque<PeerCheck> checks_;                      ///< from the oldest that is under way
    std::optional<protocol::wire::MacAddress> holder_;  ///< who else has our address
    protocol::wire::IpAddress held_;                    ///< and which
};

}  // namespace bowline::tools
