// MoldUDP64, which carries ITCH on Nasdaq's multicast. A datagram has a session of 10 bytes, the sequence number of its
// first message, a count, and then each message behind its length of two bytes.
#pragma once

#include <cstddef>
#include <cstdint>

#include "itch.hpp"

namespace mold {

constexpr itch::Field kNumber{10, 8};
constexpr itch::Field kCount{18, 2};  // 0 in a heartbeat
constexpr std::size_t kHeaderBytes = 20;
constexpr std::uint64_t kEndOfSession = 0xFFFF;  // as the count

}  // namespace mold
