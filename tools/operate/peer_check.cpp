#include "tools/operate/peer_check.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "control/control_frame.hpp"
#include "engine/config/security.hpp"
#include "protocol/check.hpp"
#include "protocol/handshake.hpp"
#include "protocol/wire/header.hpp"
#include "protocol/wire/kernel_mac.hpp"
#include "tools/session/node_kind.hpp"

namespace bowline::tools {

namespace wire = protocol::wire;
using protocol::Duration;
using protocol::Time;

namespace {

constexpr std::uint32_t kIcmpHeaderBytes = 8;
constexpr std::uint32_t kSmallEcho = 84;  // as ping(8) sends it
// While the path MTU is measured, a small echo request follows each large one. A size counts as lost when this many
// small ones have been answered and no large one has, so a peer that answers late is not taken for a narrow path.
constexpr unsigned kSmallRepliesForLoss = 3;
constexpr std::uint16_t kSmallEchoFlag = 0x8000;  // in the sequence number
constexpr Duration kRepeat = Duration::ms(50);
constexpr Duration kArpRepeatMax = Duration::s(1);  // RFC 1122 §2.3.2.1

/// Builds an ICMP echo request in an IP packet of `ip_bytes` bytes (at least 48) that no router fragments.
std::vector<std::byte> make_echo_request(const wire::Endpoints& endpoints, std::uint16_t id, std::uint16_t number,
                                         std::uint32_t ip_bytes) {
    const bool tagged = endpoints.vlan != wire::kNoVlan;
    const std::size_t ip_at = wire::kEthernetBytes + (tagged ? wire::kVlanBytes : 0);
    std::vector<std::byte> frame(std::max(ip_at + ip_bytes, wire::kEthernetFrameMin));
    const bool ipv6 = endpoints.dst_ip.is_v6();
    std::byte* const ip = wire::encode_ethernet(endpoints.dst_mac, endpoints.src_mac, endpoints.vlan,
                                                ipv6 ? wire::kEtherTypeIpv6 : wire::kEtherTypeIpv4, frame.data());
    const std::span<std::byte> icmp = std::span(ip, ip_bytes).subspan(ipv6 ? wire::kIpv6Bytes : wire::kIpv4Bytes);
    constexpr std::uint8_t echo_request = 8;
    wire::store_u8(icmp.data(), ipv6 ? wire::kIcmpv6EchoRequest : echo_request);
    wire::store_be16(icmp.data() + 4, id);
    wire::store_be16(icmp.data() + 6, number);
    if (ipv6) {
        wire::encode_ipv6({.src = endpoints.src_ip, .dst = endpoints.dst_ip, .payload_bytes = icmp.size()}, ip);
        wire::fill_icmpv6_checksum(ip, icmp);
        return frame;
    }
    constexpr std::uint8_t version_and_words = 0x45;
    constexpr std::uint16_t do_not_fragment = 0x4000;
    wire::store_u8(ip, version_and_words);
    wire::store_be16(ip + 2, static_cast<std::uint16_t>(ip_bytes));
    wire::store_be16(ip + 6, do_not_fragment);
    wire::store_u8(ip + 8, wire::kHopLimit);
    wire::store_u8(ip + 9, wire::kIpProtocolIcmp);
    endpoints.src_ip.store(ip + 12);
    endpoints.dst_ip.store(ip + 16);
    wire::store_le16(ip + 10, wire::internet_checksum({ip, wire::kIpv4Bytes}));
    wire::store_le16(icmp.data() + 2, wire::internet_checksum(icmp));
    return frame;
}

}  // namespace

void PeerCheck::Context::send_arp(const wire::Arp& arp) const {
    const bool is_request = arp.operation == wire::ArpOperation::request;
    const dataplane::ControlFrame frame =
        control::make_arp_frame(arp, is_request ? wire::MacAddress::broadcast() : arp.target_mac, vlan);
    send({frame.bytes.data(), frame.length});
}

PeerCheck::PeerCheck(Context& context, const PeerConfig& peer, Time now)
    : context_(context),
      config_(context.config),
      peer_(peer),
      echo_id_(static_cast<std::uint16_t>(context.random.next())),
      echo_bytes_(kSmallEcho) {
    to_.src_mac = context.own.mac;
    const engine::PeerAddress address = *engine::parse_peer_address(peer.address);
    to_.dst_ip = address.ip;
    to_.src_ip = context.own.source_for(to_.dst_ip);
    passes_ = wire::least_mtu(to_.dst_ip.is_v6());
    to_.src_port = config_.port;
    to_.dst_port = address.port != 0 ? address.port : config_.port;
    to_.vlan = context.vlan;
    next_hop_ = context.own.next_hop(to_.dst_ip, false).value_or(to_.dst_ip);
    if (context.kernel_routes) {
        to_.dst_mac = wire::kKernelMac;
        begin(Step::handshake, now);
    } else if (!peer.mac.empty() && next_hop_ == to_.dst_ip) {
        to_.dst_mac = *wire::MacAddress::parse(peer.mac);
        report(resolution(), Verdict::good, fmt::format("not needed: mac = {}", peer.mac));
        begin(Step::echo, now);
    } else {
        begin(Step::arp, now);
    }
}

void PeerCheck::advance(Time now) {
    if (!done() && (answered() || now >= deadline_)) {
        begin(step_ == Step::arp         ? finish_arp()
              : step_ == Step::echo      ? finish_echo()
              : step_ == Step::handshake ? finish_handshake()
                                         : finish_packet_size(),
              now);
    }
    if (!done() && !answered() && now >= next_send_) {
        ask();
        next_send_ = now + interval_;
        if (step_ == Step::arp) {
            interval_ = std::min(Duration::ns(interval_.ns() * 4), kArpRepeatMax);  // every host hears a broadcast
        }
    }
}

void PeerCheck::begin(Step step, Time now) {
    step_ = step;
    deadline_ = now + context_.patience + (step == Step::packet_size ? kRepeat * kSmallRepliesForLoss : Duration());
    next_send_ = now;
    interval_ = kRepeat;
    ++echo_number_;
    echoed_ = false;
    small_replies_ = 0;
    if (step == Step::handshake) {
        make_greeting(now);
        if (key_message_) {
            ask();  // the peer has spoken first, but it logs a mismatch only if it hears from us
        }
    }
}

void PeerCheck::ask() {
    if (step_ == Step::arp) {
        context_.send_arp(wire::make_arp_request(to_.src_mac, to_.src_ip, next_hop_));
    } else if (step_ == Step::handshake) {
        context_.send(greeting_);
    } else {
        context_.send(make_echo_request(to_, echo_id_, echo_number_, echo_bytes_));
    }
    if (step_ == Step::packet_size) {
        context_.send(make_echo_request(to_, echo_id_, echo_number_ | kSmallEchoFlag, kSmallEcho));
    }
}

bool PeerCheck::answered() const {
    return step_ == Step::arp         ? mac_.has_value()
           : step_ == Step::handshake ? hello_ || key_message_
                                      : echoed_ || small_replies_ >= kSmallRepliesForLoss;
}

// The first step of the handshake. Without the third one nothing changes at the peer.
void PeerCheck::make_greeting(Time now) {
    protocol::OwnTerms own;
    own.name = *wire::NodeName::make(config_.name);
    own.incarnation = context_.random.next() | 1U;
    own.max_packet = static_cast<std::uint16_t>(config_.mtu - wire::ip_udp_bytes(context_.own.ipv6().has_value()));
    own.message_max = static_cast<std::uint32_t>(config_.message_max);
    own.advertises = !config_.advertise.empty();
    protocol::Handshake handshake(own, *wire::NodeName::make(peer_.name), 0, context_.random);
    handshake.greet(now);
    protocol::Handshake::Outgoing greeting;
    const bool greets = handshake.poll_transmit(now, greeting);
    BOWLINE_CHECK(greets);
    dataplane::ControlFrame frame = context_.keyring ? control::make_key_frame(make_init(), to_, 0)
                                                     : control::make_handshake_frame(greeting, to_, 0);
    wire::HeaderTemplate(to_).fill_udp_checksum(frame.bytes.data() + frame.udp_payload_at,
                                                std::size_t{frame.length} - frame.udp_payload_at);
    greeting_.assign(frame.bytes.data(), frame.bytes.data() + frame.length);
}

// With no stamp and an even ticket, which no node hands out, the peer keeps no state and answers RETRY, whose MAC
// proves both keys.
protocol::KeyMessage PeerCheck::make_init() {
    protocol::KeyMessage init{
        .type = protocol::KeyMessage::Type::init, .level = engine::security_of(config_), .ticket = 2};
    if (!config_.advertise.empty()) {
        init.max_packet = protocol::KeyMessage::kAdvertises;
    }
    pair_mac_ = protocol::PairMac::make(config_.name, context_.keyring->own, peer_.name,
                                        context_.keyring->peers.at(peer_.name));
    if (pair_mac_) {
        pair_mac_->sign(init);
    }
    return init;
}

// — findings —

PeerCheck::Step PeerCheck::finish_arp() {
    if (!mac_) {
        report(resolution(), Verdict::unreachable,
               fmt::format("nobody on {} has the address {}{}: the peer is not running, is on another "
                           "network or VLAN, or has another address{}",
                           config_.device, next_hop_.to_string(), next_hop_ == to_.dst_ip ? "" : " (gateway)",
                           advice_on_shared_interface(config_, ". ")),
               command_there("node"));
        return Step::done;
    }
    to_.dst_mac = *mac_;
    report(resolution(), Verdict::good, fmt::format("{} is at {}", next_hop_.to_string(), mac_->to_string()));
    return Step::echo;
}

PeerCheck::Step PeerCheck::finish_echo() {
    answers_echoes_ = echoed_;
    if (echoed_) {
        report("icmp", Verdict::good, fmt::format("{} answers echo requests", to_.dst_ip.to_string()));
    } else {
        report("icmp", Verdict::slows,
               fmt::format("{} does not answer pings: a firewall may drop them, or all packets; the path "
                           "MTU cannot be measured",
                           to_.dst_ip.to_string()));
    }
    return Step::handshake;
}

void PeerCheck::judge_keys() {
    const protocol::Security ours = engine::security_of(config_);
    const protocol::Security theirs = key_message_ ? key_message_->level : protocol::Security::none;
    if (theirs != ours) {
        report("handshake", Verdict::unreachable,
               fmt::format("security is {} here and {} there", word_of(ours), word_of(theirs)),
               fmt::format("-o security={} on both nodes", word_of(std::max(ours, theirs))));
    } else if (!pair_mac_ || !pair_mac_->verifies(*key_message_)) {
        report("handshake", Verdict::unreachable,
               "keys or names do not match: each node needs the other's name and public key",
               "on both nodes: bowline key show FILE");
    } else {
        report("handshake", Verdict::good,
               fmt::format("'{}' answers on port {}, and the keys match", peer_.name, to_.dst_port));
    }
}

PeerCheck::Step PeerCheck::finish_handshake() {
    if (key_message_ || (hello_ && context_.keyring)) {
        judge_keys();
    } else if (!hello_) {
        const std::string there = fmt::format("{} port {}", to_.dst_ip.to_string(), to_.dst_port);
        report("handshake", Verdict::unreachable,
               port_unreachable_
                   ? fmt::format("a kernel answers for {}: \"port unreachable\". An engine needs an address that "
                                 "the kernel does not have",
                                 there)
                   : fmt::format("no engine answers at {}: it is not running, a firewall drops UDP, it uses another "
                                 "port, or it has no peer '{}' at {}{}",
                                 there, config_.name, own_address_there(), advice_on_shared_interface(config_, ". ")),
               command_there("doctor"));
    } else if (hello_->from.view() != peer_.name || hello_->to.view() != config_.name) {
        report("handshake", Verdict::unreachable,
               fmt::format("'{}' greets '{}' from {}; here they are called '{}' and '{}'", hello_->from.view(),
                           hello_->to.view(), peer_.address, peer_.name, config_.name),
               fmt::format("--name {} --peer {}={}", hello_->to.view(), hello_->from.view(), peer_.address));
    } else {
        report("handshake", Verdict::good, fmt::format("'{}' answers on port {}", peer_.name, to_.dst_port));
    }
    echo_bytes_ = std::min(peer_mtu(), config_.mtu);
    return answers_echoes_ ? Step::packet_size : Step::done;
}

PeerCheck::Step PeerCheck::finish_packet_size() {
    if (!echoed_ && small_replies_ == 0) {
        report(
            "mtu", Verdict::slows,
            fmt::format("{} has stopped answering pings, so the path MTU cannot be measured", to_.dst_ip.to_string()),
            "run doctor again with a longer --wait");
        return Step::done;
    }
    (echoed_ ? passes_ : lost_) = echo_bytes_;
    if (lost_ > passes_ + 1) {
        echo_bytes_ = passes_ + (lost_ - passes_) / 2;
        return Step::packet_size;
    }
    const std::uint32_t theirs = peer_mtu();
    const std::uint32_t both = std::min(theirs, config_.mtu);
    if (lost_ != 0) {
        report("mtu", Verdict::unreachable,
               fmt::format("packets of {} bytes are lost on the way, those of up to {} pass: small messages would "
                           "arrive, but large ones would not",
                           both, passes_),
               fmt::format("-o mtu={} on both nodes, or a larger MTU on the way: ip link set dev ... mtu {}", passes_,
                           both));
    } else if (theirs != config_.mtu) {
        report("mtu", Verdict::slows,
               fmt::format("mtu is {} here and {} there: packets of {} bytes are used and get through", config_.mtu,
                           theirs, both),
               fmt::format("-o mtu={} on both nodes, if the network takes it", std::max(theirs, config_.mtu)));
    } else {
        report("mtu", Verdict::good, fmt::format("packets of {} bytes pass", both));
    }
    return Step::done;
}

void PeerCheck::report(const char* layer, Verdict verdict, std::string reason, std::string mend) {
    findings_.push_back({fmt::format("peer {}: {}", peer_.name, layer), verdict, std::move(reason), std::move(mend)});
    context_.on_finding(findings_.back());
}

std::string PeerCheck::command_there(const char* subcommand) const {
    const std::string device = config_.device.substr(0, config_.device.find(','));
    const protocol::Security level = engine::security_of(config_);
    const std::string keys = level == protocol::Security::none
                                 ? ""
                                 : fmt::format(" -o security={} -o key=FILE -o public_keys_file=FILE", word_of(level));
    const std::string prefix =
        context_.kernel_routes ? "" : fmt::format("/{}", context_.own.subnet_for(to_.dst_ip)->prefix_bits);
    const std::string port = to_.dst_port == Config().port ? "" : fmt::format(" -o port={}", to_.dst_port);
    return fmt::format("there: bowline {} --name {} --address {}{} --peer {}={} --device {}{}{}", subcommand,
                       peer_.name, to_.dst_ip.to_string(), prefix, config_.name, own_address_there(),
                       context_.kernel_routes || device.starts_with("memif:") ? device : "af_packet:INTERFACE", port,
                       keys);
}

// Behind a wildcard only the kernel knows which address the peer sees.
std::string PeerCheck::own_address_there() const {
    if (to_.src_ip.is_unspecified()) {
        return to_.src_port == to_.dst_port ? "THIS_MACHINE" : fmt::format("THIS_MACHINE:{}", to_.src_port);
    }
    return wire::UdpAddress{to_.src_ip, to_.src_port}.to_string(to_.dst_port);
}

std::uint32_t PeerCheck::peer_mtu() const {
    const bool is_told = key_message_ && key_message_->max_packet > protocol::KeyMessage::kAdvertises;
    const std::uint32_t payload = is_told  ? key_message_->max_packet + wire::trailer_bytes(key_message_->level)
                                  : hello_ ? hello_->max_packet
                                           : 0;
    // A peer with both families leaves room for IPv6's header in IPv4, too.
    if (payload == 0 || payload + wire::ip_udp_bytes(true) == config_.mtu) {
        return config_.mtu;
    }
    return payload + wire::ip_udp_bytes(to_.dst_ip.is_v6());
}

// — what arrives —

void PeerCheck::on_arp(const wire::Arp& arp) {
    if (arp.sender_ip == next_hop_) {
        mac_ = arp.sender_mac;
    }
}

void PeerCheck::on_ip(const wire::ParsedFrame& frame) {
    if (!context_.own.takes(frame.dst_ip)) {
        return;
    }
    const bool has_its_ip = frame.src_ip == to_.dst_ip;
    if (has_its_ip && frame.kind == wire::FrameClass::stray && frame.stray == wire::Stray::other_protocol) {
        on_icmp(frame.payload);
    }
    if (frame.kind != wire::FrameClass::udp || frame.dst_port != to_.src_port) {
        return;
    }
    // If either node advertises, the name or the key tells who the sender is, as in the engine.
    const bool has_its_address = has_its_ip && frame.src_port == to_.dst_port;
    const bool we_advertise = !config_.advertise.empty();
    if (const auto message = protocol::KeyMessage::decode(frame.payload); message && !key_message_) {
        const bool is_translated = we_advertise || message->max_packet == protocol::KeyMessage::kAdvertises;
        if (has_its_address || (is_translated && pair_mac_ && pair_mac_->verifies(*message))) {
            key_message_ = message;
        }
    }
    const auto segment = wire::decode(frame.payload);
    if (segment && (segment->header.type == wire::Type::hello || segment->header.type == wire::Type::hello_ack)) {
        const auto hello = wire::decode_hello(segment->header.type, segment->content);
        const bool is_translated = hello && (we_advertise || (hello->features & wire::kAdvertises) != 0);
        if (hello && (has_its_address || (is_translated && hello->from.view() == peer_.name))) {
            hello_ = *hello;
        }
    }
}

// Handles packets other than UDP and echo requests. TCP also lands here, but matches only by accident.
void PeerCheck::on_icmp(std::span<const std::byte> message) {
    if (message.size() < kIcmpHeaderBytes) {
        return;
    }
    const std::uint16_t echo_reply = to_.dst_ip.is_v6() ? 0x8100 : 0x0000;  // type and code
    const std::uint16_t port_unreachable = to_.dst_ip.is_v6() ? 0x0104 : 0x0303;
    const std::uint16_t kind = wire::load_be16(message.data());
    if (kind == echo_reply && wire::load_be16(message.data() + 4) == echo_id_) {
        const std::uint16_t number = wire::load_be16(message.data() + 6);
        echoed_ = echoed_ || number == echo_number_;
        small_replies_ += number == (echo_number_ | kSmallEchoFlag) ? 1U : 0U;
    }
    port_unreachable_ = port_unreachable_ || kind == port_unreachable;
}

}  // namespace bowline::tools
