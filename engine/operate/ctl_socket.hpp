#pragma once

#include <chrono>
#include <filesystem>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <sys/types.h>

#include "bowline/result.hpp"
#include "os/descriptor.hpp"
#include "os/kept_folder.hpp"

// A node's control socket for `bowline ctl`: a Unix stream socket with mode 0600, named after the node, in one of a few
// directories.

namespace bowline::engine {

/// Socket directories in order of preference: /run/bowline, $XDG_RUNTIME_DIR/bowline, /tmp/bowline-UID.
std::vector<std::string> control_folders();

/// Returns `FOLDER/NAME.sock` in the first usable directory, creating the directory if needed. Skips any that others
/// can write to. An error gives the reason for each.
Result<std::string> choose_socket_path(std::string_view node, std::span<const std::string> folders);

/// Converts a node name to a file name, percent-encoding `/`, `%` and a leading dot.
std::string socket_file_name(std::string_view node);

/// A socket with a listener.
struct LiveSocket {
    std::string path;
    std::string node;
};
/// Returns the live sockets in these directories, sorted by name. Omits stale ones and those this user cannot connect
/// to.
std::vector<LiveSocket> find_sockets(std::span<const std::string> folders);

/// Selects the node given by --socket or --name, or else the only running one. If control_folders() have none, it looks
/// in those of this user's other sessions and, for root, of all users.
Result<std::string> choose_node(const std::string& socket, const std::string& name);

/// A listening socket whose file is removed on destruction.
class ListeningSocket {
public:
    /// Replaces a stale socket at `path`. Fails if a process is listening there, if the path is not a socket, or on a
    /// file system error.
    static Result<ListeningSocket> at(const std::string& path);
    ListeningSocket(ListeningSocket&& other) noexcept = default;
    ListeningSocket& operator=(ListeningSocket&& other) noexcept = delete;
    ~ListeningSocket();

    /// Makes the file and its folder again as they were, if they have been removed; fd() keeps its number. Returns a
    /// line for the log if it has, otherwise an empty one.
    Result<std::string> keep();

    [[nodiscard]] int fd() const { return fd_.get(); }
    [[nodiscard]] const std::string& path() const { return path_; }

private:
    ListeningSocket(std::string path, const std::filesystem::path& file, os::Descriptor fd);
    void note_file();
    [[nodiscard]] bool has_file() const;

    std::string path_;  ///< as the user gave it
    std::string file_;  ///< absolute, since the program may change its directory
    os::KeptFolder folder_;
    std::optional<os::Rights> rights_;
    os::Descriptor fd_;
    dev_t device_ = 0;  ///< identifies our file, so that we never remove another process's
    ino_t inode_ = 0;
};

/// Sends one line and returns the reply without its newline. Times out after `patience`.
Result<std::string> ask_socket(const std::string& path, std::string_view line, std::chrono::milliseconds patience);

}  // namespace bowline::engine
