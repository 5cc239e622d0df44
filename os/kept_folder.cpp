#include "os/kept_folder.hpp"

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace bowline::os {
namespace {

/// Under another name first, so that nobody finds it with other rights. False, with errno, on failure.
bool make_folder(const std::string& path, const Rights& rights) {
    std::string draft = std::filesystem::path(path).replace_filename(".bowline-XXXXXX");
    if (mkdtemp(draft.data()) == nullptr) {
        return false;
    }
    if (rights.give_to(draft) && (renameat2(AT_FDCWD, draft.c_str(), AT_FDCWD, path.c_str(), RENAME_NOREPLACE) == 0 ||
                                  (errno == EINVAL && std::rename(draft.c_str(), path.c_str()) == 0))) {
        return true;
    }
    const int error = errno;
    rmdir(draft.c_str());
    errno = error;
    return false;
}

}  // namespace

KeptFolder::KeptFolder(std::string path) : path_(std::move(path)) { remember(); }

void KeptFolder::remember() {
    std::error_code error;
    std::vector<std::pair<std::string, Rights>> levels;
    std::filesystem::path level;
    for (const std::filesystem::path& name : std::filesystem::canonical(path_, error)) {
        level /= name;
        const std::optional<Rights> rights = Rights::of(level);
        if (!rights) {
            return;  // it is being removed
        }
        levels.emplace_back(level, *rights);
    }
    if (!error) {
        levels_ = std::move(levels);
    }
}

Result<void> KeptFolder::check_owner() {
    struct stat status {};
    if (stat(path_.c_str(), &status) != 0) {
        return {};
    }
    if (const Rights* const before = levels_.empty() ? nullptr : &levels_.back().second;
        before != nullptr && (before->mode & (S_IWGRP | S_IWOTH)) == 0 && status.st_uid != before->owner &&
        status.st_uid != geteuid() && status.st_uid != 0) {
        return Error{Error::Kind::system, "the folder '" + path_ + "' belongs to another user (" +
                                              std::to_string(status.st_uid) +
                                              "), and is not used: have root remove it"};
    }
    if (status.st_ctim.tv_sec != changed_at_.tv_sec || status.st_ctim.tv_nsec != changed_at_.tv_nsec) {
        changed_at_ = status.st_ctim;
        remember();
    }
    return {};
}

Result<std::string> KeptFolder::keep() {
    Result<std::string> news = access(path_.c_str(), F_OK) != 0 && errno == ENOENT ? make_again() : std::string();
    const Result<void> usable = check_owner();
    return usable ? news : usable.error();
}

Result<std::string> KeptFolder::make_again() {
    std::string news;
    for (const auto& [path, rights] : levels_) {
        if (access(path.c_str(), F_OK) == 0) {
            continue;
        }
        if (make_folder(path, rights)) {
            news = "the folder '" + path + "' had been removed, and is back with " +
                   Rights::of(path).value_or(rights).text();
        } else if (errno == EEXIST) {
            return std::string();  // somebody else was quicker
        } else {
            const std::string why = std::generic_category().message(errno);
            return Error{Error::Kind::system, "the folder '" + path +
                                                  "' has been removed, and this process cannot make it again (" + why +
                                                  "): make it with " + rights.text()};
        }
    }
    return news;
}

}  // namespace bowline::os
