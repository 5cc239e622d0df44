#pragma once

#include <string>

/// DPDK is written to own its process. It has no options to prevent that, and undoing its changes afterwards races with
/// the application's threads. So the calls that DPDK's shared libraries make to the C library are redirected
/// (docs/adr/0020-the-engine-is-a-guest.md). Within an EngineScope:
///
/// - every descriptor is close-on-exec from the start;
/// - a new thread blocks signals, and is within an EngineScope itself;
/// - signal handlers, resource limits and the name in syslog stay as they are;
/// - memory on ordinary pages is only reserved, also after mlockall().
///
/// On other threads the calls pass unchanged. No other library is changed, and neither is the program.
namespace bowline::dataplane::dpdk {

/// Call it before DPDK starts. It also covers the drivers that DPDK loads later. False if the system forbids it.
/// Any thread.
[[nodiscard]] bool redirect_dpdk_calls();

/// A redirected DPDK sees this as $XDG_RUNTIME_DIR; nullptr: the real one. It must live until it is replaced.
void set_libraries_runtime_folder(std::string* folder);

/// While it exists, a redirected DPDK cannot set an interface's flags and MAC address from this thread.
class InterfaceUntouched {
public:
    InterfaceUntouched();
    ~InterfaceUntouched();
    InterfaceUntouched(const InterfaceUntouched&) = delete;
    InterfaceUntouched& operator=(const InterfaceUntouched&) = delete;
};

}  // namespace bowline::dataplane::dpdk
