#pragma once

#include <utility>

#include "topics/subscribe/feed.hpp"
#include "topics/subscribe/selection.hpp"

namespace bowline::topics {

/// Call before a feed passes over numbers that the publisher has left out as superseded. Behind the first snapshot, an
/// initial value that is still due may be among them, and its successor may come much later (R30).
inline void doubt_values(Feed& feed) {
    if (!feed.wants_latest || feed.next < feed.snapshot_end) {
        return;
    }
    for (ValuesDue& due : feed.values_due) {
        due.is_uncertain = due.is_uncertain || feed.next < due.end;
    }
    if (std::exchange(feed.values_token, 0) != 0 && std::exchange(feed.lacks_values_end, false)) {
        feed.values_due.push_back({.is_uncertain = true});
    }
    if (feed.selection != nullptr) {
        for (FeedSelection::ValueJob& job : feed.selection->jobs) {
            job.due.is_uncertain = true;
        }
    }
}

}  // namespace bowline::topics
