#pragma once

#include <cstddef>
#include <cstdint>

#include "python/native/inbox.hpp"
#include "python/native/library.hpp"

namespace bowline::python {

/// Conflation by lag, for messages that were read ahead for another loop, and that the library therefore cannot
/// conflate.
///
/// If the queue has a message of the pattern whose serial is below `overdue`, this drops each such message for which it
/// has a newer one with the same key. Returns their number.
std::size_t conflate(const Library& library, Inbox& inbox, Inbox::QueueId queue, const char* pattern,
                     std::uint64_t overdue);

}  // namespace bowline::python
