#include "control/link/address_probe.hpp"

#include <fmt/format.h>

namespace bowline::control {

namespace wire = protocol::wire;
using protocol::Time;

void AddressProbe::start(Time at) {
    sent_ = 0;
    deadline_ = at;
}

bool AddressProbe::conflicts(const wire::Arp& arp, const OwnAddress& own) {
    // Our own MAC is an echo of our probe, or a proxy that remembers this node's previous run.
    if (arp.sender_mac == own.mac || arp.sender_mac.is_zero() || arp.sender_mac.is_multicast()) return false;
    return own.has(arp.is_probe() ? arp.target_ip : arp.sender_ip);
}

AddressProbe::Step AddressProbe::poll(Time now) {
    constexpr std::uint32_t probes = 3;  // PROBE_NUM
    if (now < deadline_) return Step::wait;
    if (sent_ == probes) return Step::address_is_free;
    ++sent_;
    deadline_ = now + spacing_ * (sent_ == probes ? 3 : 1);
    return Step::send_probe;
}

std::string address_taken_text(wire::IpAddress ip, wire::MacAddress holder) {
    return fmt::format("address {} is already in use by {}: stop that host, or give this node another `address`",
                       ip.to_string(), holder.to_string());
}

}  // namespace bowline::control
