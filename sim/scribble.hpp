#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "dataplane/host/link.hpp"
#include "protocol/random.hpp"

/// Stray writes into shared memory. They spare the content of messages, which has no checksum, and avoid the values
/// that an honest process could have written: the oracle would rightly object to both.
namespace bowline::sim {

enum class Scribble : std::uint8_t {
    rings,    ///< the bells, and the control words of both packet rings
    records,  ///< the word of one unread record in the scribbler's log
    cursors,  ///< both cursors
    wishes,   ///< both wishes for room, and both marks of presence
    decoys,   ///< the unused rest of the scribbler's segment: old messages that look like the records to come
};
inline constexpr std::array kScribbleWords = {"rings", "records", "cursors", "wishes", "decoys"};

void scribble_rings(dataplane::host::Link& link, protocol::Random& random);
/// `unread`: where the reader is in `log`.
void scribble_record(std::byte* log, dataplane::LogPlace unread, protocol::Random& random);
void scribble_cursors(dataplane::host::Link& link, protocol::Random& random);
void scribble_wishes(dataplane::host::Link& link, protocol::Random& random);
/// `head`: where the writer is in `log`, with no record open.
void plant_decoys(std::byte* log, dataplane::LogPlace head);

}  // namespace bowline::sim
