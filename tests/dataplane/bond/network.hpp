#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/bond/arp_limiter.hpp"
#include "dataplane/bond/monitor.hpp"
#include "protocol/random.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::dataplane::bond::test {

namespace wire = protocol::wire;
using protocol::Duration;
using protocol::Time;

/// Two bonded hosts that are each other's neighbour, on a network whose ports can fail in either direction, and which
/// can fall into parts. The first host may have further neighbours, which have one port each.
class Network {
public:
    struct Port {
        bool has_link = true;
        bool sends = true;
        bool receives = true;
        bool is_overrun = false;
        bool is_at_exchange = false;  ///< on another network
        int part = 0;                 ///< of the network
    };
    struct Neighbour {
        static constexpr int kEveryPart = -1;  ///< as a gateway that each switch stands in for
        int part = 0;
        bool runs = true;
        bool is_peer = true;                  ///< the first host asks for it each second, until it answers
        std::optional<Member> sends_to = {};  ///< its entry for the first host
        bool has_answered = false;
    };
    struct Host {
        Monitor monitor;
        std::array<Port, kMembers> ports{};
        bool runs = true;
        Member active = monitor.choice().active();
        std::uint64_t switch_overs = 0;
        std::uint64_t questions = 0;
        ArpLimiter limiter{Settings().arp_rate_max};
        std::deque<Frame> probes{};
        std::array<std::deque<Time>, kMembers> arp_times{};  ///< within the last second
        std::size_t most_arp_in_a_second = 0;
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
                    if (port != 2 * from + frame.member && (passes_beacons || port / 2 != from) &&
                        are_joined(from, frame.member, hosts[port / 2].ports[port % 2].part)) {
                        deliver(port / 2, port % 2, frame);
                    }
                }
                if (from == 0 && !is_beacon(frame)) {
                    deliver_to_neighbours(frame);
                }
            }
            if (now_.ns() % Duration::s(1).ns() == 0) {
                ask_for_peers();
            }
            step(0);
            step(1);
        }
    }

    /// The neighbours are numbered from 2 on.
    void ask_for_first_host(std::size_t asker = 1) {
        send(asker, frame_of(0, wire::make_arp_request(mac_of(asker, 0), ip_of(asker), ip_of(0)),
                             wire::MacAddress::broadcast()));
    }
    [[nodiscard]] wire::IpAddress ip_of(std::size_t host) const { return ip_of(host, is_v6_); }
    static wire::IpAddress ip_of(std::size_t host, bool is_v6) {
        return *wire::IpAddress::parse((is_v6 ? "fd00::" : "10.0.") + std::to_string(host / 250) + (is_v6 ? ":" : ".") +
                                       std::to_string(host % 250 + 1));
    }

    std::array<Host, 2> hosts;
    std::vector<Neighbour> neighbours;
    bool passes_beacons = true;
    bool has_proxy = true;  ///< the exchange's router answers for every address
    std::uint64_t frames_to_exchange = 0;

