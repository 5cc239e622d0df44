#pragma once

namespace bowline::tools {

/// Makes SIGINT, SIGTERM and SIGHUP (unless it is ignored) set the stop flag instead of ending the process, and SIGPIPE
/// do nothing (a write then fails with EPIPE). The third SIGINT or SIGTERM ends the process at once. Call once, before
/// threads start.
void catch_stop_signals();

/// Lets these signals end the process again, where there is nothing to be put in order.
void release_stop_signals();

/// Sets the stop flag, as a signal would. Any thread.
void request_stop();

/// True once one of them has come, or request_stop() was called. Any thread; one load.
bool stop_requested();

/// Records that the engine asked for the stop because memory ran out. The command then exits with an error.
void note_engine_failure();
bool has_engine_failed();

}  // namespace bowline::tools
