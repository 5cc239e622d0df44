#include "os/prefault.hpp"

#include <algorithm>
#include <bit>
#include <cerrno>
#include <string>
#include <utility>

#include <link.h>
#include <sys/mman.h>
#include <unistd.h>

#include "os/cgroup.hpp"
#include "os/reserve.hpp"
#include "processor/processor.hpp"

namespace bowline::os {
namespace {

thread_local PrefaultScope* innermost_scope = nullptr;

/// A tenth is left to others.
std::uint64_t available_bytes() {
    const std::uint64_t bytes = memory_left();
    return bytes - bytes / 10;
}

/// For kernels before 5.14. An atomic operation that changes nothing is safe beside other writers.
__attribute__((no_sanitize("address", "thread"))) void touch_byte(std::uintptr_t address, PageAccess access) {
    auto* const byte = std::bit_cast<volatile unsigned char*>(address);
    if (access == PageAccess::write) {
        processor::rewrite_byte(*byte);
    } else {
        [[maybe_unused]] const unsigned char value = *byte;
    }
}

/// Returns false if the kernel does not know the call.
bool populate(std::uintptr_t begin, std::uintptr_t end, PageAccess access) {
    constexpr int kPopulateRead = 22;  // MADV_POPULATE_READ, which older headers lack
    constexpr int kPopulateWrite = 23;
    // The call holds the lock of the address space, for which another thread's mmap() would wait.
    constexpr std::uintptr_t kStepBytes = 256U << 10U;
    for (begin &= ~(static_cast<std::uintptr_t>(getpagesize()) - 1); begin < end; begin += kStepBytes) {
        if (madvise(std::bit_cast<void*>(begin), std::min(kStepBytes, end - begin),
                    access == PageAccess::write ? kPopulateWrite : kPopulateRead) != 0 &&
            errno == EINVAL) {
            return false;
        }
    }
    return true;
}

int touch_object(dl_phdr_info* object, std::size_t /*size*/, void* /*unused*/) {
    constexpr std::uintptr_t kSegmentBytesMax = 64U << 20U;  // more is the program's data, which is its own matter
    const std::span headers(object->dlpi_phdr, object->dlpi_phnum);
    const auto begin_of = [&](const ElfW(Phdr) & header) { return object->dlpi_addr + header.p_vaddr; };
    const bool is_bowline = std::ranges::any_of(headers, [&](const ElfW(Phdr) & header) {
        return header.p_type == PT_LOAD &&
               std::bit_cast<std::uintptr_t>(&touch_code) - begin_of(header) < header.p_memsz;
    });
    const auto constants = std::ranges::find(headers, ElfW(Word){PT_GNU_RELRO}, &ElfW(Phdr)::p_type);
    for (const ElfW(Phdr) & header : headers) {
        if (header.p_type != PT_LOAD || header.p_memsz > kSegmentBytesMax) {
            continue;
        }
        const std::uintptr_t end = begin_of(header) + header.p_memsz;
        populate(begin_of(header), end, PageAccess::read);
        if (is_bowline && (header.p_flags & PF_W) != 0) {
            const std::uintptr_t writable = constants != headers.end() ? begin_of(*constants) + constants->p_memsz : 0;
            populate(std::max<std::uintptr_t>(begin_of(header), writable), end, PageAccess::write);
        }
    }
    return 0;
}

}  // namespace

void touch_pages(std::span<const std::byte> memory, PageAccess access) {
    const auto begin = std::bit_cast<std::uintptr_t>(memory.data());
    const std::uintptr_t end = begin + memory.size();
    if (memory.empty() || populate(begin, end, access)) {
        return;
    }
    const auto page = static_cast<std::uintptr_t>(getpagesize());
    for (std::uintptr_t at = begin; at < end; at = (at & ~(page - 1)) + page) {
        touch_byte(at, access);
    }
}

void touch_code() { dl_iterate_phdr(touch_object, nullptr); }

PrefaultScope::PrefaultScope(bool is_on) : is_on_(is_on), outer_(std::exchange(innermost_scope, this)) {}

PrefaultScope::~PrefaultScope() { innermost_scope = outer_; }

bool PrefaultScope::is_on() { return innermost_scope != nullptr && innermost_scope->is_on_; }

void PrefaultScope::touch(std::span<const std::byte> memory, PageAccess access) {
    if (is_on() && innermost_scope->has_room_for(memory.size())) {
        innermost_scope->touched_ += memory.size();
        touch_pages(memory, access);
        lock_like_the_program(memory);
    }
}

bool PrefaultScope::has_room_for(std::uint64_t bytes) {
    if (!available_) {
        available_ = available_bytes();
    }
    if (refused_ != 0 || touched_ + bytes > *available_) {
        refused_ += bytes;
    }
    return refused_ == 0;
}

Result<void> PrefaultScope::result(const char* advice) const {
    if (refused_ == 0) {
        return {};
    }
    return Error{Error::Kind::system, "'prefault' needs at least " + std::to_string((touched_ + refused_) >> 20U) +
                                          " MiB of memory, but only " + std::to_string(available_.value_or(0) >> 20U) +
                                          " MiB are available: " + advice + ", or set 'prefault' to 'off'"};
}

}  // namespace bowline::os