private:
    static wire::MacAddress mac_of(std::size_t host, Member member) {
        return {{2, 0, 0, static_cast<std::uint8_t>(host >> 8U), static_cast<std::uint8_t>(host),
                 static_cast<std::uint8_t>(member)}};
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
        if (host.runs && host.probes.empty() && choice.is_round_due(now_)) {
            host.monitor.begin_round(now_, {host.ports[0].is_overrun, host.ports[1].is_overrun});
        }
        for (const Frame& frame : host.monitor.take_frames()) {
            host.questions += is_beacon(frame) ? 0U : 1U;
            host.probes.push_back(frame);
        }
        if (std::exchange(host.active, choice.active()) != choice.active()) {
            ++host.switch_overs;
            if (index == 0 && !neighbours.empty()) {
                send_as_node(0, wire::make_arp_announcement(mac_of(0, host.active), ip_of(0)));
                std::ranges::for_each(neighbours, [](Neighbour& it) { it.has_answered = false; });
                ask_for_peers();
            }
        }
        send_probes(index);
        host.limiter.release(host.active, now_, [&](const Frame& frame) { return send(index, frame), true; });
    }

    void send_probes(std::size_t index) {
        for (Host& host = hosts[index]; !host.probes.empty(); host.probes.pop_front()) {
            const Frame& probe = host.probes.front();
            if (probe.is_from_node && host.limiter.hold(probe, now_)) {
                continue;
            }
            const ArpLimiter::Verdict verdict = host.limiter.judge(probe, now_);
            if (verdict == ArpLimiter::Verdict::wait) {
                return;
            }
            if (verdict == ArpLimiter::Verdict::send) {
                host.limiter.on_sent(probe, now_);
                send(index, probe);
            }
        }
    }

    void send_as_node(std::size_t index, const wire::Arp& arp) {
        Host& host = hosts[index];
        const bool is_request = arp.operation == wire::ArpOperation::request;
        Frame frame = frame_of(host.active, arp, is_request ? wire::MacAddress::broadcast() : arp.target_mac);
        frame.is_from_node = true;
        host.monitor.on_frame(frame);
        if (!host.limiter.hold(frame, now_)) {
            send(index, frame);
        }
        host.limiter.release(host.active, now_, [&](const Frame& held) { return send(index, held), true; });
    }

    void ask_for_peers() {
        for (std::size_t i = 0; i < neighbours.size(); ++i) {
            if (neighbours[i].is_peer && !neighbours[i].has_answered) {
                send_as_node(0, wire::make_arp_request(mac_of(0, hosts[0].active), ip_of(0), ip_of(2 + i)));
            }
        }
    }

    [[nodiscard]] bool are_joined(std::size_t host, Member member, int part) const {
        const int own = host < 2 ? hosts[host].ports[member].part : neighbours[host - 2].part;
        return own == part || own == Neighbour::kEveryPart || part == Neighbour::kEveryPart;
    }

    /// As in RFC 826, any frame renews a neighbour's entry for its sender.
    void deliver_to_neighbours(const Frame& frame) {
        const wire::ParsedFrame parsed = wire::parse_frame(frame.view(), {});
        const wire::Arp arp = *wire::parse_arp(parsed);
        for (std::size_t i = 0; i < neighbours.size(); ++i) {
            Neighbour& neighbour = neighbours[i];
            if (!neighbour.runs || !are_joined(0, frame.member, neighbour.part) ||
                !(parsed.dst_mac.is_multicast() || parsed.dst_mac == mac_of(2 + i, 0))) {
                continue;
            }
            neighbour.sends_to = frame.member;
            if (arp.operation == wire::ArpOperation::request && arp.target_ip == ip_of(2 + i)) {
                neighbour.has_answered = true;
                send(2 + i, frame_of(0, wire::make_arp_reply(arp, mac_of(2 + i, 0)), arp.sender_mac));
            }
        }
    }

    void count_arp(Host& host, Member member) {
        std::deque<Time>& times = host.arp_times[member];
        times.push_back(now_);
        while (times.front() + Duration::s(1) < now_) {
            times.pop_front();
        }
        host.most_arp_in_a_second = std::max(host.most_arp_in_a_second, times.size());
    }

    void fly(std::size_t host, const Frame& frame) {
        flying_.emplace(now_ + Duration::ms(static_cast<std::int64_t>(random_.below(20))), std::pair(host, frame));
    }

    void send(std::size_t host, const Frame& frame) {
        if (host >= hosts.size()) {
            return fly(host, frame);
        }
        if (!is_beacon(frame) && !is_v6_) {
            count_arp(hosts[host], frame.member);
        }
        if (const Port& port = hosts[host].ports[frame.member]; port.is_at_exchange) {
            ++frames_to_exchange;
            if (const auto arp = wire::parse_arp(wire::parse_frame(frame.view(), {})); arp && has_proxy) {
                hosts[host].monitor.on_frame(
                    frame_of(frame.member, wire::make_arp_reply(*arp, mac_of(9999, 0)), arp->sender_mac));
            }
        } else if (port.has_link && port.sends) {
            fly(host, frame);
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
        frame.is_from_node = false;
        host.monitor.on_frame(frame);
        if (const wire::Arp arp = *wire::parse_arp(parsed);
            arp.operation == wire::ArpOperation::request && arp.target_ip == ip_of(index) &&
            arp.sender_ip != arp.target_ip && (is_addressed || member == host.active)) {
            send_as_node(index, wire::make_arp_reply(arp, mac_of(index, host.active)));
        }
    }

    protocol::Random random_;
    bool is_v6_;
    std::uint16_t vlan_;
    Time now_;
    std::multimap<Time, std::pair<std::size_t, Frame>> flying_;
};

}  // namespace bowline::dataplane::bond::test
