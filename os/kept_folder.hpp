#pragma once

#include <ctime>
#include <string>
#include <utility>
#include <vector>

#include "bowline/result.hpp"
#include "os/rights.hpp"

namespace bowline::os {

/// A folder in which a running node keeps something. It remembers the rights of the folder and of those above it, and
/// makes them again as they were when a cleaner has removed them. One thread at a time.
class KeptFolder {
public:
    /// `path`: absolute. If it is missing, it is kept from the first call that finds it.
    explicit KeptFolder(std::string path);

    /// An error if a folder that only its owner could write has been replaced by another user's: it must not be used.
    /// Costs one system call while nothing changes.
    Result<void> check_owner();
    /// The same, after making the folder again if it is missing. Returns a line for the log if it has, otherwise an
    /// empty one.
    Result<std::string> keep();

private:
    void remember();
    Result<std::string> make_again();

    std::string path_;
    timespec changed_at_{};
    std::vector<std::pair<std::string, Rights>> levels_;  ///< from the root down, without links
};

}  // namespace bowline::os
