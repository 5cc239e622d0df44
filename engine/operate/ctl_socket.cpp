#include "engine/operate/ctl_socket.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <iterator>
#include <optional>
#include <system_error>
#include <thread>
#include <tuple>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "engine/errors.hpp"
#include "os/descriptor.hpp"
#include "os/obstacle.hpp"
#include "os/run_path.hpp"
#include "os/unix_socket.hpp"
#include "protocol/joined.hpp"
#include "protocol/shell_word.hpp"

namespace bowline::engine {

namespace {

using std::chrono::steady_clock;

constexpr std::string_view kSuffix = ".sock";
constexpr std::size_t kAnswerBytesMax = std::size_t{256} << 20U;

constexpr std::chrono::seconds kLockPatience{1};  // whoever holds a folder's lock for longer is not starting a node

std::string words(int error) {
    return std::generic_category().message(error) +
           (error == EMFILE ? " (raise the limit: ulimit -n)" : os::advice_on_disk(error));
}

std::string why_unchanged(const std::string& path, int error) {
    return words(error) + os::obstacle_to_changing(path, error);
}

std::string why_unopened(const std::string& path, int error) {
    return words(error) + os::obstacle_to_opening(path, error);
}

// Other programs could not reach a longer one.
bool fits_an_address(const std::string& path) { return path.size() <= os::kUnixPathBytesMax; }

Error too_long(const std::string& path) {
    return system_error(fmt::format("{}: a socket's path has at most {} bytes: name a shorter one with control_socket",
                                    path, os::kUnixPathBytesMax));
}

// Ensures that the directory exists, is ours, and is not writable by others. Returns the problem, or nullopt.
std::optional<std::string> prepare_folder(const std::string& folder) {
    if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) {
        return words(errno);
    }
    struct stat info {};
    if (::lstat(folder.c_str(), &info) != 0) {
        return words(errno);
    }
    if (!S_ISDIR(info.st_mode)) {
        return "not a folder";
    }
    const bool is_ours = info.st_uid == ::geteuid();
    if (!is_ours && info.st_uid != 0) {
        return "belongs to another user";
    }
    if ((info.st_mode & S_IWOTH) != 0 || (is_ours && (info.st_mode & S_IWGRP) != 0)) {
        return "others may write to it";
    }
    return ::access(folder.c_str(), W_OK | X_OK) == 0 ? std::nullopt : std::optional(words(errno));
}

// Unescapes a file name (`%2F` to `/`). Empty if no node name maps to this file.
std::string node_of(std::string_view file) {
    std::string name;
    for (std::size_t i = 0; i < file.size(); ++i) {
        if (file[i] == '%' && i + 2 < file.size()) {
            name += static_cast<char>(std::strtol(std::string(file.substr(i + 1, 2)).c_str(), nullptr, 16));
            i += 2;
        } else {
            name += file[i];
        }
    }
    return name;
}

// Polls until the descriptor is ready or the deadline passes.
bool await(int fd, short events, steady_clock::time_point deadline) {
    for (;;) {
        const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - steady_clock::now()).count();
        pollfd poll{.fd = fd, .events = events, .revents = 0};
        const int ready = ::poll(&poll, 1, static_cast<int>(std::max<std::int64_t>(left, 0)));
        if (ready >= 0 || errno != EINTR) {
            return ready > 0;
        }
    }
}

Result<void> send_all(int fd, std::string_view bytes, steady_clock::time_point deadline) {
    while (!bytes.empty()) {
        const ssize_t sent = ::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
        if (sent > 0) {
            bytes.remove_prefix(static_cast<std::size_t>(sent));
        } else if (errno != EAGAIN && errno != EINTR) {
            return system_error(words(errno));
        } else if (!await(fd, POLLOUT, deadline)) {
            return system_error("it does not accept the request");
        }
    }
    return {};
}

Result<std::string> receive_line(int fd, steady_clock::time_point deadline) {
    std::string answer;
    std::array<char, 65536> chunk{};
    for (;;) {
        if (!await(fd, POLLIN, deadline)) {
            return system_error("no answer in time");
        }
        const ssize_t got = ::recv(fd, chunk.data(), chunk.size(), 0);
        if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
            continue;
        }
        if (got <= 0) {
            return system_error(got == 0 ? "it closed the connection without an answer" : words(errno));
        }
        answer.append(chunk.data(), static_cast<std::size_t>(got));
        if (const std::size_t end = answer.find('\n', answer.size() - static_cast<std::size_t>(got));
            end != std::string::npos) {
            answer.resize(end);
            return answer;
        }
        if (answer.size() > kAnswerBytesMax) {
            return system_error("the answer does not end");
        }
    }
}

