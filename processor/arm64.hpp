#pragma once

#ifdef __aarch64__

#include <atomic>
#include <cstddef>
#include <cstdint>

#include <arm_neon.h>

#include "processor/portable.hpp"

#ifdef __clang__
#define BOWLINE_CALL_FRAME() __builtin_sponentry()  // its __builtin_dwarf_cfa() is the frame pointer
#else
#define BOWLINE_CALL_FRAME() __builtin_dwarf_cfa()
#endif

/// See portable.hpp for what each name means.
namespace bowline::processor {

using portable::add_byte;
using portable::exchange_request;
using portable::kCallFrameBytes;
using portable::kLineBytesMax;
using portable::kLineBytesMin;
using portable::kPageBytesMax;
using portable::prefetch_for_writing;
using portable::prefetch_record;
using portable::prefetch_record_for_writing;
using portable::rewrite_byte;

/// R_AARCH64_GLOB_DAT and R_AARCH64_JUMP_SLOT.
constexpr bool is_import_relocation(std::uint64_t type) { return type == 1025 || type == 1026; }

/// The architecture requires that of its generic timer.
inline bool has_steady_counter() { return true; }
inline std::uint64_t read_counter() {
    std::uint64_t ticks = 0;
    asm volatile("mrs %0, cntvct_el0" : "=r"(ticks));
    return ticks;
}
inline std::uint64_t read_rough_cycles() {
    std::uint64_t hertz = 0;
    asm("mrs %0, cntfrq_el0" : "=r"(hertz));
    if (static_cast<std::uint32_t>(hertz) == 0) [[unlikely]] {  // firmware or an emulator has not set it
        return portable::read_rough_cycles();
    }
    return read_counter() * (3'000'000'000U / static_cast<std::uint32_t>(hertz) + 1);
}
inline void finish_loads() { asm volatile("dsb ishld\n\tisb" : : : "memory"); }

/// This is an LDAR, which does not pass an earlier release store.
inline std::uint32_t load_request(const std::atomic<std::uint32_t>& word) { return word.load(); }

using Vector = uint8x16_t;

inline Vector load_vector(const std::byte* from) { return vld1q_u8(reinterpret_cast<const std::uint8_t*>(from)); }
inline Vector load_aligned_vector(const std::byte* from) { return load_vector(from); }
inline Vector vector_of(std::uint32_t a, std::uint32_t b, std::uint32_t c, std::uint32_t d) {
    asm("" : "+r"(a), "+r"(b), "+r"(c), "+r"(d));
    return vreinterpretq_u8_u32(uint32x4_t{a, b, c, d});
}
inline Vector bit_and(Vector a, Vector b) { return vandq_u8(a, b); }
inline Vector equal_bytes(Vector a, Vector b) { return vceqq_u8(a, b); }
inline bool are_all_set(Vector bytes) { return vminvq_u32(vreinterpretq_u32_u8(bytes)) == UINT32_MAX; }

}  // namespace bowline::processor

#endif
