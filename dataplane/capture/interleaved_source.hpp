#pragma once

#include <memory>

#include "dataplane/capture/packet_source.hpp"

namespace bowline::dataplane {

/// The packets of `source`, with those of its interfaces merged by time. A program that captures on several writes each
/// one's packets in blocks. Each interface keeps its own order, and a file with only one passes through unchanged.
///
/// It reads ahead until every interface has a packet. An idle one makes it read 5 seconds ahead, and in a file at least
/// 16 MiB, but never more than 256 MiB. An error comes after all packets that were read before it.
[[nodiscard]] std::unique_ptr<PacketSource> interleave(std::unique_ptr<PacketSource> source, bool is_pipe);

}  // namespace bowline::dataplane
