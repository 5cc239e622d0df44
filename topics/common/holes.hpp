#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <iterator>
#include <map>
#include <mutex>
#include <string>
#include <utility>

namespace bowline::topics {

/// What a replica's replays and its Repair share. A *hole* is a range of messages that its files lack, although
/// retention has not removed them. A replay waits there until the hole is filled or given up (R37).
class Holes {
public:
    struct Found {
        std::uint64_t first = 0;
        std::uint64_t end = 0;
        bool is_damage = false;  ///< otherwise this replica has never had them
    };

    // — the replay thread —

    /// Returns up to where the messages have been given up, or `first` if the replay has to wait.
    [[nodiscard]] std::uint64_t meet(Found hole) {
        const std::lock_guard lock(mutex_);
        if (const auto later = given_up_.upper_bound(hole.first);
            later != given_up_.begin() && std::prev(later)->second > hole.first) {
            return std::min(std::prev(later)->second, hole.end);
        }
        found_[hole.first] = hole;
        has_found_ = true;
        return hole.first;
    }
    /// The files cannot be read at all.
    void fail(std::string why) {
        const std::lock_guard lock(mutex_);
        failure_ = std::move(why);
        has_failed_ = true;
    }

    // — the application's thread —

    [[nodiscard]] bool has_found() const { return has_found_.load(std::memory_order_relaxed); }
    /// By first number.
    [[nodiscard]] std::map<std::uint64_t, Found> take_found() {
        const std::lock_guard lock(mutex_);
        has_found_ = false;
        return std::exchange(found_, {});
    }
    /// `ends`: by first number. They do not overlap.
    void set_given_up(std::map<std::uint64_t, std::uint64_t> ends) {
        const std::lock_guard lock(mutex_);
        given_up_ = std::move(ends);
    }
    [[nodiscard]] bool has_failed() const { return has_failed_; }
    [[nodiscard]] std::string failure() const {
        const std::lock_guard lock(mutex_);
        return failure_;
    }

private:
    mutable std::mutex mutex_;
    std::map<std::uint64_t, Found> found_;
    std::map<std::uint64_t, std::uint64_t> given_up_;
    std::string failure_;
    std::atomic<bool> has_found_{false};
    std::atomic<bool> has_failed_{false};
};

}  // namespace bowline::topics
