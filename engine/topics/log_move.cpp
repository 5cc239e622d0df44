#include "engine/topics/log_move.hpp"

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <memory>
#include <utility>

#include <sys/mman.h>
#include <unistd.h>

#include "dataplane/host/shared_memory.hpp"
#include "dataplane/topics/moved_log.hpp"
#include "os/reserve.hpp"

namespace bowline::engine {

namespace {

struct UnmapLog {
    std::size_t bytes;
    void operator()(void* start) const { ::munmap(start, bytes); }
};
using MappedLog = std::unique_ptr<void, UnmapLog>;

MappedLog mapped_log(void* start, std::size_t bytes) { return {start != MAP_FAILED ? start : nullptr, {bytes}}; }

/// Pages that were never written are left out, since reading them would allocate them.
void copy_written_pages(const os::Descriptor& file, const std::byte* from, std::byte* to, std::size_t bytes) {
    for (std::size_t at = 0; at < bytes;) {
        const off_t data = ::lseek(file.get(), static_cast<off_t>(at), SEEK_DATA);
        if (data < 0 && errno == ENXIO) {
            return;
        }
        const off_t hole = data < 0 ? -1 : ::lseek(file.get(), data, SEEK_HOLE);
        const std::size_t begin = hole > data ? static_cast<std::size_t>(data) : at;
        at = hole > data ? std::min(static_cast<std::size_t>(hole), bytes) : bytes;
        std::memcpy(to + begin, from + begin, at - begin);
    }
}

}  // namespace

Result<os::Descriptor> move_log(const dataplane::topics::TopicWriter& writer, const os::Descriptor& exported) {
    const auto no_memory = [] {
        return Error{Error::Kind::system, "no memory for a copy: " + os::explain_errno(errno)};
    };
    const std::size_t bytes = writer.view().shape().bytes();
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): the view is of the writer's own memory
    std::byte* const place = const_cast<std::byte*>(writer.view().ring(0)) - dataplane::topics::LogShape::kHeaderBytes;
    // With an old size of 0, mremap() makes a second mapping of the same pages, and needs no descriptor.
    const MappedLog original = mapped_log(::mremap(place, 0, bytes, MREMAP_MAYMOVE), bytes);
    if (original == nullptr) {
        return no_memory();
    }
    const Result<os::Descriptor> memory = dataplane::host::make_shared_memory(bytes);
    Result<os::Descriptor> reading = memory ? dataplane::host::read_only(*memory) : memory.error();
    MappedLog copy = mapped_log(
        reading ? os::reserve(bytes, PROT_READ | PROT_WRITE, MAP_SHARED, memory->get()) : os::reserve(bytes), bytes);
    if (copy == nullptr) {
        return no_memory();
    }
    ::madvise(copy.get(), bytes, MADV_DONTFORK);  // as Mapping::map() does
    copy_written_pages(exported, place, static_cast<std::byte*>(copy.get()), bytes);
    if (::mremap(copy.get(), bytes, bytes, MREMAP_MAYMOVE | MREMAP_FIXED, place) == MAP_FAILED) {
        return no_memory();
    }
    static_cast<void>(copy.release());  // NOLINT(bugprone-unused-return-value): the owner of `place` now unmaps it
    dataplane::topics::mark_as_moved(static_cast<std::byte*>(original.get()), writer);
    return reading ? *std::move(reading) : os::Descriptor();
}

}  // namespace bowline::engine
