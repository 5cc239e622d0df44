#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory_resource>
#include <vector>

#include "protocol/time.hpp"

namespace bowline::topics {

/// When a topic's first messages were published, for a subscription that is almost as old as the topic (R15). Reading
/// the clock for each message would be too slow, so only some have a mark. Thread: the application's. Pure.
class EarlyTimes {
public:
    explicit EarlyTimes(std::pmr::memory_resource* memory, protocol::Time opened = {}) : born(opened), marks_(memory) {}

    /// Until then, and after release(), it takes no marks.
    void reserve() { marks_.reserve(kMarksMax); }
    void release() { marks_ = std::pmr::vector<Mark>(marks_.get_allocator()); }

    /// No message from `number` on was published before the topic had that age.
    void mark(protocol::Duration age, std::uint64_t number) {
        if (!marks_.empty() && marks_.back().number == number) {
            marks_.back().age = std::max(marks_.back().age, age);
        } else if (marks_.size() != marks_.capacity()) {
            marks_.push_back({std::max(age, protocol::Duration()), number});
        }
    }
    /// Whether the first message after each poll is to get a mark.
    [[nodiscard]] bool wants_every_poll() const { return marks_.size() < std::min(kPollMarks, marks_.capacity()); }
    /// The first number that is known to be published at that age or later; `next` if there is none.
    [[nodiscard]] std::uint64_t first_since(protocol::Duration age, std::uint64_t next) const {
        const auto found = std::ranges::find_if(marks_, [age](const Mark& it) { return it.age >= age; });
        return found != marks_.end() ? found->number : next;
    }

    const protocol::Time born;  ///< ages count from here

private:
    static constexpr std::size_t kPollMarks = 16;
    static constexpr std::size_t kMarksMax = 64;

    struct Mark {
        protocol::Duration age;
        std::uint64_t number;
    };

    std::pmr::vector<Mark> marks_;
};

}  // namespace bowline::topics
