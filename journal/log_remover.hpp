#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "journal/fault.hpp"
#include "journal/folder.hpp"
#include "journal/time_slice.hpp"

namespace bowline::journal {

/// Removes whole logs that have no messages. After a crash, each is either complete or has a name that all readers and
/// writers ignore. Pure. Thread: that of the FolderRetention.
class LogRemover {
public:
    /// `folder` outlives this.
    explicit LogRemover(Folder& folder) : folder_(folder) {}

    /// Whether the log at `path` has no files but its heads and its mark.
    [[nodiscard]] Outcome<bool> is_bare(const std::string& path) const;
    [[nodiscard]] bool is_idle() const { return chosen_.empty() && hidden_.empty(); }

    /// Takes an entry of the folder, in case an earlier process has begun to remove it.
    void adopt(const std::string& name);
    /// Needs is_idle(). A log that has been claimed since Folder::take_new_claims() stays.
    Outcome<void> begin(std::set<std::string> paths);
    /// Calls `on_gone` with each path that is no log any more. After a fault, the next call goes on with another log.
    Outcome<void> serve(const TimeSlice& slice, const std::function<void(const std::string&)>& on_gone);

private:
    Outcome<bool> hide(const std::string& path);
    Outcome<void> delete_one();

    Folder& folder_;
    std::set<std::string> chosen_;
    std::vector<std::string> hidden_;
    bool are_names_durable_ = false;  ///< of those
};

}  // namespace bowline::journal
