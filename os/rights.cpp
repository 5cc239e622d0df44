#include "os/rights.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "os/descriptor.hpp"

namespace bowline::os {
namespace {

constexpr std::array<const char*, 2> kListNames = {"system.posix_acl_access", "system.posix_acl_default"};

bool set_rights(const Rights& rights, const char* path) {
    const bool group_matters = ((rights.mode >> 3U ^ rights.mode) & 7U) != 0;
    if (chown(path, rights.owner, rights.group) != 0 && chown(path, static_cast<uid_t>(-1), rights.group) != 0 &&
        group_matters) {
        return false;
    }
    for (std::size_t i = 0; i < kListNames.size(); ++i) {
        const std::string& list = rights.lists.at(i);
        if (list.empty()) {
            removexattr(path, kListNames.at(i));  // it may have inherited one
        } else if (setxattr(path, kListNames.at(i), list.data(), list.size(), 0) != 0) {
            return false;
        }
    }
    return chmod(path, rights.mode & ALLPERMS) == 0;
}

}  // namespace

std::optional<Rights> Rights::of(const std::string& path) {
    struct stat status {};
    if (lstat(path.c_str(), &status) != 0) {
        return std::nullopt;
    }
    Rights rights{.mode = status.st_mode, .owner = status.st_uid, .group = status.st_gid, .lists = {}};
    for (std::size_t i = 0; i < kListNames.size(); ++i) {
        std::array<char, 4096> list{};
        const ssize_t bytes = lgetxattr(path.c_str(), kListNames.at(i), list.data(), list.size());
        rights.lists.at(i).assign(list.data(), static_cast<std::size_t>(std::max<ssize_t>(bytes, 0)));
    }
    return rights;
}

bool Rights::give_to(const std::string& path) const {
    // Through a descriptor, since whoever shares the folder could put a link in the file's place at any moment.
    const Descriptor file(open(path.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
    struct stat status {};
    if (!file) {
        return false;
    }
    const bool is_new = fstat(file.get(), &status) == 0 && (status.st_mode & S_IFMT) == (mode & S_IFMT) &&
                        status.st_uid == geteuid() && (S_ISDIR(mode) || status.st_nlink == 1);
    std::array<char, 32> held{};
    std::snprintf(held.data(), held.size(), "/proc/self/fd/%d", file.get());
    if (!is_new) {
        errno = EEXIST;
    }
    return is_new && set_rights(*this, held.data());
}

std::string Rights::text() const {
    std::array<char, 64> words{};
    std::snprintf(words.data(), words.size(), "mode %o, user %u, group %u", mode & ALLPERMS, owner, group);
    return words.data();
}

}  // namespace bowline::os
