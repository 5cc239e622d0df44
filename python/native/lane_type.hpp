#pragma once

#include "python/native/object.hpp"

namespace bowline::python {

/// Makes the type bowline._native.Lane.
Ref make_lane_type();

}  // namespace bowline::python
