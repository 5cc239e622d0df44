#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "journal/format.hpp"
#include "topics/publish/topic.hpp"

namespace bowline::topics {

/// The folder of a publisher's journal. Any thread.
struct JournalFolder {
    journal::Disk* disk = nullptr;  ///< nullptr: the node has no journal
    std::string path;
    std::string publisher;
    bool had_logs = false;  ///< when the process started
    /// Whether a topic of that name gets a journal.
    std::function<bool(std::string_view topic)> keeps = {};
    /// Returns the head of the log at `path`, and recovers the log first if its last writer has not closed it.
    std::function<journal::Outcome<journal::Head>(const std::string& path, std::uint64_t entropy)> load_closed = {};
};

/// What a publisher needs from outside to answer for its closed topics.
struct ClosedTopicsHost {
    /// Makes the topic from memory for a log of that shape, and from the journal's end of it.
    using MakeTopic = std::function<Topic&(std::span<std::byte> memory, JournalLink& link)>;

    std::function<std::int64_t()> wall_ns;
    std::function<std::uint64_t()> entropy;
    JournalFolder folder = {};
    /// Has another thread do a job that waits for the disk. False if it cannot do so now.
    std::function<bool(std::function<void()>)> post = {};
    /// Calls `make`, and has the journal replay the log at `path` for that topic. False if it cannot do so now.
    std::function<bool(const std::string& path, const journal::Head& head, const dataplane::topics::LogShape& shape,
                       const MakeTopic& make)>
        attach = {};
};

}  // namespace bowline::topics
