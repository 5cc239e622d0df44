#pragma once

#include <vector>

#include "python/native/object.hpp"

namespace bowline::python {

/// The methods of bowline._native.Lane that send.
std::vector<PyMethodDef> sending_methods();

}  // namespace bowline::python
