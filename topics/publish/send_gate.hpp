#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "protocol/time.hpp"

namespace bowline::topics {

/// What a send to a topic has to do besides copying and committing. Most sends test one of its flags, and do nothing
/// else.
class SendGate {
public:
    /// Messages shorter than `plain_below` are allowed and get no timestamp.
    explicit SendGate(std::size_t plain_below) : plain_below_(plain_below), limit_(plain_below) {}

    /// A send has nothing to do but copy and commit.
    [[nodiscard]] bool takes_plain_sends() const { return takes_plain_sends_; }
    /// A message of that size is allowed, and needs neither a timestamp nor timing.
    [[nodiscard]] bool is_plain(std::size_t size) const { return size < plain_below_; }

    /// See Activity.
    [[nodiscard]] bool is_active() const { return is_active_; }
    /// It is active and not quiet, and its next message needs no mark.
    [[nodiscard]] bool skips_activation() const { return !needs_activation_; }
    /// See ReadyTopics::keep_readers_in().
    [[nodiscard]] std::uint8_t& awaiting() { return awaiting_; }
    /// Whether a reader awaits its next message, or that needs an activation.
    [[nodiscard]] bool has_to_tell() const { return (awaiting_ | static_cast<std::uint8_t>(needs_activation_)) != 0; }
    void set_active(bool active) {
        is_active_ = active;
        is_quiet_ = needs_mark_ = false;
        update();
    }
    /// It is active, but its readers do not poll it.
    [[nodiscard]] bool is_quiet() const { return is_quiet_; }
    void set_quiet(bool quiet) {
        is_quiet_ = quiet;
        update();
    }
    /// The next message goes through Activity::activate(), which marks its time.
    void mark_next_send() {
        needs_mark_ = true;
        update();
    }

    /// The application has closed it, but Senders may still have messages queued. Returns whether that is news.
    bool refuse_owner() {
        takes_plain_sends_ = false;
        return !std::exchange(refuses_owner_, true);
    }
    [[nodiscard]] bool refuses_owner() const { return refuses_owner_; }
    /// It takes no message from anybody.
    void seal() { is_sealed_ = true; }
    [[nodiscard]] bool is_sealed() const { return is_sealed_; }
    [[nodiscard]] bool is_closed() const { return refuses_owner_ || is_sealed_; }

    /// Makes the next send take the slow path, which calls begin_timing(). So other sends pay nothing.
    void time_next_send() {
        timed_number_ = plain_below_ = 0;
        takes_plain_sends_ = false;
        times_next_send_ = true;
    }
    [[nodiscard]] bool times_next_send() const { return times_next_send_; }
    void begin_timing(std::uint64_t number, protocol::Time now) {
        timed_number_ = number;
        timed_at_ = now;
        plain_below_ = limit_;
        times_next_send_ = false;
        update();
    }
    /// The message that was sent at timed_at(); 0: none.
    [[nodiscard]] std::uint64_t timed_number() const { return timed_number_; }
    [[nodiscard]] protocol::Time timed_at() const { return timed_at_; }

    void count_refusal() { refusals_.store(refusals_ + 1, std::memory_order_relaxed); }
    /// The sends that were held. Any thread.
    [[nodiscard]] std::uint64_t refusals() const { return refusals_; }
    /// Remembers the topic's next number, and returns the one that it had before.
    std::uint64_t note_look(std::uint64_t next) { return std::exchange(next_at_last_look_, next); }

private:
    void update() {
        needs_activation_ = !is_active_ || is_quiet_ || needs_mark_;
        takes_plain_sends_ = !needs_activation_ && plain_below_ != 0 && !refuses_owner_;
    }

    std::size_t plain_below_;
    bool is_active_ = false;
    bool is_quiet_ = false;
    bool needs_mark_ = false;
    bool needs_activation_ = true;
    std::uint8_t awaiting_ = 0;
    bool takes_plain_sends_ = false;
    bool refuses_owner_ = false;
    bool is_sealed_ = false;
    bool times_next_send_ = false;
    const std::size_t limit_;
    std::uint64_t timed_number_ = 0;
    protocol::Time timed_at_;
    std::uint64_t next_at_last_look_ = 0;
    std::atomic<std::uint64_t> refusals_{0};
};

}  // namespace bowline::topics
