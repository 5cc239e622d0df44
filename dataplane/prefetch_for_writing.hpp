#pragma once

namespace bowline::dataplane {

/// Takes a cache line from another core ahead of a store. Stores leave a core in order, so one that misses holds up the
/// one that publishes a message. __builtin_prefetch() would only share the line, since x86-64-v2 does not promise this
/// instruction; processors without it skip it. Any address will do.
inline void prefetch_for_writing(const void* address) { asm("prefetchw (%0)" : : "r"(address)); }

}  // namespace bowline::dataplane
