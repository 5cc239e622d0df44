#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "protocol/wire/address.hpp"

namespace bowline::dataplane::udp {

/// Something that the kernel has refused to send.
struct SendFailure {
    protocol::wire::IpAddress source;  ///< unspecified if the kernel was to choose
    protocol::wire::IpAddress destination;
    std::uint16_t port = 0;
    std::uint32_t packet_bytes = 0;  ///< of the IP packet
    int error = 0;                   ///< errno
    bool only_as_train = false;      ///< it has taken the same datagrams one by one
};

/// Puts failures into words, and keeps a lasting one from filling the log.
class SendNews {
public:
    using Time = std::chrono::steady_clock::time_point;

    /// Nullopt if the same has been said within a minute, or much else has.
    [[nodiscard]] std::optional<std::string> tell(Time now, const SendFailure& failure);

private:
    std::map<std::tuple<protocol::wire::IpAddress, int, bool>, Time> told_at_;
};

}  // namespace bowline::dataplane::udp
