#pragma once

#include "input.hpp"

/// What must hold of the decoders, for any bytes: what they accept is written back the same, and the short cuts agree
/// with the general way. They get a copy of the exact size, since a packet buffer would hide a read beyond the end.
namespace bowline::fuzz {

/// A UDP payload: a Bowline packet, a key message or an envelope.
void check_payload(ByteView bytes);
/// An Ethernet frame, and the payload in it.
void check_frame(ByteView bytes);

}  // namespace bowline::fuzz
