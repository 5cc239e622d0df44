#include "tools/traffic/pipe_positions.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

namespace bowline::tools {

namespace {

/// This limits the marks that a full pipe needs, and lets the next run repeat about as much.
constexpr std::uint64_t kBytesBetweenMarks = 4096;

}  // namespace

PipePositions::PipePositions(int output) : output_(output) {
    struct stat info {};
    is_pipe_ = ::fstat(output, &info) == 0 && S_ISFIFO(info.st_mode);
}

void PipePositions::note(std::uint64_t written, const std::vector<TopicPosition>& positions) {
    if (is_pipe_ && (marks_.empty() || written >= marks_.back().written + kBytesBetweenMarks)) {
        marks_.push_back({written, positions});
        drop_read(written);
    }
}

void PipePositions::add(const std::vector<TopicPosition>& starts) {
    for (Mark& mark : marks_) {
        std::set<std::pair<std::string, std::string>> logs;
        for (const TopicPosition& position : mark.positions) {
            logs.emplace(position.publisher, position.topic);
        }
        for (const TopicPosition& start : starts) {
            if (logs.emplace(start.publisher, start.topic).second) {
                mark.positions.push_back(start);
            }
        }
    }
}

std::optional<std::vector<TopicPosition>> PipePositions::before_lost_output(std::uint64_t written) {
    pollfd state{.fd = output_, .events = 0, .revents = 0};
    const bool has_gone = !marks_.empty() && ::poll(&state, 1, 0) > 0 && (state.revents & POLLERR) != 0;
    return has_gone && drop_read(written) != 0 ? std::optional(marks_.front().positions) : std::nullopt;
}

/// Another process may write to the same pipe, so more can be unread than was written here.
std::size_t PipePositions::drop_read(std::uint64_t written) {
    int count = 0;
    const std::size_t unread = ::ioctl(output_, FIONREAD, &count) == 0 ? static_cast<std::size_t>(count) : 0;
    const std::uint64_t read = written - std::min<std::uint64_t>(unread, written);
    while (marks_.size() > 1 && marks_[1].written <= read) {
        marks_.pop_front();
    }
    return unread;
}

}  // namespace bowline::tools
