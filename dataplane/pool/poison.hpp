#pragma once

#include <cstddef>

#ifdef BOWLINE_ASAN
#include <sanitizer/asan_interface.h>
#endif

/// Tells AddressSanitizer which packets are free, so that it reports their use. Nothing in other builds.
namespace bowline::dataplane {

#ifdef BOWLINE_ASAN
inline void poison(const void* bytes, std::size_t size) { __asan_poison_memory_region(bytes, size); }
inline void unpoison(const void* bytes, std::size_t size) { __asan_unpoison_memory_region(bytes, size); }
#else
inline void poison(const void* /*bytes*/, std::size_t /*size*/) {}
inline void unpoison(const void* /*bytes*/, std::size_t /*size*/) {}
#endif

}  // namespace bowline::dataplane
