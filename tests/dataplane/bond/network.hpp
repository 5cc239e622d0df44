#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/bond/monitor.hpp"
#include "protocol/random.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::dataplane::bond::test {

namespace wire = protocol::wire;
using protocol::Duration;
using protocol::Time;

/// Two bonded hosts that are each other's only neighbour, on a network whose ports can fail in either direction.
class Network {
public:
    struct Port {
        bool has_link = true;
        bool sends = true;
        bool receives = true;
        bool is_overrun = false;
        bool is_at_exchange = false;  ///< on another network
    };
    struct Host {
        Monitor monitor;
        std::array<Port, kMembers> ports{};
        bool runs = true;
        Member active = monitor.choice().active();
        std::uint64_t switch_overs = 0;
        std::uint64_t questions = 0;
    };

    Network(const Settings& settings, std::uint64_t seed)
        : hosts{Host{Monitor(settings, wire::kNoVlan)}, Host{Monitor({}, wire::kNoVlan)}},
          random_(seed),
          is_v6_(seed % 2 == 0),
          vlan_(seed % 3 == 0 ? 7 : wire::kNoVlan) {
        for (std::size_t host = 0; host < hosts.size(); ++host) {
            Frame frame = frame_of(0, wire::make_arp_request(mac_of(host, 0), ip_of(host), ip_of(host ^ 1U)),
                                   wire::MacAddress::broadcast());
            frame.is_from_node = true;
            hosts[host].monitor.on_frame(frame);
        }
    }

    void run_for(Duration duration) {
        for (const Time end = now_ + duration; now_ < end; now_ = now_ + Duration::ms(10)) {
            while (!flying_.empty() && flying_.begin()->first <= now_) {
                const auto [from, frame] = flying_.extract(flying_.begin()).mapped();
                for (Member port = 0; port < 2 * kMembers; ++port) {
                    if (port != 2 * from + frame.member && (passes_beacons || port / 2 != from)) {
                        deliver(port / 2, port % 2, frame);
                    }
                }
            }
            step(0);
            step(1);
        }
    }

    void ask_for_first_host() {
        send(1, frame_of(0, wire::make_arp_request(mac_of(1, 0), ip_of(1), ip_of(0)), wire::MacAddress::broadcast()));
    }

    std::array<Host, 2> hosts;
    bool passes_beacons = true;
    bool has_proxy = true;  ///< the exchange's router answers for every address
    std::uint64_t frames_to_exchange = 0;

private:
    static wire::MacAddress mac_of(std::size_t host, Member member) {
        return {{2, 0, 0, 0, static_cast<std::uint8_t>(host), static_cast<std::uint8_t>(member)}};
    }
    [[nodiscard]] wire::IpAddress ip_of(std::size_t host) const {
        return *wire::IpAddress::parse((is_v6_ ? "fd00::" : "10.0.0.") + std::to_string(host + 1));
    }
    [[nodiscard]] Frame frame_of(Member member, const wire::Arp& arp, wire::MacAddress to) const {
        Frame frame{.member = member};
        frame.length = static_cast<std::uint16_t>(wire::encode_resolution(arp, to, vlan_, frame.bytes.data()));
        return frame;
    }
    static bool is_beacon(const Frame& frame) {
        return wire::load_be16(&frame.bytes[wire::ip_offset(frame.bytes.data()) - 2]) == kEtherTypeBeacon;
    }

    void step(std::size_t index) {
        Host& host = hosts[index];
        Choice& choice = host.monitor.choice();
        host.monitor.follow_links(
            now_, {{{host.ports[0].has_link, mac_of(index, 0)}, {host.ports[1].has_link, mac_of(index, 1)}}});
        if (host.runs && choice.is_round_due(now_)) {
            host.monitor.begin_round(now_, {host.ports[0].is_overrun, host.ports[1].is_overrun});
        }
        for (const Frame& frame : host.monitor.take_frames()) {
            host.questions += is_beacon(frame) ? 0U : 1U;
            send(index, frame);
        }
        host.switch_overs += std::exchange(host.active, choice.active()) != choice.active() ? 1U : 0U;
    }

    void send(std::size_t host, const Frame& frame) {
        if (const Port& port = hosts[host].ports[frame.member]; port.is_at_exchange) {
            ++frames_to_exchange;
            if (const auto arp = wire::parse_arp(wire::parse_frame(frame.view(), {})); arp && has_proxy) {
                hosts[host].monitor.on_frame(
                    frame_of(frame.member, wire::make_arp_reply(*arp, mac_of(9, 0)), arp->sender_mac));
            }
        } else if (port.has_link && port.sends) {
            flying_.emplace(now_ + Duration::ms(static_cast<std::int64_t>(random_.below(20))), std::pair(host, frame));
        }
    }

    void deliver(std::size_t index, Member member, Frame frame) {
        Host& host = hosts[index];
        const Port& port = host.ports[member];
        const wire::ParsedFrame parsed = wire::parse_frame(frame.view(), {});
        const bool is_addressed = parsed.dst_mac == mac_of(index, member);
        if (!port.has_link || !port.receives || port.is_overrun || port.is_at_exchange || parsed.vlan != vlan_ ||
            !(is_addressed || parsed.dst_mac.is_multicast())) {
            return;
        }
        if (is_beacon(frame)) {
            return host.monitor.choice().on_beacon(member);
        }
        if (!host.runs) {
            return;
        }
        frame.member = member;
        host.monitor.on_frame(frame);
        if (const wire::Arp arp = *wire::parse_arp(parsed);
            arp.operation == wire::ArpOperation::request && arp.target_ip == ip_of(index) &&
            arp.sender_ip != arp.target_ip && (is_addressed || member == host.active)) {
            send(index, frame_of(host.active, wire::make_arp_reply(arp, mac_of(index, host.active)), arp.sender_mac));
        }
    }

