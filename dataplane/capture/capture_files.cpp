#include "dataplane/capture/capture_files.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <filesystem>
#include <set>
#include <string_view>

#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include "protocol/check.hpp"

namespace bowline::dataplane {

namespace {

class DescriptorInput final : public CaptureInput {
public:
    DescriptorInput(std::string name, os::Descriptor file, const PipeWait& wait)
        : CaptureInput(std::move(name)), file_(std::move(file)), wait_(wait) {}

private:
    /// Polls first, because read() takes a FIFO whose writer has yet to come for one that has ended.
    Result<std::size_t> read_some(std::span<std::byte> into) override {
        for (;;) {
            std::array<pollfd, 2> watched = {{{file_.get(), POLLIN, 0}, {wait_.stop.get(), POLLIN, 0}}};
            const int ready = ::poll(watched.data(), watched.size(),
                                     std::exchange(is_new_, false) ? static_cast<int>(wait_.patience.count()) : -1);
            if (watched[1].revents != 0) {
                return error("reading was stopped");
            }
            if (ready == 0) {
                wait_.on_silent(name());
            } else if (const ssize_t got = ready < 0 ? -1 : ::read(file_.get(), into.data(), into.size()); got >= 0) {
                return static_cast<std::size_t>(got);
            } else if (errno != EINTR && errno != EAGAIN) {
                return error("cannot be read: " + os::explain_errno(errno));
            }
        }
    }

    os::Descriptor file_;
    const PipeWait& wait_;
    bool is_new_ = true;
};

/// -1 if it names none. Opening such a path fails for a socket or another user's pipe, and can miss a FIFO's end.
int descriptor_named(std::string_view name) {
    int number = name == "/dev/stdin" ? STDIN_FILENO : -1;
    for (const std::string_view folder : {"/dev/fd/", "/proc/self/fd/"}) {
        if (name.starts_with(folder) && name.rfind('/') < folder.size()) {
            std::from_chars(name.data() + folder.size(), name.data() + name.size(), number);
        }
    }
    return number;
}

Result<CaptureFile> describe_file(const std::string& name) {
    struct stat status {};
    const bool exists = ::stat(name.c_str(), &status) == 0;
    const bool is_input = name == "-" && !exists;
    if (is_input ? ::fstat(STDIN_FILENO, &status) != 0 : !exists) {
        return capture_error(name, os::explain_errno(errno));
    }
    const bool is_regular = S_ISREG(status.st_mode);
    const int descriptor = is_input ? STDIN_FILENO : is_regular ? -1 : descriptor_named(name);
    if (S_ISDIR(status.st_mode)) {
        return capture_error(name, "is a directory: name its files, as in '" + name + "/*'");
    }
    if (!is_regular && !S_ISFIFO(status.st_mode) && !(S_ISSOCK(status.st_mode) && descriptor >= 0)) {
        return capture_error(name, descriptor == STDIN_FILENO
                                       ? "standard input is neither a file nor a pipe: pipe the capture in"
                                       : "is neither a file nor a pipe");
    }
    std::error_code ignored;
    const std::string path = std::filesystem::absolute(name, ignored);
    // The user may be allowed into this directory, and not into those above it.
    return CaptureFile{.name = name,
                       .path = ::access(path.c_str(), F_OK) == 0 ? path : name,
                       .id = {status.st_dev, status.st_ino},
                       .is_pipe = is_input || !is_regular,
                       .descriptor = descriptor};
}

/// In the order of their numbers, so that day.pcap2 comes before day.pcap10.
Result<std::vector<std::string>> expand_pattern(const std::string& name) {
    if (name.find_first_of("*?[{") == std::string::npos || ::access(name.c_str(), F_OK) == 0) {
        return std::vector{name};
    }
    glob_t found{};
    const std::unique_ptr<glob_t, void (*)(glob_t*)> owner(&found, ::globfree);
    const auto is_fatal = [](const char*, int error) { return error != ENOENT && error != ENOTDIR ? 1 : 0; };
    if (const int status = ::glob(name.c_str(), GLOB_BRACE | GLOB_NOSORT, is_fatal, &found); status != 0) {
        return capture_error(name, status == GLOB_NOMATCH ? "no file matches this pattern"
                                                          : "cannot list its files: " + os::explain_errno(errno));
    }
    const std::span<char*> paths(found.gl_pathv, found.gl_pathc);
    std::sort(paths.begin(), paths.end(), [](const char* a, const char* b) { return ::strverscmp(a, b) < 0; });
    return std::vector<std::string>(paths.begin(), paths.end());
}

}  // namespace

Result<std::vector<CaptureFile>> find_capture_files(std::span<const std::string> names) {
    std::vector<CaptureFile> files;
    std::set<decltype(CaptureFile::id)> known;
    for (const std::string& name : names) {
        const Result<std::vector<std::string>> paths = expand_pattern(name);
        BOWLINE_TRY(paths);
        for (const std::string& path : *paths) {
            Result<CaptureFile> file = describe_file(path);
            BOWLINE_TRY(file);
            if (known.insert(file->id).second) {
                files.push_back(*std::move(file));
            }
        }
    }
    return files;
}

Result<std::unique_ptr<CaptureInput>> open_capture_file(const CaptureFile& file, const PipeWait& wait) {
    os::Descriptor opened(file.descriptor >= 0 ? ::fcntl(file.descriptor, F_DUPFD_CLOEXEC, STDERR_FILENO + 1)
                                               : ::open(file.path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (!opened) {
        return capture_error(file.name, os::explain_errno(errno));
    }
    return std::unique_ptr<CaptureInput>(std::make_unique<DescriptorInput>(file.name, std::move(opened), wait));
}

}  // namespace bowline::dataplane
