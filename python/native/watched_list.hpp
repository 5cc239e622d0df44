#pragma once

// Python 3.10 runs signal handlers after a function has returned and before its caller has stored the result. If one
// raises, the result is freed while the caller is still at the call. A watched list notices that it is freed in this
// way, and makes its items unread again.

#include <memory>

#include "python/native/inbox.hpp"
#include "python/native/object.hpp"

namespace bowline::python {

/// The running frame is about to return `items`, which are the first of the main queue. Takes them from the inbox, and
/// returns a watched copy of the list.
Ref take_watched(const std::shared_ptr<Inbox>& inbox, const Ref& items);

}  // namespace bowline::python