// Ensures that the path is free, removing a stale socket if needed.
Result<void> clear(const std::string& path) {
    struct stat info {};
    if (::lstat(path.c_str(), &info) != 0) {
        return errno == ENOENT ? Result<void>()
                               : Result<void>(system_error(fmt::format("{}: {}", path, why_unchanged(path, errno))));
    }
    if (!S_ISSOCK(info.st_mode)) {
        return system_error(path +
                            ": there is something else than a socket: remove it, or name another control_socket");
    }
    const int error = os::connect_unix(path, SOCK_STREAM) ? 0 : errno;
    if (error == 0 || error == EAGAIN) {
        return system_error(fmt::format(
            "{}: another process listens here: a node of this name is already running; stop it (`bowline ctl --socket "
            "{} stop`), or set control_socket to another path or to none",
            path, protocol::shell_word(path)));
    }
    if (error != ECONNREFUSED) {
        return system_error(fmt::format("{}: a socket exists, but checking whether its process is alive failed: {}",
                                        path, why_unopened(path, error)));
    }
    if (::unlink(path.c_str()) != 0) {
        return system_error(
            fmt::format("{}: the socket of a dead process cannot be removed: {}", path, why_unchanged(path, errno)));
    }
    return {};
}

Result<os::Descriptor> listen_at(const std::filesystem::path& file) {
    const std::string path = file;
    const std::string folder = file.parent_path();
    // Lock, so that a process starting concurrently does not mistake our new socket for a stale one.
    const os::Descriptor lock(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!lock) {
        return system_error(fmt::format("{}: the control socket's folder: {}", folder, why_unopened(folder, errno)));
    }
    const steady_clock::time_point deadline = steady_clock::now() + kLockPatience;
    while (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK && steady_clock::now() < deadline) {
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    BOWLINE_TRY(clear(path));
    os::Descriptor fd = os::listen_unix(path, {.backlog = 64, .mode = 0600});
    if (!fd && errno == ENAMETOOLONG) {
        return too_long(path);
    }
    if (!fd) {
        return system_error(
            fmt::format("{}: cannot create the control socket: {}; set control_socket to another path, or to none",
                        path, why_unchanged(path, errno)));
    }
    return fd;
}

// The default folders of this user's other sessions and, for root, of all users, without those in `known`.
std::vector<std::string> further_folders(const std::vector<std::string>& known) {
    std::vector<std::string> folders;
    for (const auto& [root, before, after] :
         {std::tuple(os::run_path("/run/user"), "", "/bowline"), {"/tmp", "bowline-", ""}}) {
        std::error_code error;
        for (std::filesystem::directory_iterator at(root, error), end; at != end; at.increment(error)) {
            const std::string folder = at->path().string() + after;
            struct stat info {};
            if (at->path().filename().string().starts_with(before) && ::lstat(folder.c_str(), &info) == 0 &&
                S_ISDIR(info.st_mode) && at->path().filename() == before + std::to_string(info.st_uid) &&
                (::geteuid() == 0 || ::geteuid() == info.st_uid) && std::ranges::count(known, folder) == 0) {
                folders.push_back(folder);
            }
        }
    }
    return folders;
}

std::string listed(const std::vector<LiveSocket>& sockets) {
    return protocol::joined(sockets, ", ", [](const LiveSocket& it) { return it.node + " (" + it.path + ")"; });
}

}  // namespace

std::vector<std::string> control_folders() {
    std::vector<std::string> folders = {os::run_path("/run/bowline")};
    if (const char* const runtime = std::getenv("XDG_RUNTIME_DIR"); runtime != nullptr && runtime[0] == '/') {
        folders.push_back(std::string(runtime) + "/bowline");
    }
    folders.push_back(fmt::format("/tmp/bowline-{}", ::geteuid()));
    folders.erase(std::unique(folders.begin(), folders.end()), folders.end());  // both variables may name one folder
    return folders;
}

std::string socket_file_name(std::string_view node) {
    std::string file;
    for (const char c : node) {
        const bool escaped = c == '/' || c == '%' || (c == '.' && file.empty());
        file += escaped ? fmt::format("%{:02X}", static_cast<unsigned char>(c)) : std::string(1, c);
    }
    return file + std::string(kSuffix);
}

Result<std::string> choose_socket_path(std::string_view node, std::span<const std::string> folders) {
    std::string reasons;
    for (const std::string& folder : folders) {
        const std::optional<std::string> reason = prepare_folder(folder);
        if (!reason) {
            return folder + '/' + socket_file_name(node);
        }
        reasons += fmt::format("{}{}: {}", reasons.empty() ? "" : "; ", folder, *reason);
    }
    return system_error("no folder for the control socket (" + reasons + "): set control_socket to a path, or to none");
}

std::vector<LiveSocket> find_sockets(std::span<const std::string> folders) {
    std::vector<LiveSocket> found;
    for (const std::string& folder : folders) {
        std::error_code error;
        for (const auto& entry : std::filesystem::directory_iterator(folder, error)) {
            const std::string file = entry.path().filename().string();
            if (file.size() > kSuffix.size() && file.ends_with(kSuffix) && fits_an_address(entry.path()) &&
                os::connect_unix(entry.path(), SOCK_STREAM)) {
                found.push_back({.path = entry.path().string(),
                                 .node = node_of(std::string_view(file).substr(0, file.size() - kSuffix.size()))});
            }
        }
    }
    std::sort(found.begin(), found.end(), [](const LiveSocket& a, const LiveSocket& b) { return a.node < b.node; });
    return found;
}

