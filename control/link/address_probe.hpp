#pragma once

#include <cstdint>
#include <string>

#include "control/own_address.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/ethernet.hpp"

namespace bowline::control {

/// Whether the node may use its address. Small enough to be a lock-free atomic.
struct alignas(8) AddressStatus {
    enum class State : std::uint8_t { ours, probing, taken };
    State state = State::ours;
    bool is_ipv6 = false;                 ///< if taken: which of the node's addresses
    protocol::wire::MacAddress holder{};  ///< if taken

    [[nodiscard]] protocol::wire::IpAddress taken_of(const OwnAddress& own) const {
        return (is_ipv6 ? own.subnets.back() : own.subnets.front()).ip;
    }
};

/// Finds out whether another host has an address before it is used (RFC 5227 §2.1.1, RFC 4862 §5.4), on a shorter time
/// scale than the RFCs' seconds. After a conflict it starts over, until the address is free. Sans-IO; one thread.
class AddressProbe {
public:
    static constexpr protocol::Duration kRetryAfter = protocol::Duration::s(2);

    /// Probes leave at 0, 1/5 and 2/5 of `duration`; the rest is for late answers.
    explicit AddressProbe(protocol::Duration duration) : spacing_(duration / 5) {}

    void start(protocol::Time at);
    /// True when the packet shows that another host has the address, or is probing for it too.
    [[nodiscard]] static bool conflicts(const protocol::wire::Arp& arp, const OwnAddress& own);

    enum class Step : std::uint8_t { wait, send_probe, address_is_free };
    [[nodiscard]] Step poll(protocol::Time now);
    [[nodiscard]] protocol::Time next_deadline() const { return deadline_; }

private:
    protocol::Duration spacing_;
    protocol::Time deadline_ = protocol::Time::never();
    std::uint32_t sent_ = 0;
};

/// What to tell the user of an address that another host has.
[[nodiscard]] std::string address_taken_text(protocol::wire::IpAddress ip, protocol::wire::MacAddress holder);

}  // namespace bowline::control
