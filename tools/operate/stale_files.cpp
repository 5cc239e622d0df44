#include "tools/operate/stale_files.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

#include "engine/operate/ctl_socket.hpp"
#include "os/descriptor.hpp"
#include "os/unix_socket.hpp"

namespace bowline::tools {

namespace {

namespace fs = std::filesystem;

std::vector<fs::path> entries(const std::string& folder) {
    std::vector<fs::path> paths;
    std::error_code ignored;
    for (const auto& entry : fs::directory_iterator(folder, ignored)) {
        paths.push_back(entry.path());
    }
    return paths;
}

// A running EAL holds a shared lock on each of its page files, and uses this same test to clean a directory.
bool lock_page_file(const std::string& path, os::Descriptor& fd) {
    fd = os::Descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW));
    return fd && flock(fd.get(), LOCK_EX | LOCK_NB) == 0;
}

bool nobody_listens(const std::string& path) { return !os::connect_unix(path, SOCK_STREAM) && errno == ECONNREFUSED; }

// A live DPDK process locks `config` in its directory, listens on the telemetry socket there, or both.
bool runtime_in_use(const std::string& folder) {
    const std::string telemetry = folder + "/dpdk_telemetry.v2";
    std::error_code ignored;
    const bool has_telemetry = fs::is_socket(telemetry, ignored);
    if (has_telemetry && !nobody_listens(telemetry)) {
        return true;
    }
    const os::Descriptor fd(::open((folder + "/config").c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW));
    if (!fd) {
        return errno != ENOENT || !has_telemetry;  // another user's, or not a DPDK directory
    }
    struct flock lock {};
    lock.l_type = F_WRLCK;
    lock.l_whence = SEEK_SET;
    return fcntl(fd.get(), F_GETLK, &lock) != 0 || lock.l_type != F_UNLCK;
}

bool is_stale(const StaleFile& file) {
    os::Descriptor fd;
    switch (file.kind) {
        case StaleFile::Kind::huge_page:
            return lock_page_file(file.path, fd);
        case StaleFile::Kind::runtime_folder:
            return !runtime_in_use(file.path);
        case StaleFile::Kind::socket:
            return nobody_listens(file.path);
    }
    return false;
}

}  // namespace

StalePlaces StalePlaces::of_machine(const std::string& mounts) {
    StalePlaces places;
    std::ifstream in(mounts);
    for (std::string line; std::getline(in, line);) {
        std::istringstream words(line);
        std::string device;
        std::string folder;
        std::string type;
        if (words >> device >> folder >> type && type == "hugetlbfs") {
            places.huge_pages.push_back(folder);
        }
    }
    const char* const own = std::getenv("XDG_RUNTIME_DIR");
    places.runtime = {"/var/run/dpdk", std::string(own != nullptr ? own : "/tmp") + "/dpdk"};
    places.sockets = engine::control_folders();
    return places;
}

std::vector<StaleFile> find_stale_files(const StalePlaces& places) {
    std::vector<StaleFile> stale;
    const auto look = [&stale](StaleFile::Kind kind, const std::vector<std::string>& folders, auto&& belongs) {
        for (const std::string& folder : folders) {
            for (const fs::path& path : entries(folder)) {
                const StaleFile file{kind, path.string()};
                if (belongs(path) && is_stale(file)) {
                    stale.push_back(file);
                }
            }
        }
    };
    std::error_code ignored;
    look(StaleFile::Kind::huge_page, places.huge_pages, [&](const fs::path& path) {
        return path.filename().string().contains("map_") && fs::is_regular_file(path, ignored);
    });
    look(StaleFile::Kind::runtime_folder, places.runtime,
         [&](const fs::path& path) { return fs::is_directory(fs::symlink_status(path, ignored)); });
    look(StaleFile::Kind::socket, places.sockets, [&](const fs::path& path) { return fs::is_socket(path, ignored); });
    std::sort(stale.begin(), stale.end(), [](const StaleFile& a, const StaleFile& b) { return a.path < b.path; });
    return stale;
}

Result<void> reclaim(const StaleFile& file) {
    const auto failed = [&file](const std::string& why) {
        return Error{Error::Kind::system, fmt::format("cannot remove '{}': {}", file.path, why)};
    };
    os::Descriptor held;  // keeps an EAL from taking the file between check and removal
    const bool stale = file.kind == StaleFile::Kind::huge_page ? lock_page_file(file.path, held) : is_stale(file);
    if (!stale) {
        return failed("it is in use again");
    }
    std::error_code error;
    fs::remove_all(file.path, error);
    return error ? Result<void>(failed(error.message())) : Result<void>();
}

}  // namespace bowline::tools
