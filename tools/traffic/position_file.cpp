#include "tools/traffic/position_file.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <set>
#include <sstream>
#include <system_error>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/cli/errors.hpp"
#include "tools/session/disk_thread.hpp"
#include "tools/support/system.hpp"
#include "tools/support/text.hpp"
#include "tools/traffic/topic_text.hpp"

namespace bowline::tools {

namespace {

/// A signal can end a write between two pages, but not within one.
constexpr std::size_t kUntornBytes = 4096;
constexpr off_t kPositionFileBytesMax = 16 << 20;
constexpr std::string_view kAnnouncement = "> writing ";
constexpr std::string_view kDropNotice = "> dropped ";
/// A file with no more positions has nothing else, and so does not tell which topics are gone.
constexpr std::size_t kShortFilePositions = 256;

bool write_from_start(int fd, const std::string& text) {
    errno = ENOSPC;  // what a short write means
    return ::pwrite(fd, text.data(), text.size(), 0) == static_cast<ssize_t>(text.size());
}

/// Some file systems have nothing to sync.
bool sync_data(int fd) { return ::fdatasync(fd) == 0 || errno == EINVAL; }

bool sync_folder_of(const std::filesystem::path& file) {
    const Descriptor folder(::open(file.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return !folder || ::fsync(folder.get()) == 0 || errno == EINVAL;  // the folder need not be readable
}

/// When the file was made, or "-" if its file system does not tell.
std::string birth_of(int fd) {
    struct statx info {};
    const bool is_known = ::statx(fd, "", AT_EMPTY_PATH, STATX_BTIME, &info) == 0 && (info.stx_mask & STATX_BTIME) != 0;
    return is_known ? fmt::format("{}.{:09}", info.stx_btime.tv_sec, info.stx_btime.tv_nsec) : "-";
}

Error position_file_in_use(const std::string& path) {
    return system_error(fmt::format("--position-file {}: another process uses it; give each its own", path));
}

}  // namespace

Error PositionFile::failure(std::string_view verb) const {
    const int error = errno;
    return system_error(fmt::format("--position-file {}: cannot {} it: {}", path_, verb, explain_file_errno(error)));
}

Result<PositionFile> PositionFile::open(const std::string& path, int output) {
    PositionFile opened(path, output);
    if (struct stat info{}; ::fstat(output, &info) == 0 && S_ISREG(info.st_mode)) {
        opened.output_name_ = fmt::format("{}:{}", info.st_dev, info.st_ino);
        opened.output_birth_ = birth_of(output);
    }
    opened.file_ = Descriptor(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NONBLOCK, 0666));
    if (!opened.file_) {
        return opened.failure("open");
    }
    if (const Result<void> locked = opened.lock(opened.file_.get()); !locked) {
        return locked.error();
    }
    std::error_code error;
    const std::filesystem::path real = std::filesystem::canonical(path, error);
    opened.real_path_ = error ? path : real.string();
    if (!opened.is_in_place()) {  // its user has replaced it between the open and the lock
        return position_file_in_use(path);
    }
    if (const Result<void> done = opened.read(); !done) {
        return done.error();
    }
    return opened;
}

Result<void> PositionFile::lock(int descriptor) const {
    if (::flock(descriptor, LOCK_EX | LOCK_NB) == 0) {
        return {};
    }
    return errno == EWOULDBLOCK ? position_file_in_use(path_) : failure("lock");
}

bool PositionFile::is_in_place() const {
    struct stat opened {};
    struct stat named {};
    return ::fstat(file_.get(), &opened) == 0 && ::stat(real_path_.c_str(), &named) == 0 &&
           opened.st_dev == named.st_dev && opened.st_ino == named.st_ino;
}

Result<void> PositionFile::read() {
    struct stat info {};
    if (::fstat(file_.get(), &info) != 0) {
        return failure("read");
    }
    if (!S_ISREG(info.st_mode) || info.st_size > kPositionFileBytesMax ||
        fmt::format("{}:{}", info.st_dev, info.st_ino) == output_name_) {
        return usage_error(fmt::format("--position-file {}: must be a regular file that holds nothing else", path_));
    }
    size_ = static_cast<std::size_t>(info.st_size);
    std::string text(size_, '\n');
    if (::pread(file_.get(), text.data(), size_, 0) < 0) {
        return failure("read");
    }
    // An operator may have moved a position with an editor.
    std::istringstream lines(text.substr(text.starts_with("\xEF\xBB\xBF") ? 3 : 0));
    std::string announcement;
    std::size_t number = 1;
    bool are_gone = false;
    for (std::string line; std::getline(lines, line); ++number) {
        line.erase(line.find_last_not_of(" \t\r") + 1);
        line.erase(0, line.find_first_not_of(" \t"));
        if (std::optional<TopicPosition> position = parse_position(line)) {
            if (are_gone) {
                gone_topics_.add(*position);
            }
            positions_.push_back(*std::move(position));
        } else if (line.starts_with(kDropNotice)) {
            dropped_at_ns_ = std::strtoll(line.c_str() + kDropNotice.size(), nullptr, 10);
        } else if (line.starts_with(kAnnouncement)) {
            announcement = line.substr(kAnnouncement.size());
        } else if (line.empty()) {
            are_gone = true;
        } else {
            return usage_error(fmt::format("--position-file {}: line {} must be PUBLISHER:TOPIC:EPOCH:NUMBER, not '{}'",
                                           path_, number, excerpt(line)));
        }
    }
    choose_lines();
    return announcement.empty() ? Result<void>() : take_back(announcement);
}

void PositionFile::choose_lines() {
    const GoneTopics::Choice choice = gone_topics_.choose(positions_);
    if (choice.has_dropped) {
        const std::chrono::nanoseconds now = std::chrono::system_clock::now().time_since_epoch();
        dropped_at_ns_ = std::max(dropped_at_ns_, now.count());
    }
    lines_ = dropped_at_ns_ != 0 ? fmt::format("{}{}\n", kDropNotice, dropped_at_ns_) : "";
    const auto add_line = [this](std::size_t index) { lines_ += format_position(positions_[index]) + '\n'; };
    if (positions_.size() <= kShortFilePositions) {
        for (std::size_t index = 0; index != positions_.size(); ++index) {
            add_line(index);
        }
        return;
    }
    std::ranges::for_each(choice.live, add_line);
    lines_ += choice.gone.empty() ? "" : "\n";
    std::ranges::for_each(choice.gone, add_line);
}

/// A file that has grown beyond the announcement has had another writer, and is left alone.
Result<void> PositionFile::take_back(const std::string& announcement) {
    std::istringstream words(announcement);
    std::string name;
    off_t from = 0;
    off_t to = 0;
    struct stat info {};
    // A device can have another number after a reboot.
    const auto inode_in = [](const std::string& text) { return text.substr(text.find(':') + 1); };
    const auto is_renumbered = [&] {
        std::string birth;
        return words >> birth && birth != "-" && birth == output_birth_ && inode_in(name) == inode_in(output_name_);
    };
    const bool is_ours = words >> name >> from >> to && (name == output_name_ || is_renumbered()) &&
                         ::fstat(output_, &info) == 0 && from < info.st_size && info.st_size <= to;
    if (is_ours && (::ftruncate(output_, from) != 0 || ::lseek(output_, 0, SEEK_END) < 0 || !sync_data(output_))) {
        const int error = errno;
        return system_error("cannot take an unfinished write back from standard output: " + explain_file_errno(error));
    }
    return write("");
}

Result<void> PositionFile::announce(std::size_t bytes) {
    struct stat info {};
    if (!guards_output() || bytes == 0 || ::fstat(output_, &info) != 0) {
        return {};
    }
    return wait_for_disk([&] {
        return write(fmt::format("{}{} {} {} {}\n", kAnnouncement, output_name_, info.st_size,
                                 info.st_size + static_cast<off_t>(bytes), output_birth_));
    });
}

Result<void> PositionFile::save(std::vector<TopicPosition> positions) {
    positions_ = std::move(positions);
    choose_lines();
    return wait_for_disk([this] {
        if (guards_output() && !sync_data(output_)) {
            const int error = errno;
            return Result<void>(system_error("cannot sync standard output: " + explain_file_errno(error)));
        }
        return write("");
    });
}

Result<void> PositionFile::add(const std::vector<TopicPosition>& positions) {
    std::set<std::pair<std::string, std::string>> logs;
    for (const TopicPosition& position : positions_) {
        logs.emplace(position.publisher, position.topic);
    }
    std::string added;
    for (const TopicPosition& position : positions) {
        if (logs.emplace(position.publisher, position.topic).second) {
            positions_.push_back(position);
            added += format_position(position) + '\n';
        }
    }
    lines_.insert(0, added);
    return wait_for_disk([this] { return write(""); });
}

Result<void> PositionFile::replace(const std::string& text) {
    // If the file was removed, another process may have created its own under that name.
    const Descriptor other(is_in_place() ? -1 : ::open(real_path_.c_str(), O_RDWR | O_CLOEXEC | O_NONBLOCK));
    if (Result<void> locked = other ? lock(other.get()) : Result<void>(); !locked) {
        return locked;
    }
    struct stat info {};
    const mode_t mode = ::fstat(file_.get(), &info) == 0 ? info.st_mode & 0777U : 0666U;
    const std::string beside = real_path_ + ".new";
    Descriptor next(::open(beside.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, mode));
    if (!next || ::flock(next.get(), LOCK_EX | LOCK_NB) != 0 || !write_from_start(next.get(), text) ||
        (guards_output() && !sync_data(next.get())) || std::rename(beside.c_str(), real_path_.c_str()) != 0 ||
        (guards_output() && !sync_folder_of(real_path_))) {
        return failure("replace");
    }
    file_ = std::move(next);
    return {};
}

Result<void> PositionFile::write(const std::string& announcement) {
    std::string text = lines_ + announcement;
    if (text.empty()) {
        text += '\n';
    }
    const std::size_t length = text.size();
    // An editor may have made the file longer, and the rest of its text must not stay.
    size_ = static_cast<std::size_t>(std::max<off_t>(::lseek(file_.get(), 0, SEEK_END), 0));
    if (std::max(length, size_) <= kUntornBytes && is_in_place()) {
        text.resize(std::max(length, size_), '\n');  // nothing of the old text shows before the file is cut
        if (!write_from_start(file_.get(), text) ||
            (length < size_ && ::ftruncate(file_.get(), static_cast<off_t>(length)) != 0) ||
            (guards_output() && !sync_data(file_.get()))) {
            return failure("write");
        }
    } else if (Result<void> replaced = replace(text); !replaced) {
        return replaced;
    }
    size_ = length;
    return {};
}

}  // namespace bowline::tools