// — ListeningSocket —

ListeningSocket::ListeningSocket(std::string path, const std::filesystem::path& file, os::Descriptor fd)
    : path_(std::move(path)), file_(file), folder_(file.parent_path()), fd_(std::move(fd)) {
    note_file();
}

ListeningSocket::~ListeningSocket() {
    if (fd_ && has_file()) {
        ::unlink(file_.c_str());
    }
}

void ListeningSocket::note_file() {
    struct stat info {};
    if (::lstat(file_.c_str(), &info) == 0) {
        device_ = info.st_dev;
        inode_ = info.st_ino;
    }
}

bool ListeningSocket::has_file() const {
    struct stat info {};
    return ::lstat(file_.c_str(), &info) == 0 && info.st_dev == device_ && info.st_ino == inode_;
}

Result<ListeningSocket> ListeningSocket::at(const std::string& path) {
    if (!fits_an_address(path)) {
        return too_long(path);
    }
    std::error_code error;
    const std::filesystem::path file = std::filesystem::absolute(path, error);
    Result<os::Descriptor> fd = error ? system_error(path + ": " + error.message()) : listen_at(file);
    return fd ? Result<ListeningSocket>(ListeningSocket(path, file, *std::move(fd))) : fd.error();
}

Result<std::string> ListeningSocket::keep() {
    Result<std::string> folder = folder_.keep();
    if (!folder) {
        return folder;
    }
    if (has_file()) {
        if (std::optional<os::Rights> seen = os::Rights::of(file_)) {
            rights_ = std::move(seen);
        }
        return std::string();
    }
    const Result<os::Descriptor> fd = listen_at(file_);
    BOWLINE_TRY(fd);
    ::dup3(fd->get(), fd_.get(), O_CLOEXEC);
    note_file();
    const bool is_as_before = !rights_ || rights_->give_to(file_);
    return fmt::format("the control socket '{}' had been removed, and is back{}{}{}", file_,
                       is_as_before ? "" : ", for this user only", folder->empty() ? "" : "; ", *folder);
}

// — asking —

Result<std::string> ask_socket(const std::string& path, std::string_view line, std::chrono::milliseconds patience) {
    if (!fits_an_address(path)) {
        return too_long(path);
    }
    const steady_clock::time_point deadline = steady_clock::now() + patience;
    const os::Descriptor connection = os::connect_unix(path, SOCK_STREAM, patience);
    if (!connection) {
        const int error = errno;
        std::error_code unseen;
        const bool is_socket = std::filesystem::is_socket(path, unseen);
        const char* const what = error == ECONNREFUSED
                                     ? (is_socket ? ": its process has died" : ": this is not a socket")
                                 : error == EACCES ? ": it belongs to another user; run as that user or as root"
                                 : error == ENOENT ? ": no node listens here"
                                                   : "";
        return system_error(fmt::format("{}: {}{}", path, words(error), what));
    }
    if (const Result<void> sent = send_all(connection.get(), std::string(line) + '\n', deadline); !sent) {
        return system_error(path + ": " + sent.error().message);
    }
    Result<std::string> answer = receive_line(connection.get(), deadline);
    return answer ? std::move(answer) : Result<std::string>(system_error(path + ": " + answer.error().message));
}

Result<std::string> choose_node(const std::string& socket, const std::string& name) {
    if (!socket.empty()) {
        return socket;
    }
    const std::vector<std::string> folders = control_folders();
    std::vector<LiveSocket> sockets = find_sockets(folders);
    const auto is_meant = [&](const LiveSocket& live) { return name.empty() || live.node == name; };
    if (std::ranges::none_of(sockets, is_meant)) {
        // A link of another user's could lead root to any service.
        std::ranges::copy_if(find_sockets(further_folders(folders)), std::back_inserter(sockets),
                             [](const LiveSocket& live) {
                                 std::error_code ignored;
                                 return !std::filesystem::is_symlink(live.path, ignored);
                             });
    }
    std::vector<LiveSocket> meant;
    std::ranges::copy_if(sockets, std::back_inserter(meant), is_meant);
    if (meant.size() == 1) {
        return meant.front().path;
    }
    if (meant.size() > 1) {
        return Error{Error::Kind::configuration, "several nodes listen here: " + listed(meant) + ": name one with " +
                                                     (name.empty() ? "--name NAME or " : "") + "--socket PATH"};
    }
    if (!sockets.empty()) {
        return Error{Error::Kind::system,
                     fmt::format("no node '{}' listens here; found: {}. A node elsewhere "
                                 "needs --socket PATH, and another user's needs root. A command such as pub or sub "
                                 "listens only with the setting control_socket",
                                 name, listed(sockets))};
    }
    return Error{Error::Kind::system, "no node listens in " + protocol::joined(folders, ", ") +
                                          ": start one with `bowline node`, or name its socket with --socket PATH"};
}

}  // namespace bowline::engine
