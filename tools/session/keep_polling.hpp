#pragma once

#include "bowline/engine.hpp"
#include "tools/session/disk_thread.hpp"
#include "tools/session/session.hpp"

namespace bowline::tools {

/// Lets the engine answer its peers. Messages and events stay queued for a later poll.
inline void answer_peers(Engine& engine) { engine.poll(IgnoringHandler(), 0); }

/// As long as the result exists, wait_for_disk() calls answer_peers().
[[nodiscard]] inline DiskThread keep_polling(Engine& engine) {
    return DiskThread([&engine] { answer_peers(engine); });
}

}  // namespace bowline::tools
