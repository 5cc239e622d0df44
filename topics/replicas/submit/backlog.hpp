#pragma once

#include <cstdint>
#include <map>

#include "topics/publish/topic.hpp"
#include "topics/replicas/log/record_reader.hpp"

namespace bowline::topics::replicas {

/// Finds the messages in a submitter's log that it must not send any more: those that have expired, that it has
/// withdrawn (R42), or that another instance of its service has sent (R43).
class Backlog {
public:
    /// The messages that a leader is to read.
    struct Wanted {
        std::uint64_t first = 0;
        std::uint64_t end = 0;     ///< the next one that is withdrawn; 0: none
        bool has_expired = false;  ///< one of those before `first`
    };

    explicit Backlog(const topics::Topic& log) : log_(log) {}

    /// The first message from `from` on whose stamp is above `stamp`, or else the log's next number. The log has
    /// stamps, and still has `from`.
    [[nodiscard]] std::uint64_t first_above(std::uint64_t from, std::uint64_t stamp);
    /// Returns whether a leader has to be asked: it has not been since the last wanted().
    bool withdraw(std::uint64_t first, std::uint64_t last);
    /// For a leader that lacks the messages from `from` on. `expired_ns`: the latest send time that has expired, or 0.
    [[nodiscard]] Wanted wanted(std::uint64_t from, std::uint64_t expired_ns);

private:
    const topics::Topic& log_;
    RecordReader reader_;
    std::uint64_t next_ = 0;                            ///< of the reader
    std::map<std::uint64_t, std::uint64_t> withdrawn_;  ///< first and last numbers. The ranges may overlap
    bool has_asked_ = false;
};

}  // namespace bowline::topics::replicas
