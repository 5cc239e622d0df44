#include "engine/replicas/record_store.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <span>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/errors.hpp"
#include "journal/paths.hpp"
#include "journal/posix_disk.hpp"
#include "os/descriptor.hpp"
#include "os/rights.hpp"
#include "protocol/printable.hpp"
#include "topics/replicas/frames.hpp"

namespace bowline::engine {

namespace {

/// A file is replaced as a whole. Whoever may join the host group must be able to do that, so the folders and their
/// files get the rights of the group's folder, whatever the umask is.
///
/// No swap waits for another, whose process may be suspended. It writes its *draft*, removes all other drafts of that
/// record, compares the record, and renames its draft. Of two swaps that overlap, at least one therefore finds the
/// other's draft and removes it, or finds the record that it has become.
class FolderRecordStore final : public RecordStore {
public:
    explicit FolderRecordStore(std::string group_folder)
        : group_folder_(std::move(group_folder)), folder_(journal::replica_records_path(group_folder_)) {}

    Outcomes read(std::span<const std::string> topics) override {
        Outcomes outcomes;
        for (const std::string& topic : topics) {
            outcomes.push_back(read_file(place_of(topic)));
        }
        return outcomes;
    }
    Outcomes swap(std::span<const Swap> swaps) override {
        Outcomes outcomes;
        for (const Swap& it : swaps) {
            outcomes.push_back(swap_file(place_of(it.topic), it.wanted, it.revision));
        }
        if (const journal::Outcome<void> synced = disk_.sync_folder(folder_); !synced) {
            std::ranges::replace_if(
                outcomes, [](const Result<Stored>& it) { return it.has_value(); },
                Result<Stored>(system_error(synced.fault().message)));
        }
        return outcomes;
    }
    Outcomes try_write(std::span<const std::string> topics) override {
        Outcomes outcomes;
        for (const std::string& topic : topics) {
            const Result<void> tried = try_file(topic);
            outcomes.push_back(tried ? Result<Stored>(Stored()) : tried.error());
        }
        return outcomes;
    }
    [[nodiscard]] std::string place_of(const std::string& topic) const override {
        return fmt::format("{}/{:016x}.json", folder_, topics::replicas::hash_of(topic));
    }

private:
    /// It also mends the rights of this user's files, which Bowline 0.4.0 has left to the umask.
    [[nodiscard]] Result<void> try_file(const std::string& topic) const {
        BOWLINE_TRY(make_folder());
        const std::string lock = place_of(topic) + ".lock";
        share(place_of(topic), S_IFREG);
        share(lock, S_IFREG);
        for (const std::string& path : {folder_, lock}) {
            if (::faccessat(AT_FDCWD, path.c_str(), R_OK | W_OK, AT_EACCESS) != 0 && errno != ENOENT) {
                return cannot_write(path, errno);
            }
        }
        const os::Descriptor trial(::open(drafts_.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, S_IRUSR | S_IWUSR));
        if (!trial && (errno == EOPNOTSUPP || errno == EISDIR)) {
            return {};  // the file system has no such files, which it says only to a user who may write there
        }
        return trial && write_all(trial, "trial") ? Result<void>() : cannot_write(drafts_, errno);
    }
    /// False, with errno, on failure.
    static bool write_all(const os::Descriptor& file, std::string_view text) {
        for (ssize_t written = 0; !text.empty(); text.remove_prefix(static_cast<std::size_t>(written))) {
            written = ::write(file.get(), text.data(), text.size());
            if (written < 0) {
                return false;
            }
        }
        return true;
    }
    [[nodiscard]] Error cannot_write(const std::string& path, int error) const {
        const std::string advice =
            error == EACCES || error == EPERM
                ? fmt::format("; as root, give {} and its files the group and the permissions of {}", folder_,
                              group_folder_)
            : error == ENOSPC ? "; make room on that file system"
                              : "";
        return system_error(
            protocol::printable(fmt::format("cannot write {}: {}{}", path, os::explain_errno(error), advice)));
    }
    /// Only the owner can do this. If it fails, the users who are shut out say so.
    void share(const std::string& path, mode_t type) const {
        if (std::optional<os::Rights> rights = os::Rights::of(group_folder_ + "/.")) {
            // Never the sticky bit, which would keep one user from replacing another's file.
            rights->mode = type | (rights->mode & (type == S_IFDIR ? 02777U : 0666U));
            if (type != S_IFDIR) {
                rights->lists.back().clear();  // only a folder has a default ACL
            }
            static_cast<void>(rights->give_to(path));
        }
    }
    [[nodiscard]] Result<void> make_folder() const {
        if (::mkdir(folder_.c_str(), ACCESSPERMS) != 0 && errno != EEXIST) {
            return cannot_write(folder_, errno);
        }
        share(folder_, S_IFDIR);
        if (::access(drafts_.c_str(), F_OK) != 0) {  // it gets its rights before its name
            std::string made = drafts_ + ".XXXXXX";
            if (::mkdtemp(made.data()) == nullptr) {
                return cannot_write(folder_, errno);
            }
            share(made, S_IFDIR);
            if (::rename(made.c_str(), drafts_.c_str()) != 0) {
                ::rmdir(made.c_str());
            }
        }
        share(drafts_, S_IFDIR);
        return {};
    }
    static Stored stored(const std::string& text) { return {text, topics::replicas::hash_of(text) | 1U}; }
    Result<Stored> read_file(const std::string& path) {
        constexpr std::size_t kBytesMax = 8192;
        const auto file = disk_.open(path, journal::Disk::Mode::read);
        if (file.is(journal::Fault::Kind::absent)) {
            return Stored();
        }
        std::string text(kBytesMax, '\0');
        const journal::Outcome<std::size_t> size =
            file ? (*file)->read(0, std::as_writable_bytes(std::span(text)), {}) : file.fault();
        if (!size) {
            return system_error(size.fault().message);
        }
        text.resize(*size);
        return stored(text);
    }
    /// Versions up to 0.6.0 swap under an exclusive lock instead. This shared one keeps only those out.
    [[nodiscard]] Result<os::Descriptor> exclude_old_versions(const std::string& path) const {
        const std::string lock = path + ".lock";
        os::Descriptor file(::open(lock.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NONBLOCK, DEFFILEMODE));
        if (!file) {
            return cannot_write(lock, errno);
        }
        share(lock, S_IFREG);
        struct flock whole {};
        whole.l_type = F_RDLCK;
        const auto is_held = [](int error) { return error == EAGAIN || error == EACCES; };
        const int error = journal::repeat_while(
            is_held, kPatience, [&] { return ::fcntl(file.get(), F_OFD_SETLK, &whole) == 0 ? 0 : errno; });
        if (error != 0) {
            return system_error(protocol::printable(fmt::format(
                "cannot lock {}: {}", lock,
                is_held(error)
                    ? "a replica of version 0.6.0 or earlier holds it; if that is suspended, resume or end it"
                    : os::explain_errno(error))));
        }
        return file;
    }
    [[nodiscard]] Result<void> remove_other_drafts(const std::string& prefix, const std::string& own) {
        const journal::Outcome<std::vector<std::string>> names = disk_.list(drafts_);
        if (!names) {
            return system_error(names.fault().message);
        }
        for (const std::string& name : *names) {
            const std::string draft = drafts_ + "/" + name;
            if (draft.starts_with(prefix) && draft != own && ::unlink(draft.c_str()) != 0 && errno != ENOENT) {
                return cannot_write(draft, errno);
            }
        }
        return {};
    }
    /// False if the record has another revision, or if another swap has removed the draft. It then pauses for a random
    /// time, so that two do not meet again. The new file has its rights before it has its name, so a process that is
    /// killed here shuts nobody out.
    [[nodiscard]] Result<bool> try_to_replace(const std::string& path, std::string_view text, std::uint64_t revision) {
        const std::string prefix = drafts_ + path.substr(folder_.size()) + ".";
        std::string draft = prefix + "XXXXXX";
        const os::Descriptor file(::mkostemp(draft.data(), O_CLOEXEC));
        const auto replace = [&]() -> Result<bool> {
            if (!file) {
                return cannot_write(drafts_, errno);
            }
            share(draft, S_IFREG);
            if (!write_all(file, text) || ::fsync(file.get()) != 0) {
                return cannot_write(path, errno);
            }
            if (::access(draft.c_str(), F_OK) != 0) {  // otherwise two swaps could keep removing each other's drafts
                return false;
            }
            BOWLINE_TRY(remove_other_drafts(prefix, draft));
            const Result<Stored> present = read_file(path);
            BOWLINE_TRY(present);
            if (present->revision != revision) {
                return false;
            }
            const bool is_done = ::rename(draft.c_str(), path.c_str()) == 0;
            return is_done || errno == ENOENT ? Result<bool>(is_done) : cannot_write(path, errno);
        };
        Result<bool> outcome = replace();
        if (file) {
            ::unlink(draft.c_str());
        }
        if (!outcome) {
            static_cast<void>(remove_other_drafts(prefix, ""));  // one that was left behind may take the last room
        } else if (!*outcome) {
            std::this_thread::sleep_for(std::chrono::microseconds(topics::replicas::hash_of(draft) % 1000));
        }
        return outcome;
    }
    /// The caller syncs the folder.
    Result<Stored> swap_file(const std::string& path, const std::string& wanted, std::uint64_t revision) {
        constexpr int kTriesMax = 8;
        BOWLINE_TRY(make_folder());
        const Result<os::Descriptor> lock = exclude_old_versions(path);
        BOWLINE_TRY(lock);
        for (int tries = 0;; ++tries) {
            if (Result<Stored> present = read_file(path); !present || present->revision != revision) {
                return present;
            }
            if (tries == kTriesMax) {
                return system_error(protocol::printable(
                    fmt::format("cannot write {}: other replicas keep trying to change it too", path)));
            }
            const Result<bool> is_done = try_to_replace(path, wanted, revision);
            BOWLINE_TRY(is_done);
            if (*is_done) {
                return stored(wanted);
            }
        }
    }

    static constexpr std::chrono::milliseconds kPatience{500};
    const std::string group_folder_;
    const std::string folder_;
    const std::string drafts_ = folder_ + "/drafts";
    journal::PosixDisk disk_{kPatience};
};

}  // namespace

std::unique_ptr<RecordStore> make_folder_store(const std::string& group_folder) {
    return std::make_unique<FolderRecordStore>(group_folder);
}

}  // namespace bowline::engine
