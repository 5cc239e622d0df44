#pragma once

#include <chrono>
#include <string>
#include <vector>

#include <sys/types.h>

#include "bowline/result.hpp"
#include "os/descriptor.hpp"

namespace bowline::tools {

/// A child process that outlives neither this object nor this process. Owner: one thread.
class ChildProcess {
public:
    /// `command` is the program (looked up in PATH) and its arguments. Output goes to the files `out` and `err`;
    /// `environment` (NAME=VALUE) is added to the inherited environment.
    static Result<ChildProcess> start(const std::vector<std::string>& command, const std::string& out,
                                      const std::string& err, const std::vector<std::string>& environment = {});
    ChildProcess(ChildProcess&& other) noexcept;
    ChildProcess& operator=(ChildProcess&&) = delete;
    ~ChildProcess();

    /// Returns the exit status (128 plus the signal number if killed). Fails after `patience`, or on a stop request.
    Result<int> wait(std::chrono::milliseconds patience);
    /// Sends SIGTERM, then SIGKILL after `patience`. Returns once the child has exited.
    void stop(std::chrono::milliseconds patience);

private:
    ChildProcess(pid_t pid, os::Descriptor pidfd) : pid_(pid), pidfd_(std::move(pidfd)) {}
    bool ends_within(std::chrono::milliseconds patience, bool until_told_to_stop);
    int collect();

    pid_t pid_ = -1;  ///< -1: reaped
    os::Descriptor pidfd_;
};

/// Runs `command` to completion. Returns its output, or an error that includes its standard error.
Result<std::string> output_of(const std::vector<std::string>& command, const std::string& folder,
                              std::chrono::milliseconds patience);

/// Returns the file's contents, or an empty string if it is unreadable.
std::string read_file(const std::string& path);

}  // namespace bowline::tools
