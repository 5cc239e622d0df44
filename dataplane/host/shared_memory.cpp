#include "dataplane/host/shared_memory.hpp"

#include <cerrno>
#include <string>

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

namespace bowline::dataplane::host {
namespace {

constexpr int kSeals = F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL;

Error no_shared_memory(int error) { return {Error::Kind::system, "no shared memory: " + os::explain_errno(error)}; }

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

void Mapping::remove_pages(std::byte* start, std::size_t bytes) { ::madvise(start, bytes, MADV_REMOVE); }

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
        ::mmap(nullptr, bytes, PROT_READ | (access == Access::write ? PROT_WRITE : 0), MAP_SHARED, memory.get(), 0);
    if (start == MAP_FAILED) {
        return no_shared_memory(errno);
    }
    ::madvise(start, bytes, MADV_DONTFORK);
    return Mapping(start, bytes);
}

void Mapping::Unmap::operator()(void* start) const { ::munmap(start, bytes); }

}  // namespace bowline::dataplane::host
