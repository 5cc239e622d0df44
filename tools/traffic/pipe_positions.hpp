#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "bowline/topic.hpp"

namespace bowline::tools {

/// The positions from before the output that may still lie in a pipe. What a pipe's reader leaves there is lost, so the
/// next run has to begin with it.
///
/// Single-threaded.
class PipePositions {
public:
    /// Does not own the descriptor. For anything but a pipe, this keeps nothing.
    explicit PipePositions(int output);

    /// Call before each write. `written`: the bytes so far, which `positions` cover.
    void note(std::uint64_t written, const std::vector<TopicPosition>& positions);
    /// Adds where these topic logs have started to all earlier positions that lack them.
    void add(const std::vector<TopicPosition>& starts);
    /// Nothing unless the reader has gone and has left output unread.
    [[nodiscard]] std::optional<std::vector<TopicPosition>> before_lost_output(std::uint64_t written);

private:
    struct Mark {
        std::uint64_t written = 0;
        std::vector<TopicPosition> positions;
    };

    /// Keeps one mark before the unread bytes, and returns their count.
    std::size_t drop_read(std::uint64_t written);

    int output_;
    bool is_pipe_ = false;
    std::deque<Mark> marks_;
};

}  // namespace bowline::tools
