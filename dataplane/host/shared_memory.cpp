#include "dataplane/host/shared_memory.hpp"

#include <cerrno>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include <fcntl.h>
#include <linux/magic.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "os/pages.hpp"
#include "os/prefault.hpp"
#include "os/reserve.hpp"

namespace bowline::dataplane::host {
namespace {

constexpr int kSeals = F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL;

Error no_shared_memory(int error) { return {Error::Kind::system, "no shared memory: " + os::explain_errno(error)}; }

/// The mappings that a forked child must not share. It may hold a claim in one, so it gets private memory there.
struct WritableMappings {
    std::mutex mutex;  // held across fork()
    std::map<void*, std::size_t> bytes_at;
};

WritableMappings& writable_mappings();

void replace_in_child() {
    for (const auto& [start, bytes] : std::exchange(writable_mappings().bytes_at, {})) {
        constexpr int kFlags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED_NOREPLACE;
        static_cast<void>(::mmap(start, bytes, PROT_READ | PROT_WRITE, kFlags, -1, 0));
    }
    writable_mappings().mutex.unlock();
}

WritableMappings& writable_mappings() {
    static auto* const mappings = [] {  // never destroyed: an engine may outlive static destruction
        pthread_atfork([] { writable_mappings().mutex.lock(); }, [] { writable_mappings().mutex.unlock(); },
                       replace_in_child);
        return new WritableMappings;
    }();
    return *mappings;
}

}  // namespace

Result<os::Descriptor> make_shared_memory(std::size_t bytes) {
    if (rlimit limit{}; ::getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur < bytes) {
        return no_shared_memory(EFBIG);  // trying would raise SIGXFSZ
    }
    os::Descriptor memory(::memfd_create("bowline-host", MFD_CLOEXEC | MFD_ALLOW_SEALING));
    if (!memory || ::ftruncate(memory.get(), static_cast<off_t>(bytes)) != 0 ||
        ::fcntl(memory.get(), F_ADD_SEALS, kSeals) != 0) {
        return no_shared_memory(errno);
    }
    return memory;
}

Result<os::Descriptor> read_only(const os::Descriptor& memory) {
    const std::string path = "/proc/self/fd/" + std::to_string(memory.get());
    os::Descriptor reading(::fchmod(memory.get(), S_IRUSR | S_IWUSR) == 0 ? ::open(path.c_str(), O_RDONLY | O_CLOEXEC)
                                                                          : -1);
    if (!reading) {
        return Error{Error::Kind::system, "cannot open '" + path + "': " + os::explain_errno(errno)};
    }
    return reading;
}

void Mapping::remove_pages(std::byte* start, std::size_t bytes) {
    if (const std::span<std::byte> pages = os::whole_pages({start, bytes}); !pages.empty()) {
        ::madvise(pages.data(), pages.size(), MADV_REMOVE);
    }
}

Result<Mapping> Mapping::map(const os::Descriptor& memory, std::size_t bytes, Access access) {
    const int seals = ::fcntl(memory.get(), F_GET_SEALS);
    struct statfs system {};
    struct stat file {};
    // Huge pages can be sealed too, but they fault when their pool is empty.
    if (seals < 0 || (seals & kSeals) != kSeals || ::fstatfs(memory.get(), &system) != 0 ||
        system.f_type != TMPFS_MAGIC || ::fstat(memory.get(), &file) != 0 ||
        file.st_size != static_cast<off_t>(bytes)) {
        return Error{Error::Kind::system, "what it offers is not sealed memory of the right size"};
    }
    void* const start =
        os::reserve(bytes, PROT_READ | (access == Access::write ? PROT_WRITE : 0), MAP_SHARED, memory.get());
    if (start == MAP_FAILED) {
        return no_shared_memory(errno);
    }
    if (access == Access::write) {
        ::madvise(start, bytes, MADV_DONTFORK);
        const std::lock_guard lock(writable_mappings().mutex);
        writable_mappings().bytes_at[start] = bytes;
    }
    os::PrefaultScope::touch({static_cast<const std::byte*>(start), bytes},
                             access == Access::write ? os::PageAccess::write : os::PageAccess::read);
    return Mapping(start, bytes);
}

void Mapping::Unmap::operator()(void* start) const {
    {
        const std::lock_guard lock(writable_mappings().mutex);
        writable_mappings().bytes_at.erase(start);
    }
    ::munmap(start, bytes);
}

}  // namespace bowline::dataplane::host
