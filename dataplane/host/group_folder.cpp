#include "dataplane/host/group_folder.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <set>
#include <thread>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "dataplane/host/greeting.hpp"
#include "dataplane/host/group_name.hpp"
#include "os/obstacle.hpp"
#include "os/run_path.hpp"
#include "os/unix_socket.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane::host {
namespace {

namespace fs = std::filesystem;

// Not $TMPDIR or $XDG_RUNTIME_DIR: a user's shells, cron jobs and services must agree.
constexpr const char* kPrivateRoot = "/tmp";
// Whoever holds the folder's lock for longer has been stopped, and is not waited for.
constexpr std::chrono::milliseconds kLockPatience{250};

std::string private_prefix() { return "bowline-host-" + std::to_string(::geteuid()) + "-"; }

os::Descriptor open_folder(const std::string& path, int flags = 0) {
    return os::Descriptor(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC | flags));
}

/// 0 if there is no socket.
ino_t socket_inode(const std::string& path) {
    struct stat status {};
    return ::lstat(path.c_str(), &status) == 0 && S_ISSOCK(status.st_mode) ? status.st_ino : 0;
}

std::vector<std::string> entries_of(const std::string& folder, std::error_code& error) {
    std::vector<std::string> names;
    for (fs::directory_iterator at(folder, error); !error && at != fs::directory_iterator(); at.increment(error)) {
        names.push_back(at->path().filename());
    }
    return names;
}

/// The folder may be the user's, with other files in it.
bool is_socket_name(const std::string& name) {
    const std::size_t at = name.find('@');
    return name == kShareSocket || node_of_socket(name) ||
           (at != std::string::npos && protocol::wire::IpAddress::parse(name.substr(0, at)) &&
            name.find_first_not_of("0123456789", at + 1) == std::string::npos);
}

Error with_obstacle(const Error& error, const std::string& obstacle) { return {error.kind, error.message + obstacle}; }

Error foreign_folder(const std::string& path) {
    return {Error::Kind::system,
            "the folder '" + path + "' belongs to another user: have root remove it, or choose another group"};
}

}  // namespace

pid_t pid_behind(const os::Descriptor& socket) { return os::credentials_behind(socket).value_or(ucred{}).pid; }

GroupFolder::GroupFolder(std::string_view group) : user_(::geteuid()) {
    std::error_code ignored;
    path_ = is_group_path(group) ? fs::absolute(group, ignored) : fs::path(os::run_path(kCommonRoot)) / group;
    if (!is_group_path(group) && !fs::exists(path_, ignored)) {
        path_ = fs::path(kPrivateRoot) / (private_prefix() + std::string(group));
        is_private_ = true;
    }
}

std::vector<std::string> GroupFolder::named_groups() {
    std::set<std::string> groups;
    for (const auto& [root, prefix] :
         {std::pair(os::run_path(kCommonRoot), std::string()), {kPrivateRoot, private_prefix()}}) {
        std::error_code ignored;
        for (const std::string& name : entries_of(root, ignored)) {
            if (name.starts_with(prefix) && is_group(name.substr(prefix.size()))) {
                groups.insert(name.substr(prefix.size()));
            }
        }
    }
    return {groups.begin(), groups.end()};
}

Error GroupFolder::failure(const std::string& what, int error) const {
    const char* remedy = "";
    if (error == ENOENT) {
        std::error_code ignored;
        remedy = fs::is_symlink(path_, ignored) ? "; it is a symbolic link: create its target" : "; create its parent";
    } else if (error == EADDRINUSE) {
        remedy = "; another file has that name: remove it";
    } else if (error == EROFS) {
        remedy = ", as in host:/PATH";  // explain_errno() has advised another folder
    } else if (error == ENOSPC || error == ENOTDIR) {
        remedy = "; name another folder, as in host:/PATH";
    }
    return {Error::Kind::system, "cannot " + what + " '" + path_ + "': " + os::explain_errno(error) + remedy};
}

/// The lock keeps two processes from both replacing a dead one's socket.
Result<os::Descriptor> GroupFolder::lock(bool creates) const {
    const auto deadline = std::chrono::steady_clock::now() + kLockPatience;
    for (;; std::this_thread::sleep_for(std::chrono::milliseconds(1))) {
        const bool is_late = std::chrono::steady_clock::now() > deadline;
        if (creates && ::mkdir(path_.c_str(), 0700) != 0 && errno != EEXIST) {
            const int error = errno;
            return with_obstacle(failure("create the folder", error), os::obstacle_to_changing(path_, error));
        }
        os::Descriptor folder = open_folder(path_, is_private_ ? O_NOFOLLOW : 0);
        struct stat status {};
        if (!folder && (errno != ENOENT || is_late || !creates)) {
            const int error = errno;
            if (is_private_ && ::lstat(path_.c_str(), &status) == 0 && status.st_uid != user_) {
                return foreign_folder(path_);
            }
            return with_obstacle(failure("open the folder", error), os::obstacle_to_opening(path_, error));
        }
        const bool is_ready = ::flock(folder.get(), LOCK_EX | LOCK_NB) == 0;
        // The last member may have removed it meanwhile.
        if (::fstat(folder.get(), &status) != 0 || (!is_late && (!is_ready || status.st_nlink == 0))) {
            continue;
        }
        if (is_private_ && status.st_uid != user_) {
            return foreign_folder(path_);
        }
        return folder;
    }
}

