#include "tools/operate/peer_probe.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <random>
#include <thread>
#include <utility>

#include <fmt/format.h>

#include "control/control_frame.hpp"
#include "engine/config/multicast.hpp"
#include "engine/config/security.hpp"
#include "engine/security/key_files.hpp"
#include "tools/process/stop_flag.hpp"

namespace bowline::tools {

namespace wire = protocol::wire;
using dataplane::Packet;
using protocol::Duration;
using protocol::Time;

namespace {

// The wait for a holder of our address is nearly always in vain, so --wait counts only within these bounds.
constexpr Duration kProbePatienceMin = Duration::ms(200);
constexpr Duration kProbePatienceMax = Duration::s(1);
constexpr Duration kProbeRepeat = Duration::ms(100);
// Spreads the broadcasts out.
constexpr Duration kBetweenPeers = Duration::ms(5);
// Longer pauses of this process (a pager, a busy CPU) do not count against the peers.
constexpr Duration kPauseMax = Duration::ms(20);
// No check measures latency, so the probe sleeps while nothing arrives.
constexpr std::chrono::microseconds kProbeSleep{200};

}  // namespace

PeerProbe::PeerProbe(const Config& config, dataplane::Transport& transport, Duration patience,
                     std::function<void(const Finding&)> on_finding)
    : transport_(transport),
      thread_(transport.enter_thread()),
      port_(transport.make_port(0)),
      context_{.config = config,
               .own = engine::own_address(config, transport.info().mac),
               .kernel_routes = transport.info().routing == dataplane::TransportInfo::Routing::kernel,
               .vlan = config.vlan == 0 ? wire::kNoVlan : config.vlan,
               .patience = patience,
               .random = protocol::Random(std::random_device()()),
               .send = [this](std::span<const std::byte> frame) { send(frame); },
               .on_finding = std::move(on_finding)} {
    if (engine::security_of(config) != protocol::Security::none) {
        if (Result<control::Keyring> keyring = engine::load_keyring(config)) {
            context_.keyring = *std::move(keyring);
        }
    }
}

Findings PeerProbe::run() {
    Findings findings;
    if (context_.kernel_routes) {
        check_peers(findings);  // the port is ours, or the transport would not have opened
        return findings;
    }
    std::string address;
    for (const control::Subnet& subnet : context_.own.subnets) {
        address += (address.empty() ? "" : " or ") + subnet.ip.to_string();
    }
    probe_own_address();
    if (may_go_on()) {
        findings.push_back({"address", Verdict::good, fmt::format("nobody else has {}", address), ""});
        context_.on_finding(findings.front());
        check_peers(findings);
    }
    if (holder_) {
        // If the holder has shown up late, what was found meanwhile is unreliable.
        findings = {{"address", Verdict::stops,
                     fmt::format("{} has the address {}, too; peers are not probed, which would cut it off",
                                 holder_->to_string(), held_.to_string()),
                     "--address with one that is free, here and in the peers' configuration"}};
        context_.on_finding(findings.front());
    }
    return findings;
}

bool PeerProbe::may_go_on() const { return !holder_ && !stop_requested(); }

// A probe has no sender IP address, so it changes no neighbour's cache.
void PeerProbe::probe_own_address() {
    if (const std::optional<wire::IpAddress> ip = context_.own.ipv6()) {
        const dataplane::ControlFrame report = control::make_listener_frame(
            wire::ListenerReport::of({wire::solicited_node_group(*ip)}), context_.own.mac, *ip, context_.vlan);
        send({report.bytes.data(), report.length});
    }
    Time next = clock_.now();
    const Time end = next + std::clamp(context_.patience, kProbePatienceMin, kProbePatienceMax);
    for (Time now = next; now < end && may_go_on(); now = clock_.now()) {
        if (now >= next) {
            for (const control::Subnet& subnet : context_.own.subnets) {
                context_.send_arp(wire::make_arp_probe(context_.own.mac, subnet.ip));
            }
            next = now + kProbeRepeat;
        }
        receive();
    }
}

void PeerProbe::check_peers(Findings& findings) {
    const std::vector<PeerConfig>& peers = context_.config.peers;
    std::size_t started = 0;
    Time read = clock_.now();
    Time now = read;
    Time next = now;
    if (engine::uses_multicast(context_.config)) {
        transport_.set_groups(multicast_.emplace(context_, now).groups());
    }
    while ((started < peers.size() || !checks_.empty() || (multicast_ && !multicast_->done(now))) && may_go_on()) {
        const Time before = std::exchange(read, clock_.now());
        now = now + std::min(read - before, kPauseMax);
        receive();
        if (multicast_) {
            multicast_->advance(now);
        }
        if (started < peers.size() && now >= next) {
            checks_.emplace_back(context_, peers[started++], now);
            next = now + kBetweenPeers;
        }
        for (PeerCheck& check : checks_) {
            check.advance(now);
        }
        for (; !checks_.empty() && checks_.front().done(); checks_.pop_front()) {
            findings.insert(findings.end(), checks_.front().findings().begin(), checks_.front().findings().end());
        }
    }
    if (multicast_) {
        const Findings of_lines = multicast_->finish();
        findings.insert(findings.end(), of_lines.begin(), of_lines.end());
        transport_.set_groups({});
    }
}

void PeerProbe::send(std::span<const std::byte> frame) {
    Packet* packet = !holder_ && frame.size() <= port_->payload_capacity() ? port_->alloc() : nullptr;
    if (packet == nullptr) {
        return;  // treat as lost
    }
    std::copy(frame.begin(), frame.end(), port_->payload(packet));
    port_->seal(packet, 0, static_cast<std::uint32_t>(frame.size()));
    if (port_->tx_burst(&packet, 1) == 0) {
        port_->free(packet);
    }
}

void PeerProbe::receive() {
    std::array<Packet*, 32> packets{};
    const std::uint16_t count = port_->rx_burst(packets.data(), packets.size());
    for (std::uint16_t i = 0; i < count; ++i) {
        const dataplane::RxFrame frame = port_->rx_frame(packets[i]);
        on_frame({frame.data, frame.length});
        port_->free(packets[i]);
    }
    if (count == 0) {
        std::this_thread::sleep_for(kProbeSleep);
    }
}

void PeerProbe::on_frame(std::span<const std::byte> bytes) {
    const wire::ParsedFrame frame = wire::parse_frame(bytes, {});
    if (multicast_) {
        multicast_->on_ip(frame);  // line B may have a VLAN of its own
    }
    if ((frame.vlan == 0 ? wire::kNoVlan : frame.vlan) != context_.vlan) {
        return;
    }
    if (const std::optional<wire::Arp> arp = wire::parse_arp(frame)) {
        on_arp(*arp);
        return;
    }
    for (PeerCheck& check : checks_) {
        check.on_ip(frame);
    }
}

void PeerProbe::on_arp(const wire::Arp& arp) {
    if (context_.own.has(arp.sender_ip)) {
        if (arp.sender_mac != context_.own.mac) {
            holder_ = arp.sender_mac;
            held_ = arp.sender_ip;
        }
        return;
    }
    for (PeerCheck& check : checks_) {
        check.on_arp(arp);
    }
    // Peers must be able to answer. A probe gets no reply: that would keep the address's real node from starting.
    if (!checks_.empty() && arp.operation == wire::ArpOperation::request && context_.own.has(arp.target_ip) &&
        !arp.is_probe()) {
        context_.send_arp(wire::make_arp_reply(arp, context_.own.mac));
    }
}

}  // namespace bowline::tools
