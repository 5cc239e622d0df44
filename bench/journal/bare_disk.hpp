#pragma once

// What the journal is held against: the same system calls, without numbers, checksums or a second thread.
#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <span>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <unistd.h>

#include "os/descriptor.hpp"

namespace bowline::bench {

inline void demand(bool has_worked, const std::string& path) {
    if (!has_worked) {
        throw std::system_error(errno, std::generic_category(), path);
    }
}

inline os::Descriptor open_file(const std::string& path, int flags) {
    os::Descriptor file(open(path.c_str(), flags | O_CLOEXEC, 0600));
    demand(static_cast<bool>(file), path);
    return file;
}

/// Appends to preallocated files in a new folder. Throws on errors.
class BareWriter {
public:
    BareWriter(std::string folder, std::uint64_t segment_bytes)
        : folder_(std::move(folder)), segment_bytes_(segment_bytes) {
        std::filesystem::create_directories(folder_);
        begin_segment();
    }

    void write(std::span<const std::byte> bytes) {
        if (offset_ + bytes.size() > segment_bytes_) {
            sync();
            begin_segment();
        }
        const ssize_t wrote = pwrite(file_.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset_));
        demand(wrote == static_cast<ssize_t>(bytes.size()), folder_);
        offset_ += bytes.size();
    }
    void sync() { demand(fdatasync(file_.get()) == 0, folder_); }

private:
    void begin_segment() {
        file_ = open_file(folder_ + "/" + std::to_string(++segments_), O_WRONLY | O_CREAT | O_EXCL);
        errno = posix_fallocate(file_.get(), 0, static_cast<off_t>(segment_bytes_));
        demand(errno == 0 && fsync(open_file(folder_, O_RDONLY | O_DIRECTORY).get()) == 0, folder_);
        offset_ = 0;
    }

    std::string folder_;
    std::uint64_t segment_bytes_;
    std::uint64_t segments_ = 0;
    std::uint64_t offset_ = 0;
    os::Descriptor file_;
};

/// Of the folder and those in it, by name.
inline std::vector<std::string> files_in(const std::string& folder) {
    std::vector<std::string> paths;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
        if (entry.is_regular_file()) {
            paths.push_back(entry.path().string());
        }
    }
    std::ranges::sort(paths);
    return paths;
}

/// Reads the first `bytes` of the files, in pieces that stay in a core's cache, and does not look at them.
inline void read_bare(const std::vector<std::string>& paths, std::uint64_t bytes) {
    std::vector<std::byte> piece(std::size_t{128} << 10U);
    for (const std::string& path : paths) {
        const os::Descriptor file = open_file(path, O_RDONLY);
        for (ssize_t got = 1; got > 0 && bytes > 0; bytes -= static_cast<std::uint64_t>(got)) {
            got = read(file.get(), piece.data(), std::min<std::uint64_t>(piece.size(), bytes));
            demand(got >= 0, path);
        }
    }
}

/// Takes the folder's synced files out of the page cache.
inline void forget_pages(const std::string& folder) {
    for (const std::string& path : files_in(folder)) {
        posix_fadvise(open_file(path, O_RDONLY).get(), 0, 0, POSIX_FADV_DONTNEED);
    }
}

}  // namespace bowline::bench
