#pragma once

#ifdef __x86_64__

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>

#include <emmintrin.h>

#include "processor/portable.hpp"

#define BOWLINE_CALL_FRAME() __builtin_frame_address(0)

/// See portable.hpp for what each name means.
namespace bowline::processor {

inline constexpr std::size_t kLineBytesMin = 64;
inline constexpr std::size_t kLineBytesMax = 64;
inline constexpr std::size_t kPageBytesMax = 4096;
inline constexpr std::size_t kCallFrameBytes = 16;  // the frame pointer and the return address

/// R_X86_64_GLOB_DAT and R_X86_64_JUMP_SLOT.
constexpr bool is_import_relocation(std::uint64_t type) { return type == 6 || type == 7; }

/// "Invariant TSC": Intel SDM vol. 2, CPUID leaf 80000007H, EDX bit 8. Every x86-64 processor has that leaf.
inline bool has_steady_counter() {
    unsigned eax = 0x8000'0007;
    unsigned edx = 0;
    asm("cpuid" : "+a"(eax), "=d"(edx) : : "ebx", "ecx");
    return (edx & (1U << 8U)) != 0;
}
[[gnu::always_inline]] inline std::uint64_t read_counter() { return __builtin_ia32_rdtsc(); }
[[gnu::always_inline]] inline std::uint64_t read_rough_cycles() { return read_counter(); }
[[gnu::always_inline]] inline void finish_loads() { __builtin_ia32_lfence(); }

/// __builtin_prefetch() would only share the line, since x86-64-v2 does not promise this instruction. Processors
/// without it skip it.
inline void prefetch_for_writing(const void* address) { asm("prefetchw (%0)" : : "r"(address)); }
inline void prefetch_record_for_writing(const void* record) {
    asm("prefetchw (%0)\n\tprefetchw 64(%0)" : : "r"(record));
}
using portable::prefetch_record;  // NOLINT(misc-unused-using-decls): for those who include this
using portable::rewrite_byte;     // NOLINT(misc-unused-using-decls): likewise

[[gnu::always_inline]] inline void add_byte(std::uint8_t& sum, std::uintptr_t address) {
    asm volatile("addb (%1), %0" : "+q"(sum) : "r"(address) : "cc");
}

/// A fence here would delay every message. Without it, the load may pass stores that are still in this
/// core's store buffer. So a reader has to look again a while after its first request.
[[gnu::always_inline]] inline std::uint32_t load_request(const std::atomic<std::uint32_t>& word) {
    return word.load(std::memory_order_relaxed);
}
[[gnu::always_inline]] inline std::uint32_t exchange_request(std::atomic<std::uint32_t>& word, std::uint32_t request) {
    return word.exchange(request);
}

using Vector = __m128i;

[[gnu::always_inline]] inline Vector load_vector(const std::byte* from) {
    Vector vector;
    std::memcpy(&vector, from, sizeof vector);
    return vector;
}
[[gnu::always_inline]] inline Vector load_aligned_vector(const std::byte* from) {
    return _mm_load_si128(static_cast<const Vector*>(static_cast<const void*>(from)));
}
[[gnu::always_inline]] inline Vector vector_of(std::uint32_t a, std::uint32_t b, std::uint32_t c, std::uint32_t d) {
    const auto apart = [](std::uint32_t word) {
        Vector lane = _mm_cvtsi32_si128(static_cast<int>(word));
        asm("" : "+x"(lane));
        return lane;
    };
    return _mm_unpacklo_epi64(_mm_unpacklo_epi32(apart(a), apart(b)), _mm_unpacklo_epi32(apart(c), apart(d)));
}
[[gnu::always_inline]] inline Vector bit_and(Vector a, Vector b) { return _mm_and_si128(a, b); }
[[gnu::always_inline]] inline Vector equal_bytes(Vector a, Vector b) { return _mm_cmpeq_epi8(a, b); }
[[gnu::always_inline]] inline bool are_all_set(Vector bytes) { return _mm_movemask_epi8(bytes) == 0xFFFF; }

}  // namespace bowline::processor

#endif