    protocol::Random random_;
    bool is_v6_;
    std::uint16_t vlan_;
    Time now_;
    std::multimap<Time, std::pair<std::size_t, Frame>> flying_;
};

/// Random faults of the first host's network, one after the other, and the promises for each.
class Faults {
public:
    explicit Faults(std::uint64_t seed)
        : random_(seed),
          settings_{.primary = random_.below(2) == 0 ? std::optional(pick()) : std::nullopt,
                    .up_delay = Duration::s(2),
                    .may_be_separate = seed % 4 < 2},
          network_(settings_, seed) {}

    /// Returns the first broken promise, or nothing.
    std::string run() {
        if (settings_.may_be_separate && !settings_.primary) {
            pick() == 0 ? begin_on_separate_networks() : begin_on_a_dead_path();
        }
        heal();
        for (int fault = 0; fault < 8; ++fault) {
            constexpr std::array kFaults = {&Faults::kill_port, &Faults::kill_port_in_silence, &Faults::kill_switch,
                                            &Faults::silence_peer, &Faults::overrun};
            (this->*kFaults[random_.below(kFaults.size())])();
            heal();
        }
        return broken_;
    }

private:
    Member pick() { return static_cast<Member>(random_.below(2)); }
    Network::Port dead_port() {
        const std::uint64_t way = random_.below(4);
        return {.has_link = way != 3, .sends = way == 0, .receives = way == 1};
    }
    void expect(bool holds, const char* promise) { broken_ = holds || !broken_.empty() ? broken_ : promise; }
    /// Returns the switch-overs meanwhile.
    std::uint64_t wait_ms(std::uint64_t ms) {
        const std::uint64_t before = own_.switch_overs;
        network_.run_for(Duration::ms(static_cast<std::int64_t>(ms)));
        return own_.switch_overs - before;
    }
    Path path(Member member) { return own_.monitor.choice().shown_path(member); }

    void expect_left(Member dead, std::uint64_t within_ms) {
        expect(wait_ms(within_ms) <= 1 && own_.active != dead, "a dead path is left in time");
        expect(wait_ms(100 + random_.below(4000)) == 0, "it stays away from a dead path");
        expect(!own_.ports[dead].has_link || path(dead) == Path::down, "a dead backup is shown");
    }
    void begin_on_separate_networks() {
        own_.ports[1].is_at_exchange = true;
        for (const bool runs : {false, true, false, true}) {
            peer_.runs = runs;
            expect(wait_ms(1000 + random_.below(5000)) == 0,
                   "a silent peer does not move it to the exchange's network");
            network_.ask_for_first_host();
        }
        expect(network_.frames_to_exchange == 0 && own_.questions == 0, "neither the exchange nor a peer gets probes");
        network_.has_proxy = false;
        for (const bool has_link : {false, true}) {
            own_.ports[0].has_link = has_link;
            expect(wait_ms(1000) == 1, "it leaves its own network only while the link is down");
        }
        expect(path(0) == Path::unknown && path(1) == Path::unknown, "separate networks are not shown as a fault");
    }
    void begin_on_a_dead_path() {
        own_.ports[0] = {.sends = false, .receives = pick() == 0};
        wait_ms(random_.below(5000));
        network_.ask_for_first_host();
        expect_left(0, 300);
    }
    void kill_port() {
        const Member dead = pick();
        own_.ports[dead] = dead_port();
        expect_left(dead, 300);
    }
    void kill_port_in_silence() {
        const Member dead = pick();
        own_.ports[dead] = dead_port();
        own_.ports[dead].has_link = true;
        peer_.runs = false;
        expect(wait_ms(1000 + random_.below(3000)) == 0, "silence causes no switch-over");
        expect(path(dead) == Path::suspect, "a fault is shown without a neighbour");
        peer_.runs = true;
        expect_left(dead, 1600);
    }
    void kill_switch() {
        own_.ports[own_.active] = peer_.ports[peer_.active] = {.sends = false, .receives = false};
        expect_left(own_.active, 400);
    }
    void silence_peer() {
        network_.passes_beacons = pick() == 0;
        const std::uint64_t questions = own_.questions;
        for (const bool runs : {true, false, true, false, true}) {
            peer_.runs = runs;
            expect(wait_ms(500 + random_.below(5000)) == 0, "a silent peer causes no switch-over");
        }
        expect(!network_.passes_beacons || own_.questions == questions, "a sound bond asks nobody");
    }
    void overrun() {
        own_.ports[own_.active].is_overrun = true;
        expect(wait_ms(random_.below(2000)) == 0, "overload causes no switch-over");
    }
    void heal() {
        own_.ports = peer_.ports = {};
        network_.passes_beacons = true;
        expect(wait_ms(1990) == 0, "it waits for the up-delay");
        expect(path(0) == Path::up && path(1) == Path::up, "a path that is back is shown");
        const Member wanted = settings_.primary.value_or(own_.active);
        expect(wait_ms(700 + random_.below(100)) <= 1 && own_.active == wanted, "it goes back only to a primary");
    }

    protocol::Random random_;
    Settings settings_;
    Network network_;
    Network::Host& own_ = network_.hosts[0];
    Network::Host& peer_ = network_.hosts[1];
    std::string broken_;
};

inline std::string first_failing_network(std::uint64_t seeds) {
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        if (const std::string broken = Faults(seed).run(); !broken.empty()) {
            return "seed " + std::to_string(seed) + ": " + broken;
        }
    }
    return {};
}

}  // namespace bowline::dataplane::bond::test
