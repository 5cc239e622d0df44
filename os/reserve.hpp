#pragma once

#include <cstddef>
#include <span>

/// Address space that costs memory only where it is used, also in a program that has called mlockall(MCL_FUTURE). There
/// mmap() would fill all of it, and count all of it against `ulimit -l`. Any thread.
namespace bowline::os {

/// Like mmap() at any address, from the start of `fd`. If the program locks its memory without a limit, each page is
/// locked when it is first used. Under a limit the mapping is not locked, which leaves the limit to the program.
[[nodiscard]] void* reserve(std::size_t bytes, int protection, int flags, int fd);

/// The same for private memory that can be written.
[[nodiscard]] void* reserve(std::size_t bytes);

/// Locks memory that has been touched, if the program locks its own and the limit allows it.
void lock_like_the_program(std::span<const std::byte> memory);

}  // namespace bowline::os
