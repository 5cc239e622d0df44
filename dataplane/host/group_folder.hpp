#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <sys/types.h>

#include "bowline/result.hpp"
#include "os/descriptor.hpp"

namespace bowline::dataplane::host {

/// Where the members of a host group meet: a folder with a listening socket for each address or name. Its rights decide
/// who may join. Any thread.
class GroupFolder {
public:
    /// Where an administrator makes the host groups that several users share.
    static constexpr const char* kCommonRoot = "/run/bowline-host";

    struct Listener {
        std::string name;
        os::Descriptor socket;
        ino_t inode = 0;
    };
    struct Member {
        std::string name;
        pid_t pid = 0;  ///< 0: unknown, or in another namespace
    };

    /// `group`: a path, or a name. A name means that folder of kCommonRoot if there is one, and otherwise a folder for
    /// this user alone. Creates nothing.
    explicit GroupFolder(std::string_view group);
    /// The names of the host groups that have a folder.
    static std::vector<std::string> named_groups();

    [[nodiscard]] const std::string& path() const { return path_; }
    [[nodiscard]] bool is_private() const { return is_private_; }

    /// Creates the folder if need be, and takes the name unless a living process has it.
    Result<Listener> listen(const std::string& name) const { return listen(name, true); }
    /// The same for a member that has lost its socket. It leaves the folder to os::KeptFolder.
    Result<Listener> listen_again(const std::string& name) const { return listen(name, false); }
    /// False if the socket's file has been removed or replaced.
    [[nodiscard]] bool has(const Listener& listener) const;
    /// Removes the socket, those of dead members, and a private folder that is then empty.
    void leave(const Listener& listener) const;
    /// Removes a dead member's socket, unless somebody else is at work in the folder. Never blocks.
    void remove_if_dead(const std::string& name) const;

    /// False if the host group is private and the process at the other end is neither this user's nor root's.
    [[nodiscard]] bool admits(const os::Descriptor& socket) const;
    /// Never blocks. Empty, with errno, on failure: EPERM if a private group's folder or socket is another user's.
    [[nodiscard]] os::Descriptor connect(const std::string& name) const;
    /// The sockets, dead or alive. Nullopt, with errno, on failure.
    [[nodiscard]] std::optional<std::vector<std::string>> names() const;
    /// The living, in order.
    [[nodiscard]] std::vector<Member> members() const;

private:
    Result<Listener> listen(const std::string& name, bool creates) const;
    Result<os::Descriptor> lock(bool creates) const;
    [[nodiscard]] std::optional<Member> holder_of(const std::string& name) const;
    [[nodiscard]] Error failure(const std::string& what, int error) const;

    std::string path_;
    bool is_private_ = false;
    uid_t user_;  ///< whose a private group is
};

/// The process at the other end; 0 if unknown.
[[nodiscard]] pid_t pid_behind(const os::Descriptor& socket);

}  // namespace bowline::dataplane::host
