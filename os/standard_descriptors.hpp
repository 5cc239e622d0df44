#pragma once

#include "bowline/result.hpp"

namespace bowline::os {

/// Opens /dev/null on those of the descriptors 0 to 2 that are closed. Otherwise the next file or socket would get that
/// number, and the program would print into it or read it as its input. To be called before anything is opened.
Result<void> open_standard_descriptors();

/// Whether open_standard_descriptors() has found `descriptor` (0 to 2) closed.
[[nodiscard]] bool was_closed(int descriptor);

}  // namespace bowline::os
