#include "engine/replicas/record_store.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <optional>
#include <span>
#include <string_view>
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

/// A file is replaced as a whole, so only a swap takes the lock. Whoever may join the host group must be able to do
/// both, so the folder and its files get the rights of the group's folder, whatever the umask is.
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
    /// It does not take the lock, which a process that is then suspended would keep. It also mends the rights of this
    /// user's files, which Bowline 0.4.0 has left to the umask.
    [[nodiscard]] Result<void> try_file(const std::string& topic) const {
        BOWLINE_TRY(make_folder());
        const std::string lock = place_of(topic) + ".lock";
        share(place_of(topic), S_IFREG);
        share(lock, S_IFREG);
        if (::faccessat(AT_FDCWD, lock.c_str(), R_OK | W_OK, AT_EACCESS) != 0 && errno != ENOENT) {
            return cannot_write(lock, errno);
        }
        const os::Descriptor trial(::open(folder_.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, S_IRUSR | S_IWUSR));
        if (!trial && (errno == EOPNOTSUPP || errno == EISDIR)) {
            return {};  // the file system has no such files, which it says only to a user who may write there
        }
        return trial && write_all(trial, "trial") ? Result<void>() : cannot_write(folder_, errno);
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
            : error == ENOSPC || error == EDQUOT ? "; make room on that file system"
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
        return {};
    }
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
        return Stored{text, topics::replicas::hash_of(text) | 1U};
    }
    /// The new file has its rights before it has its name, so a process that is killed here shuts nobody out.
    [[nodiscard]] Result<void> replace(const std::string& path, std::string_view text) const {
        const std::string draft = path + ".new";
        ::unlink(draft.c_str());  // another user may have left one
        const os::Descriptor file(::open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, DEFFILEMODE));
        if (!file) {
            return cannot_write(draft, errno);
        }
        share(draft, S_IFREG);
        if (!write_all(file, text) || ::fsync(file.get()) != 0 || ::rename(draft.c_str(), path.c_str()) != 0) {
            return cannot_write(path, errno);
        }
        return {};
    }
    /// The caller syncs the folder.
    Result<Stored> swap_file(const std::string& path, const std::string& wanted, std::uint64_t revision) {
        BOWLINE_TRY(make_folder());
        const std::string lock_file = path + ".lock";
        const auto lock = journal::repeat_while([](const auto& it) { return it.is(journal::Fault::Kind::locked); },
                                                kPatience, [&] { return disk_.lock(lock_file); });
        if (!lock) {
            return system_error(lock.fault().message);
        }
        share(lock_file, S_IFREG);
        Result<Stored> before = read_file(path);
        if (!before || before->revision != revision) {
            return before;
        }
        BOWLINE_TRY(replace(path, wanted));
        return read_file(path);
    }

    static constexpr std::chrono::milliseconds kPatience{500};
    const std::string group_folder_;
    const std::string folder_;
    journal::PosixDisk disk_{kPatience};
};

}  // namespace

std::unique_ptr<RecordStore> make_folder_store(const std::string& group_folder) {
    return std::make_unique<FolderRecordStore>(group_folder);
}

}  // namespace bowline::engine
