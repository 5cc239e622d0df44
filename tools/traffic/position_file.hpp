#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bowline/result.hpp"
#include "bowline/topic.hpp"
#include "tools/support/system.hpp"
#include "tools/traffic/gone_topics.hpp"

namespace bowline::tools {

/// The --position-file of `bowline sub`: how far the output has got in each log, a position on each line. It outlasts
/// the death of the process at any moment. If the output is a regular file, both are synced, so it also outlasts that
/// of the machine.
///
/// Output and positions cannot be written in one step. If the output is a regular file, each write is therefore
/// announced by a line `> writing FILE FROM TO BIRTH`, and open() takes back one that the positions do not cover.
///
/// In a long file, the GoneTopics follow an empty line. A line `> dropped NS` says when one was last left out.
///
/// If the file is removed or replaced while it is open, the next write creates it again.
///
/// Single-threaded.
class PositionFile {
public:
    /// Creates the file or reads it, and locks it. Does not own the descriptor `output`.
    static Result<PositionFile> open(const std::string& path, int output);

    [[nodiscard]] const std::vector<TopicPosition>& positions() const { return positions_; }
    /// False for a new or empty file. A file that was saved without positions has an empty line.
    [[nodiscard]] bool has_been_saved() const { return size_ != 0; }
    /// Since 1970, or 0. Earlier messages of a topic without a position may have been read.
    [[nodiscard]] std::int64_t dropped_at_ns() const { return dropped_at_ns_; }
    [[nodiscard]] GoneTopics& gone_topics() { return gone_topics_; }
    /// Whether announce() has an effect.
    [[nodiscard]] bool guards_output() const { return !output_name_.empty(); }

    /// Call before so many bytes are written to the output.
    Result<void> announce(std::size_t bytes);
    /// Call once they have been.
    Result<void> save(std::vector<TopicPosition> positions);
    /// Saves those of `positions` whose logs have none yet.
    Result<void> add(const std::vector<TopicPosition>& positions);

private:
    PositionFile(std::string path, int output) : path_(std::move(path)), output_(output) {}

    [[nodiscard]] Result<void> lock(int descriptor) const;
    /// Whether the path still leads to the open file.
    [[nodiscard]] bool is_in_place() const;
    Result<void> replace(const std::string& text);
    Result<void> read();
    void choose_lines();
    Result<void> take_back(const std::string& announcement);
    Result<void> write(const std::string& announcement);
    [[nodiscard]] Error failure(std::string_view verb) const;

    std::string path_;
    std::string real_path_;  // without symbolic links, which a rename would replace
    int output_;
    std::string output_name_;  // device and inode of a regular file
    std::string output_birth_;
    Descriptor file_;
    std::size_t size_ = 0;
    std::vector<TopicPosition> positions_;
    GoneTopics gone_topics_;
    std::int64_t dropped_at_ns_ = 0;
    std::string lines_;  // all but an announcement
};

}  // namespace bowline::tools
