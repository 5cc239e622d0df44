#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "dataplane/ingest/datagram.hpp"
#include "dataplane/ingest/format.hpp"

/// Where the messages lie in an exchange's datagram. None of them is decoded. Pure; any thread.
namespace bowline::dataplane::ingest {

/// The datagram as if it had begun with the number `first`, which is one of its later ones. It lacks the messages
/// before that, and its header agrees. Its bytes are written to `out`, which is as long as the datagram.
///
/// Nothing if the format gives its messages no lengths, or if those contradict the datagram's. Safe on any bytes.
[[nodiscard]] std::optional<Datagram> trimmed(const Format& format, const Datagram& datagram, std::uint64_t first,
                                              std::span<std::byte> out);

}  // namespace bowline::dataplane::ingest
