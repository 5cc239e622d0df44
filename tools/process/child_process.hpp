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
    /// Likewise with open descriptors, and in a process group of its own. Every signal then goes to that group, and
    /// what is left of it is killed when the child ends.
    static Result<ChildProcess> start_group(const std::vector<std::string>& command, int in, int out, int err,
                                            const std::vector<std::string>& environment);
    ChildProcess(ChildProcess&& other) noexcept;
    ChildProcess& operator=(ChildProcess&&) = delete;
    ~ChildProcess();

    /// Returns the exit status (128 plus the signal number if killed). Fails after `patience`, or on a stop request.
    Result<int> wait(std::chrono::milliseconds patience);
    /// Sends SIGTERM, then SIGKILL after `patience`. Returns once the child has exited.
    void stop(std::chrono::milliseconds patience);
    /// Does nothing once the child has been waited for.
    void signal(int number) const;
    /// Becomes readable when the child has ended.
    [[nodiscard]] int end_descriptor() const { return pidfd_.get(); }

private:
    ChildProcess(pid_t pid, os::Descriptor pidfd, bool is_group)
        : pid_(pid), pidfd_(std::move(pidfd)), is_group_(is_group) {}
    /// `in` is -1 for a child that shares our input and our process group.
    static Result<ChildProcess> spawn(const std::vector<std::string>& command, int in, int out, int err,
                                      const std::vector<std::string>& environment);
    bool ends_within(std::chrono::milliseconds patience, bool until_told_to_stop);
    int collect();

    pid_t pid_ = -1;  ///< -1: reaped
    os::Descriptor pidfd_;
    bool is_group_;
};

/// Runs `command` to completion. Returns its output, or an error that includes its standard error.
Result<std::string> output_of(const std::vector<std::string>& command, const std::string& folder,
                              std::chrono::milliseconds patience);

/// Returns the file's contents, or an empty string if it is unreadable.
std::string read_file(const std::string& path);

}  // namespace bowline::tools
