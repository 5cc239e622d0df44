#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "topics/common/holes.hpp"
#include "topics/replicas/log/file_job.hpp"

namespace bowline::topics::replicas {

/// Reads a replica's files once, in small steps, and reports their holes. A cursor would not do for that, since it
/// takes the newest messages from memory.
class LogCheck {
public:
    [[nodiscard]] bool is_running() const { return progress_ != nullptr; }
    /// It is to read all messages below `end`.
    void begin(std::uint64_t end);
    void serve(const ReplicaFiles& files, topics::Holes& holes);
    /// Why the last check has ended early, or an empty string.
    [[nodiscard]] const std::string& failure() const { return failure_; }

private:
    struct Progress;

    std::shared_ptr<Progress> progress_;  ///< the job's while that runs
    FileJob<bool> step_;                  ///< whether it has reached the end
    std::string failure_;
};

}  // namespace bowline::topics::replicas
