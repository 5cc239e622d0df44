#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "journal/fault.hpp"
#include "journal/folder.hpp"
#include "journal/writer.hpp"

namespace bowline::journal {

/// Group commit: takes the durable steps of many Writers side by side. Where each Writer would sync one of its files,
/// the group syncs the file system once. So the number of syncs does not depend on the number of Writers.
///
/// A group only saves work. A Writer that meets a fault that may pass leaves the group, and its own calls later finish
/// the step. Any other fault ends the Writer, and its next call returns that fault.
///
/// Thread: that of the Writers. They all belong to `folder`, and can_join_group() is true for each.
class WriterGroup {
public:
    /// What is about to be appended to a Writer.
    struct Need {
        Writer* writer = nullptr;
        std::uint64_t bytes = 0;  ///< of the batches, which may be none
        bool has_send_times = false;
    };

    explicit WriterGroup(Folder& folder) : folder_(folder) {}

    /// Writer::sync() for all, with one sync, or with three if a gap was written.
    void sync(std::span<Writer* const> writers);
    /// Creates the logs and segments, and raises the format versions, so that the batches then need no sync.
    void prepare(std::span<const Need> needs);
    /// Writer::close() for all.
    void close(std::span<Writer* const> writers);

private:
    using Members = std::vector<Writer*>;

    /// Removes the members whose step fails.
    static void step(Members& members, const std::function<Outcome<void>(Writer&)>& action);
    /// If that fails, it ends and removes all members.
    void sync_file_system(Members& members);
    void sync_members(Members& members);
    void store_heads(Members& members);
    void create_logs(Members members);
    /// Returns the members that have a new segment, and whose head is yet to be stored.
    Members add_segments(std::span<const Need> needs);

    Folder& folder_;
};

}  // namespace bowline::journal
