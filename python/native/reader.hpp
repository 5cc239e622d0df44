#pragma once

#include "python/native/object.hpp"

namespace bowline::python {

/// Makes the type bowline._native.Reader, which hands the items of one queue to the program.
///
/// Python runs signal handlers after a call, and one that raises would lose the call's result. It runs none after a
/// subscript, or between drawing an item from an iterator and the loop's variable. So items leave in these two ways.
Ref make_reader_type();

}  // namespace bowline::python
