#pragma once

#include <cstdint>

#include "topics/replicas/context.hpp"
#include "topics/replicas/log/record_reader.hpp"

namespace bowline::topics::replicas {

/// Reads the older messages of a replica's files once, in the background, as a subscriber's replay would. That finds
/// the newest message of each key (R31).
class LogScan {
public:
    [[nodiscard]] bool is_running() const { return next_ < end_; }
    /// It is to read up to `end`, once it has been given a stage.
    void begin(std::uint64_t end) {
        next_ = 1;
        end_ = end;
        has_gap_ = false;
    }
    /// Whether it has missed a message, as after retention.
    [[nodiscard]] bool has_gap() const { return has_gap_; }
    /// Goes on with the cursor of a new stage.
    void attach(const topics::Topic& stage, PeerIndex self);
    /// Call before the stage is closed. `end`: where the log is going to end.
    void detach(std::uint64_t end);
    /// Reads a little, and restores keys in `shown` if that is not nullptr. Returns whether it could read more now.
    bool step(topics::Topic* shown);

private:
    RecordReader reader_;
    std::uint64_t next_ = 1;
    std::uint64_t end_ = 0;
    bool has_gap_ = false;
};

}  // namespace bowline::topics::replicas
