#pragma once

#include "protocol/shell_word.hpp"

namespace bowline::tools {

using protocol::shell_quoted;
using protocol::shell_word;

}  // namespace bowline::tools
