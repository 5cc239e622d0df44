#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "protocol/security/primitives.hpp"
#include "protocol/security/session.hpp"

namespace bowline::protocol {

/// A copy of the packet in `envelope`, or nullopt unless it was protected with this key at this level. Safe on any
/// input. It allocates and knows nothing of replays, so workers use their KeyTable instead.
[[nodiscard]] std::optional<std::vector<std::byte>> open_envelope(const KeyBytes& secret, Security level,
                                                                  ByteView envelope);

}  // namespace bowline::protocol
