#pragma once

#include <cstddef>
#include <span>

#include "bowline/topic.hpp"
#include "protocol/topics/notices.hpp"

namespace bowline::engine {

/// Publisher::send() for a datagram that is replayed from an ingest's journal. The topic has timestamps, and is not
/// replicated.
SendResult send_with_notices(const Publisher& publisher, std::span<const std::byte> bytes,
                             const protocol::topics::Notices& notices);

}  // namespace bowline::engine
