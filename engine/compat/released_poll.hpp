#pragma once

#include <cstdint>
#include <vector>

#include "bowline/engine.hpp"

namespace bowline::detail {

/// What the library knows of a poll by a program that was compiled against version 0.2.0 or older. Its loop over the
/// items is in the program, and tells the library neither how far it has got nor that the handler has thrown.
struct ReleasedPoll {
    /// Whether a call with this stack frame, during such a poll, seems to come after a throw and not from the handler.
    /// If the poll was inlined, its own function may make either kind of call: `if_level` decides on those.
    [[nodiscard]] bool has_left(const void* call_frame, bool if_level) const;

    const void* frame = nullptr;        ///< of the call that began the open poll; nullptr if there is no such poll
    const void* handle = nullptr;       ///< a peer group's, on which it was called
    void* caller = nullptr;             ///< where that call returned to
    int exceptions = 0;                 ///< in flight at that time
    std::int64_t refused_since_ns = 0;  ///< 0: no poll has been refused during this one
    bool is_refused = false;            ///< the next end of a poll belongs to one that was refused
    bool has_thrown = false;            ///< ever
    std::vector<Event> owed;            ///< what the next polls hand out, after a throw
};

/// Ends a poll of that kind whose handler has thrown, and notes what it may have lost.
void recover_from_throw(EngineState& engine);
void recover_from_throw(Group& group);
/// The handler of such a poll has destroyed the handle.
void note_orphan(Group& group);

}  // namespace bowline::detail
