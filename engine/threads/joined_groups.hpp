#pragma once

#include <atomic>
#include <cstddef>
#include <map>
#include <mutex>
#include <span>
#include <vector>

#include "protocol/check.hpp"
#include "protocol/wire/group.hpp"

namespace bowline::engine {

/// The multicast groups that an engine wants to hear, each with a count of its users. It is state and no queue, so a
/// change is never refused, and a join that is undone before the control thread looks costs nothing.
class JoinedGroups {
public:
    // — any thread; true if the control thread has something to do —

    /// The control thread sees all of them or none.
    bool join(std::span<const protocol::wire::Group> groups) {
        const std::lock_guard lock(mutex_);
        const std::size_t before = users_.size();
        for (const protocol::wire::Group& group : groups) {
            ++users_[group];
        }
        return users_.size() != before && note_change();
    }
    /// Once for each join().
    bool leave(const protocol::wire::Group& group) {
        const std::lock_guard lock(mutex_);
        const auto found = users_.find(group);
        BOWLINE_CHECK(found != users_.end());
        if (--found->second != 0) {
            return false;
        }
        users_.erase(found);
        return note_change();
    }

    // — control thread —

    [[nodiscard]] bool has_changed() const { return has_changed_.load(std::memory_order_seq_cst); }
    /// All of them, sorted.
    [[nodiscard]] std::vector<protocol::wire::Group> take() {
        const std::lock_guard lock(mutex_);
        has_changed_.store(false, std::memory_order_relaxed);
        std::vector<protocol::wire::Group> groups;
        for (const auto& [group, users] : users_) {
            groups.push_back(group);
        }
        return groups;
    }

private:
    bool note_change() {
        has_changed_.store(true, std::memory_order_seq_cst);
        return true;
    }

    std::mutex mutex_;
    std::map<protocol::wire::Group, std::size_t> users_;
    std::atomic<bool> has_changed_{false};
};

}  // namespace bowline::engine
