#pragma once

#include "input.hpp"

namespace bowline::fuzz {

/// Runs a LogWriter and a LogReader on one log, while `input` puts words into it and makes up cursors. log_checks.cpp
/// has the steps of such a script. Aborts unless:
///
/// - neither leaves the log, and the writer's books and budget stay right whatever a cursor says;
/// - without rubbish, the reader finds exactly the records that were written.
void share_log(Input& input);

}  // namespace bowline::fuzz
