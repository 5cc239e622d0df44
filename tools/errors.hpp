#pragma once

#include "engine/errors.hpp"

namespace bowline::tools {

using engine::system_error;
using engine::usage_error;

}  // namespace bowline::tools
