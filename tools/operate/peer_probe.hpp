#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>

#include "bowline/config.hpp"
#include "dataplane/any_port.hpp"
#include "dataplane/transport.hpp"
#include "engine/threads/clock.hpp"
#include "tools/operate/finding.hpp"
#include "tools/operate/multicast_check.hpp"
#include "tools/operate/peer_check.hpp"

namespace bowline::tools {

/// Runs the PeerChecks of all peers, and the MulticastCheck, side by side on a transport. One thread, which owns the
/// transport meanwhile; no engine runs on it.
class PeerProbe {
public:
    /// `config` is valid and has no host names; it and `transport` outlive the probe. `patience`: for each answer.
    /// `on_finding` gets each finding as soon as it is known.
    PeerProbe(const Config& config, dataplane::Transport& transport, protocol::Duration patience,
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

    dataplane::Transport& transport_;
    std::unique_ptr<dataplane::PortThread> thread_;
    std::unique_ptr<dataplane::AnyPort> port_;
    engine::Clock clock_;
    PeerCheck::Context context_;
    std::deque<PeerCheck> checks_;  ///< from the oldest that is under way
    std::optional<MulticastCheck> multicast_;
    std::optional<protocol::wire::MacAddress> holder_;  ///< who else has our address
    protocol::wire::IpAddress held_;                    ///< and which
};

}  // namespace bowline::tools
