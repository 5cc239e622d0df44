#pragma once

#include <string>

/// DPDK, and to a lesser degree the HTTP libraries, are written to own their process. They have no options for what a
/// guest must not do, and mending it afterwards would race with the application's threads. So their calls of the C
/// library are redirected (docs/adr/0020-the-engine-is-a-guest.md). Within an EngineScope:
///
/// - every descriptor is close-on-exec from the start;
/// - a new thread blocks signals, and is within an EngineScope itself;
/// - signal handlers, resource limits, the environment and the name in syslog stay as they are.
///
/// On other threads the calls pass unchanged, so the application may use the same libraries.
namespace bowline::os {

/// Before the libraries are first used; drivers that DPDK loads later follow by themselves. `in_dpdk`: any address
/// within DPDK, which may be linked into the program. False if the system forbids it. Any thread.
[[nodiscard]] bool redirect_library_calls(const void* in_dpdk);

/// The libraries see this as $XDG_RUNTIME_DIR; nullptr: the real one. It must live until it is replaced.
void set_libraries_runtime_folder(std::string* folder);

/// While it exists, this thread's libraries believe that they set an interface's flags and MAC address.
class InterfaceUntouched {
public:
    InterfaceUntouched();
    ~InterfaceUntouched();
    InterfaceUntouched(const InterfaceUntouched&) = delete;
    InterfaceUntouched& operator=(const InterfaceUntouched&) = delete;
};

}  // namespace bowline::os
