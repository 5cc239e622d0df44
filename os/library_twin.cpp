#include "os/library_twin.hpp"

#include <algorithm>
#include <cstring>
#include <string>

#include <elf.h>
#include <fcntl.h>
#include <link.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "os/descriptor.hpp"

namespace bowline::os {
namespace {

constexpr std::size_t kSegmentPageBytes = 4096;

struct TwinSource {
    std::uintptr_t wanted = 0;  ///< an address in it
    std::uintptr_t base = 0;
    std::string path;
    std::span<const Elf64_Phdr> segments;

    [[nodiscard]] const void* at(const Elf64_Phdr& segment) const {
        return reinterpret_cast<const void*>(base + segment.p_vaddr);
    }
};

int take_if_wanted(dl_phdr_info* info, std::size_t /*size*/, void* data) {
    TwinSource& source = *static_cast<TwinSource*>(data);
    const std::span segments(info->dlpi_phdr, info->dlpi_phnum);
    if (std::ranges::none_of(segments, [&](const Elf64_Phdr& segment) {
            return segment.p_type == PT_LOAD && source.wanted - (info->dlpi_addr + segment.p_vaddr) < segment.p_memsz;
        })) {
        return 0;
    }
    source.base = info->dlpi_addr;
    source.path = info->dlpi_name;
    source.segments = segments;
    return 1;
}

std::size_t start_of_page(std::size_t offset) { return offset & ~(kSegmentPageBytes - 1); }

/// Code and constants come from the file, so that they cost no memory. Variables are copied, since the loader has
/// relocated them.
bool place_segment(const TwinSource& source, const Elf64_Phdr& segment, int file, std::byte* twin) {
    const std::size_t begin = start_of_page(segment.p_vaddr);
    const std::size_t bytes = segment.p_vaddr + segment.p_memsz - begin;
    if ((segment.p_flags & PF_W) != 0) {
        if (mprotect(twin + begin, bytes, PROT_READ | PROT_WRITE) != 0) {
            return false;
        }
        std::memcpy(twin + segment.p_vaddr, source.at(segment), segment.p_memsz);
        return true;
    }
    struct stat status {};
    const int rights = (segment.p_flags & PF_X) != 0 ? PROT_READ | PROT_EXEC : PROT_READ;
    if (fstat(file, &status) != 0 || static_cast<std::size_t>(status.st_size) < segment.p_offset + segment.p_memsz ||
        mmap(twin + begin, bytes, rights, MAP_PRIVATE | MAP_FIXED, file,
             static_cast<off_t>(start_of_page(segment.p_offset))) == MAP_FAILED) {
        return false;
    }
    // An upgrade may have replaced the file. The first segment has its build id and the address of every function.
    return segment.p_offset != 0 || std::memcmp(twin + segment.p_vaddr, source.at(segment), segment.p_memsz) == 0;
}

bool place_segments(const TwinSource& source, int file, std::byte* twin) {
    bool is_compared = false;
    for (const Elf64_Phdr& segment : source.segments) {
        if (segment.p_type == PT_LOAD) {
            if (!place_segment(source, segment, file, twin)) {
                return false;
            }
            is_compared = is_compared || (segment.p_offset == 0 && (segment.p_flags & PF_W) == 0);
        }
    }
    return is_compared && std::ranges::all_of(source.segments, [twin](const Elf64_Phdr& segment) {
               const std::size_t begin = start_of_page(segment.p_vaddr);
               return segment.p_type != PT_GNU_RELRO ||
                      mprotect(twin + begin, start_of_page(segment.p_vaddr + segment.p_memsz) - begin, PROT_READ) == 0;
           });
}

}  // namespace

void LibraryTwin::map(std::uintptr_t address) {
    TwinSource source;
    source.wanted = address;
    if (dl_iterate_phdr(take_if_wanted, &source) == 0 || source.path.empty()) {
        return;
    }
    const Descriptor file(open(source.path.c_str(), O_RDONLY | O_CLOEXEC));
    std::size_t bytes = 0;
    for (const Elf64_Phdr& segment : source.segments) {
        bytes = segment.p_type == PT_LOAD ? std::max(bytes, segment.p_vaddr + segment.p_memsz) : bytes;
    }
    void* const twin = file ? mmap(nullptr, bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) : MAP_FAILED;
    if (twin == MAP_FAILED) {
        return;
    }
    if (!place_segments(source, file.get(), static_cast<std::byte*>(twin))) {
        munmap(twin, bytes);
        return;
    }
    mapping_ = {static_cast<std::byte*>(twin), bytes};
    original_ = source.base;
}

LibraryTwin::~LibraryTwin() {
    if (!mapping_.empty()) {
        munmap(mapping_.data(), mapping_.size());
    }
}

}  // namespace bowline::os
