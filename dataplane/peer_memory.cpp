#include "dataplane/peer_memory.hpp"

#include <sys/mman.h>

#include "os/prefault.hpp"

namespace bowline::dataplane {

namespace {

constexpr std::size_t kHugePageBytes = std::size_t{2} << 20U;

}  // namespace

PeerMemory::PeerMemory(std::size_t peers) {
    const std::size_t bytes = peers * sizeof(Peer);
    const bool is_huge = bytes >= kHugePageBytes;
    const std::size_t alignment = is_huge ? kHugePageBytes : alignof(Peer);
    // Aligned by hand: `operator new` would also round the size up to a multiple of the alignment.
    std::size_t room = bytes + alignment;
    memory_ = std::make_unique_for_overwrite<std::byte[]>(room);
    void* begin = memory_.get();
    next_ = static_cast<Peer*>(std::align(alignment, bytes, begin, room));
    if (is_huge) {
        // On failure, ordinary pages suffice. Whole huge pages only: the memory beyond may not be ours.
        static_cast<void>(madvise(begin, bytes / kHugePageBytes * kHugePageBytes, MADV_HUGEPAGE));
    }
    os::PrefaultScope::touch({static_cast<const std::byte*>(begin), bytes});
}

}  // namespace bowline::dataplane
