#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "protocol/random.hpp"
#include "protocol/time.hpp"

namespace bowline::control {

/// Between half of `most` and all of it, so that nodes that start or fail together do not stay in step.
inline protocol::Duration jittered(protocol::Duration most, protocol::Random& random) {
    const std::uint64_t cut = random.below(static_cast<std::uint64_t>(most.ns() / 2 + 1));
    return most - protocol::Duration::ns(static_cast<std::int64_t>(cut));
}

/// The pause before connecting to a store after `rounds` failures of all its endpoints: up to 50 ms at first, doubling
/// to 3.2 s.
inline protocol::Duration retry_pause(std::size_t rounds, protocol::Random& random) {
    return jittered(protocol::Duration::ms(std::int64_t{50} << std::min<std::size_t>(rounds, 6)), random);
}

}  // namespace bowline::control
