#include "dataplane/device/hugepage_info.hpp"

#include <algorithm>
#include <bit>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <thread>

#include <dlfcn.h>
#include <fcntl.h>
#include <linux/memfd.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "dataplane/device/sysfs.hpp"

namespace bowline::dataplane {

namespace {

/// DPDK asks for the NUMA node of each hugepage, unless libnuma says that there are no nodes, and fails without an
/// answer. Containers often refuse that call, and only newer versions of libnuma take a refusal to mean "no nodes".
bool is_numa_query_refused() {
    if (syscall(SYS_get_mempolicy, nullptr, nullptr, 0UL, nullptr, 0UL) == 0) {
        return false;
    }
    void* const library = dlopen("libnuma.so.1", RTLD_LAZY | RTLD_NOLOAD);
    if (library == nullptr) {
        return false;
    }
    const auto numa_available = std::bit_cast<int (*)()>(dlsym(library, "numa_available"));
    const bool is_asked = numa_available != nullptr && numa_available() >= 0;
    dlclose(library);
    return is_asked;
}

}  // namespace

std::vector<HugepageSize> hugepage_sizes(const std::string& root) {
    namespace fs = std::filesystem;
    constexpr std::string_view kPrefix = "hugepages-";
    std::vector<HugepageSize> sizes;
    for (const fs::path& folder : sysfs::paths_in(fs::path(root) / "kernel/mm/hugepages")) {
        const std::string name = folder.filename().string();
        if (!name.starts_with(kPrefix)) {
            continue;
        }
        HugepageSize size;
        std::from_chars(name.data() + kPrefix.size(), name.data() + name.size(), size.page_bytes);
        size.page_bytes <<= 10U;  // the directory is named in kB
        size.total = sysfs::read<std::uint64_t>(folder / "nr_hugepages");
        size.free = sysfs::read<std::uint64_t>(folder / "free_hugepages");
        size.promised = sysfs::read<std::uint64_t>(folder / "resv_hugepages");
        sizes.push_back(size);
    }
    std::ranges::sort(sizes, {}, &HugepageSize::page_bytes);
    return sizes;
}

std::uint64_t hugepage_bytes_taken(const std::string& root) {
    for (const auto& size : hugepage_sizes(root)) {
        if (size.page_bytes == 2U << 20U && size.total > size.available()) {
            return (size.total - size.available()) * size.page_bytes;
        }
    }
    return 0;
}

std::uint64_t hugepage_bytes_available(const std::string& root) {
    std::uint64_t bytes = 0;
    for (const HugepageSize& size : hugepage_sizes(root)) {
        bytes += size.available() * size.page_bytes;
    }
    return bytes;
}

bool can_get_hugepages(std::uint64_t bytes, std::string& why_not) {
    if (is_numa_query_refused()) {
        why_not = "its container or sandbox refuses the system call get_mempolicy";
        return false;
    }
    for (const HugepageSize& size : hugepage_sizes()) {
        if (size.available() == 0) {
            continue;
        }
        // Make the same request as EAL will: an in-memory file on pages of this size.
        const auto log2 = static_cast<unsigned>(std::countr_zero(size.page_bytes));
        const os::Descriptor probe(memfd_create("bowline-probe", MFD_CLOEXEC | MFD_HUGETLB | (log2 << MFD_HUGE_SHIFT)));
        if (!probe) {
            why_not = std::string("memfd_create: ") + std::strerror(errno);
            continue;
        }
        const std::uint64_t pages = std::min(size.available(), (bytes + size.page_bytes - 1) / size.page_bytes);
        if (TEMP_FAILURE_RETRY(fallocate(probe.get(), 0, 0, static_cast<off_t>(pages * size.page_bytes))) == 0) {
            bytes -= std::min(bytes, pages * size.page_bytes);
        } else {
            why_not = std::string(std::strerror(errno)) + "; see the hugetlb limit of its cgroup or container";
        }
        if (bytes == 0) {
            return true;
        }
    }
    if (why_not.empty()) {
        why_not = "another process has taken them";
    }
    return false;
}

// Locks a world-readable file that is the same in every network namespace.
HugepageTurn::HugepageTurn() : locked_(open("/proc/meminfo", O_RDONLY | O_CLOEXEC)) {
    using std::chrono::steady_clock;
    const steady_clock::time_point end = steady_clock::now() + std::chrono::seconds(10);
    while (locked_ && flock(locked_.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK &&
           steady_clock::now() < end) {
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
}

}  // namespace bowline::dataplane