Result<GroupFolder::Listener> GroupFolder::listen(const std::string& name, bool creates) const {
    const Result<os::Descriptor> locked = lock(creates);
    BOWLINE_TRY(locked);
    const std::string file = path_ + "/" + name;
    const auto refusal = [&](const char* action, int error) {
        return with_obstacle(failure(action + name + " in", error), os::obstacle_to_changing(file, error));
    };
    if (const std::optional<Member> holder = holder_of(name)) {
        const std::string who = holder->pid != 0 ? "process " + std::to_string(holder->pid) : "another process";
        if (name == kShareSocket) {
            return Error{Error::Kind::system, who + " already shares a device with '" + path_ + "': a group has one"};
        }
        const std::string what =
            node_of_socket(name) ? "name " + describe_socket(name) : "address " + name.substr(0, name.find('@'));
        return Error{Error::Kind::system,
                     who + " already has the " + what + " in '" + path_ + "': give each process its own"};
    }
    // A process that died before it could open its socket to other users refuses them with EACCES.
    if ((errno == ECONNREFUSED || errno == EACCES) && socket_inode(file) != 0 && ::unlink(file.c_str()) != 0) {
        return refusal("replace the dead socket ", errno);
    }
    os::Descriptor socket = os::listen_unix(file, {.type = SOCK_SEQPACKET});
    if (!socket) {
        return refusal("create the socket ", errno);
    }
    // The folder's rights decide, not the umask. A neighbour could have put a link in the socket's place by now.
    if (::fchmodat(locked->get(), name.c_str(), 0666, AT_SYMLINK_NOFOLLOW) != 0 && !is_private_) {
        return refusal("set the rights of the socket ", errno);
    }
    return Listener{name, std::move(socket), socket_inode(file)};
}

bool GroupFolder::has(const Listener& listener) const {
    return socket_inode(path_ + "/" + listener.name) == listener.inode;
}

void GroupFolder::leave(const Listener& listener) const {
    if (!has(listener)) {
        return;
    }
    const Result<os::Descriptor> locked = lock(false);
    ::unlink((path_ + "/" + listener.name).c_str());
    for (const std::string& name : names().value_or(std::vector<std::string>())) {
        if (connect(name) || errno != ECONNREFUSED || socket_inode(path_ + "/" + name) == 0) {
            return;  // the last to leave tidies up
        }
        ::unlink((path_ + "/" + name).c_str());
    }
    if (is_private_) {
        ::rmdir(path_.c_str());
    }
}

void GroupFolder::remove_if_dead(const std::string& name) const {
    const os::Descriptor folder = open_folder(path_, is_private_ ? O_NOFOLLOW : 0);
    if (::flock(folder.get(), LOCK_EX | LOCK_NB) == 0 && !connect(name) && errno == ECONNREFUSED &&
        socket_inode(path_ + "/" + name) != 0) {
        ::unlinkat(folder.get(), name.c_str(), 0);
    }
}

bool GroupFolder::admits(const os::Descriptor& socket) const {
    const std::optional<ucred> other = os::credentials_behind(socket);
    return !is_private_ || (other && (other->uid == user_ || other->uid == 0));
}

/// Anybody can make a folder of that name once it has been removed. The look at the folder keeps a stranger from even
/// being called; that at the socket leaves no moment in which to swap the folder.
os::Descriptor GroupFolder::connect(const std::string& name) const {
    struct stat folder {};
    if (is_private_ && ::lstat(path_.c_str(), &folder) != 0) {
        return {};
    }
    if (!is_private_ || (S_ISDIR(folder.st_mode) && folder.st_uid == user_)) {
        if (os::Descriptor socket = os::connect_unix(path_ + "/" + name, SOCK_SEQPACKET); !socket || admits(socket)) {
            return socket;
        }
    }
    errno = EPERM;
    return {};
}

std::optional<std::vector<std::string>> GroupFolder::names() const {
    std::error_code error;
    std::vector<std::string> all = entries_of(path_, error);
    std::erase_if(all, [](const std::string& name) { return !is_socket_name(name); });
    errno = error.value();
    return error ? std::nullopt : std::optional(all);
}

std::optional<GroupFolder::Member> GroupFolder::holder_of(const std::string& name) const {
    const os::Descriptor socket = connect(name);
    // EAGAIN: it has been stopped for so long that its queue of callers is full.
    return socket || errno == EAGAIN ? std::optional(Member{name, pid_behind(socket)}) : std::nullopt;
}

std::vector<GroupFolder::Member> GroupFolder::members() const {
    std::vector<Member> living;
    for (const std::string& name : names().value_or(std::vector<std::string>())) {
        if (const std::optional<Member> member = holder_of(name)) {
            living.push_back(*member);
        }
    }
    std::ranges::sort(living, {}, &Member::name);
    return living;
}

}  // namespace bowline::dataplane::host
