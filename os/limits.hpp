#pragma once

#include <cstdint>
#include <string>

namespace bowline::os {

/// Empty if this process can open `count` more file descriptors; otherwise names the limit and how to raise it.
std::string descriptor_shortage(unsigned count);

/// Empty if this process may have a file of `bytes`, which shared memory counts as; otherwise names the limit.
std::string file_size_shortage(std::uint64_t bytes);

/// Whether this thread has the capability, such as CAP_NET_RAW.
bool has_capability(unsigned capability);

/// How much memory this process may lock; the type's maximum with CAP_IPC_LOCK or without a limit.
std::uint64_t lockable_bytes();

/// Empty if this process may lock `bytes`; otherwise names the limit and how to raise it.
std::string locked_memory_shortage(std::uint64_t bytes);

}  // namespace bowline::os
