#pragma once

#include <cerrno>

#include "bowline/result.hpp"
#include "tools/cli/errors.hpp"
#include "tools/support/system.hpp"

namespace bowline::tools {

/// For a write to standard output that has failed with `error`. It has no message if the reader has left, as `head`
/// does when it has had enough.
inline Error output_error(int error) {
    return system_error(error == EPIPE ? "" : "cannot write standard output: " + explain_file_errno(error));
}

}  // namespace bowline::tools
