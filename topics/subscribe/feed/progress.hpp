#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "topics/common/context.hpp"
#include "topics/subscribe/feed/part.hpp"

namespace bowline::topics {

/// How far the application has got in a feed's epoch, and what the publisher has been told of that (R17).
class FeedProgress : FeedPart {
public:
    /// Any thread may ask.
    [[nodiscard]] std::uint64_t handled() const { return handled_; }
    /// It is in the list of Progress.
    [[nodiscard]] bool is_owed() const { return is_owed_; }
    /// The publisher waits for it.
    [[nodiscard]] bool is_prompt() const { return is_prompt_; }
    /// See Interest::holds_until_stored.
    [[nodiscard]] bool reports_stored() const { return reports_stored_; }
    /// Feed::released(), as the publisher knows it.
    [[nodiscard]] std::uint64_t told() const { return told_; }
    [[nodiscard]] Time told_at() const { return told_at_; }
    /// Feed::released(), when it last had to wait.
    [[nodiscard]] std::uint64_t seen() const { return seen_; }
    /// The size of the records that were read since it was told.
    [[nodiscard]] std::uint64_t untold_bytes() const { return untold_bytes_; }
    /// The messages in the gaps that the application has had in this epoch.
    [[nodiscard]] std::uint64_t missed() const { return missed_; }

    /// Both ends know that reading begins after that number.
    void begin_after(std::uint64_t number) {
        handled_ = told_ = number;
        missed_ = 0;
    }
    /// The publisher has answered an open. What it was told before may have gone down with the last stream.
    void on_started(bool is_prompt) {
        is_prompt_ = is_prompt;
        told_ = 0;
    }
    /// The publisher is stopping or has closed the topic, and waits for its subscribers.
    void on_awaited() { is_prompt_ = true; }
    void on_holders_changed(bool reports_stored) { reports_stored_ = reports_stored; }
    void on_read(std::size_t bytes) { untold_bytes_ += bytes; }
    void on_handled(std::uint64_t number) { handled_.store(number, std::memory_order_relaxed); }
    void on_missed(std::uint64_t count) { missed_ += count; }
    void on_owed() { is_owed_ = true; }
    void on_postponed(std::uint64_t released) { seen_ = released; }
    void on_told(Time now, std::uint64_t released) {
        told_ = released;
        told_at_ = now;
        if (released == handled_) {  // otherwise the rest stays urgent
            untold_bytes_ = 0;
        }
    }
    void on_settled() { is_owed_ = false; }

private:
    std::atomic<std::uint64_t> handled_{0};
    bool is_owed_ = false;
    bool is_prompt_ = false;
    bool reports_stored_ = false;
    std::uint64_t told_ = 0;
    Time told_at_;
    std::uint64_t seen_ = 0;
    std::uint64_t untold_bytes_ = 0;
    std::uint64_t missed_ = 0;
};

}  // namespace bowline::topics
