#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "bowline/result.hpp"
#include "engine/observe/admin.hpp"
#include "engine/operate/reloaded.hpp"

namespace bowline::engine {

/// Passes on `ctl stop`, or says why not.
using RequestStop = std::function<Result<void>()>;

/// Returns the reply to one request; neither has a newline. Any thread.
std::string answer_call(Admin& admin, const RequestStop& request_stop, const Reload& reload, std::string_view line);

}  // namespace bowline::engine
