#pragma once

#include <memory>

#include "bowline/result.hpp"
#include "engine/api/peer_group.hpp"
#include "engine/threads/alarm.hpp"

namespace bowline::detail {

/// Has the peer group's waits sleep on `alarm`, which the caller can then ring. Call this before each wait: only the
/// first call has an effect. Thread: the peer group's.
Result<void> wait_on(Group& group, const std::shared_ptr<engine::Alarm>& alarm);

}  // namespace bowline::detail
