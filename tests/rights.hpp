#pragma once

// Probes of what this process may do. Root in a container lacks most rights. rights.py has the probes for scripts.

#include <cstdlib>

#include <sched.h>

namespace bowline::tests {

inline constexpr const char* kNeedsOtherUsers = "needs the right to act as other users";
inline constexpr const char* kNeedsOwnNetwork = "needs the right to make and configure network namespaces";

inline bool may_be_another_user() { return std::system("setpriv --reuid=65533 true 2>/dev/null") == 0; }

/// Moves this thread into a new network, whose loopback interface is up. The caller moves it back, also on failure.
inline bool enter_own_network() { return unshare(CLONE_NEWNET) == 0 && std::system("ip link set lo up") == 0; }

}  // namespace bowline::tests
