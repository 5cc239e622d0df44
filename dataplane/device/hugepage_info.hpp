#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "os/descriptor.hpp"

namespace bowline::dataplane {

/// The kernel's counts for one hugepage size.
struct HugepageSize {
    std::uint64_t page_bytes = 0;
    std::uint64_t total = 0;     ///< pages reserved
    std::uint64_t free = 0;      ///< unused pages
    std::uint64_t promised = 0;  ///< free pages already claimed by mappings

    /// Pages that a new mapping can get.
    [[nodiscard]] std::uint64_t available() const { return free > promised ? free - promised : 0; }
};

/// All sizes that the kernel knows, smallest first. `root` is where /sys is mounted.
std::vector<HugepageSize> hugepage_sizes(const std::string& root = "/sys");

/// Bytes of hugepages available to a new process, over all sizes.
std::uint64_t hugepage_bytes_available(const std::string& root = "/sys");

/// What processes hold of the 2 MiB pages. hugepage-setup is told the size of the whole pool, which includes them.
std::uint64_t hugepage_bytes_taken(const std::string& root = "/sys");

/// True when this process can have `bytes` of hugepages: it takes them and gives them back, since a cgroup's limit
/// applies only when a page is allocated, not when it is mapped. `why_not` says what stood in the way.
bool can_get_hugepages(std::uint64_t bytes, std::string& why_not);

/// A machine-wide lock, so that pages found free are still free when taken. The wait is tens of milliseconds per
/// process ahead. If the holder stalls, the caller proceeds without the lock after ten seconds.
class HugepageTurn {
public:
    HugepageTurn();

private:
    os::Descriptor locked_;
};

}  // namespace bowline::dataplane
