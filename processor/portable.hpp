#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <ctime>

/// What each name means, for any little-endian processor. The tests compare the other versions with this one.
namespace bowline::processor::portable {

// — sizes —

/// A loop that must reach every cache line takes steps of this size.
inline constexpr std::size_t kLineBytesMin = 64;
/// What two threads write is kept this far apart.
inline constexpr std::size_t kLineBytesMax = 128;
/// The largest ordinary page that a kernel may have.
inline constexpr std::size_t kPageBytesMax = 65'536;
/// See BOWLINE_CALL_FRAME().
inline constexpr std::size_t kCallFrameBytes = 0;

/// Whether an ELF relocation of this type holds the address of an imported function. False if that is not known.
constexpr bool is_import_relocation(std::uint64_t /*type*/) { return false; }

// — the counter —

/// Whether read_counter() is a register that neither stops nor changes its rate.
inline bool has_steady_counter() { return false; }
/// Its rate may be anything from 24 MHz to several GHz.
inline std::uint64_t read_counter() {
    timespec now{};
    clock_gettime(CLOCK_MONOTONIC, &now);
    return static_cast<std::uint64_t>(now.tv_sec) * 1'000'000'000U + static_cast<std::uint64_t>(now.tv_nsec);
}
/// The counter at about three to a nanosecond, for limits that need no calibration.
inline std::uint64_t read_rough_cycles() { return 3 * read_counter(); }
/// A later read_counter() comes after all earlier loads.
inline void finish_loads() { std::atomic_thread_fence(std::memory_order_acquire); }

// — memory —

/// Takes a cache line from another core ahead of a store, which would otherwise hold up the one that publishes a
/// message. Any address will do.
inline void prefetch_for_writing(const void* address) { __builtin_prefetch(address, 1); }
/// The same for the 128 bytes of a short record, while a reader polls them. Taking them needs about 100 ns, and they
/// stay only until the reader's next look. So this pays if the record is stored within about as long.
inline void prefetch_record_for_writing(const void* record) {
    prefetch_for_writing(record);
    prefetch_for_writing(static_cast<const char*>(record) + kLineBytesMin);
}
/// Starts to fetch them for reading.
inline void prefetch_record(const void* record) {
    __builtin_prefetch(record);
    __builtin_prefetch(static_cast<const char*>(record) + kLineBytesMin);
}

/// Adds the byte at `address` to `sum`. No compiler drops the load, and no sanitizer sees it.
__attribute__((no_sanitize("address", "thread"))) inline void add_byte(std::uint8_t& sum, std::uintptr_t address) {
    sum = static_cast<std::uint8_t>(sum + *std::bit_cast<const volatile std::uint8_t*>(address));
}
/// Stores the value that a byte has, atomically. A compiler may turn an atomic `or` with 0 into a load.
__attribute__((no_sanitize("address", "thread"))) inline void rewrite_byte(volatile unsigned char& byte) {
    unsigned char seen = byte;
    while (!__atomic_compare_exchange_n(&byte, &seen, seen, true, __ATOMIC_RELAXED, __ATOMIC_RELAXED)) {
    }
}

/// For a writer that has published with a release store, and now looks whether the reader wants to be told. The reader
/// makes its request with exchange_request(), and then looks for what is published. One of the two sees the other's
/// store, except on x86: see there.
inline std::uint32_t load_request(const std::atomic<std::uint32_t>& word) {
    std::atomic_thread_fence(std::memory_order_seq_cst);
    return word.load(std::memory_order_relaxed);
}
inline std::uint32_t exchange_request(std::atomic<std::uint32_t>& word, std::uint32_t request) {
    const std::uint32_t before = word.exchange(request);
    std::atomic_thread_fence(std::memory_order_seq_cst);
    return before;
}

// — vectors of 16 bytes —

using Vector = std::array<std::uint8_t, 16>;

inline Vector load_vector(const std::byte* from) {
    Vector vector{};
    std::memcpy(vector.data(), from, vector.size());
    return vector;
}
inline Vector load_aligned_vector(const std::byte* from) { return load_vector(from); }
/// The loads that the words come from are not joined into a wider one.
inline Vector vector_of(std::uint32_t a, std::uint32_t b, std::uint32_t c, std::uint32_t d) {
    return std::bit_cast<Vector>(std::array{a, b, c, d});
}
inline Vector bit_and(Vector a, Vector b) {
    for (std::size_t i = 0; i < a.size(); ++i) {
        a[i] &= b[i];
    }
    return a;
}
/// 0xFF in each byte that is equal, and 0 in the others.
inline Vector equal_bytes(Vector a, Vector b) {
    for (std::size_t i = 0; i < a.size(); ++i) {
        a[i] = a[i] == b[i] ? 0xFF : 0;
    }
    return a;
}
/// Each byte must be 0 or 0xFF.
inline bool are_all_set(Vector bytes) { return bytes == vector_of(~0U, ~0U, ~0U, ~0U); }

}  // namespace bowline::processor::portable
