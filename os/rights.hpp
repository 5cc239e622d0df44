#pragma once

#include <array>
#include <optional>
#include <string>

#include <sys/types.h>

namespace bowline::os {

/// Who may do what with a file or folder.
struct Rights {
    /// Nullopt if there is nothing at `path`. A link is not followed.
    static std::optional<Rights> of(const std::string& path);

    /// Gives them to what this process has just made at `path`. The owner stays this user if it may not give things
    /// away. False, with errno, if others would then get in or be locked out, or if something else lies there.
    [[nodiscard]] bool give_to(const std::string& path) const;
    /// Such as "mode 770, user 0, group 50".
    [[nodiscard]] std::string text() const;

    mode_t mode = 0;  ///< with the type
    uid_t owner = 0;
    gid_t group = 0;
    std::array<std::string, 2> lists;  ///< the access and the default ACL, as the kernel stores them; empty: none
};

}  // namespace bowline::os
