#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "journal/folder.hpp"

namespace bowline::journal {

/// A power cut may leave a log's mark behind its synced messages. While the folder is locked, readers of a topic that
/// delivers only synced messages stop at the mark. So this syncs each such log that was not closed, and moves its mark
/// to the end. A log with a fault is left to recovery, and one that has been claimed to its Writer.
///
/// Thread: one at a time.
class MarkRestorer {
public:
    /// Lists the logs of the folder, which outlives this.
    explicit MarkRestorer(Folder& folder);

    /// The logs that it has yet to look at.
    [[nodiscard]] std::size_t left() const { return names_.size(); }
    /// Looks at up to so many.
    void restore(std::size_t count);

private:
    Folder& folder_;
    std::vector<std::string> names_;
};

}  // namespace bowline::journal
