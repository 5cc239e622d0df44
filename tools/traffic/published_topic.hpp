#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "bowline/engine.hpp"
#include "bowline/topic.hpp"
#include "tools/support/text.hpp"

namespace bowline::tools {

/// In --hold-for, every subscriber.
inline constexpr const char* kHoldForAll = "all";

/// One topic of a command that publishes: how far its subscribers and its journal have got, and what went wrong with
/// either. Tells their events on standard error.
///
/// Thread: the engine's.
class PublishedTopic {
public:
    struct Settings {
        std::vector<std::string> hold_for;
        Duration hold_limit;
        bool may_leave_out = false;  ///< what a full journal does not take
        bool json = false;
        bool is_one_of_several = false;
        bool submits = false;
    };

    PublishedTopic(Publisher publisher, Settings settings);

    [[nodiscard]] Publisher publisher() const { return publisher_; }
    [[nodiscard]] bool submits() const { return settings_.submits; }
    /// The number of this run's first message. With a journal there may have been others before.
    [[nodiscard]] std::uint64_t first() const { return first_; }
    /// How many this run has published.
    [[nodiscard]] std::uint64_t messages() const { return publisher_.status().sent + 1 - first_ - skipped_; }
    void on_skipped(std::uint64_t count) { skipped_ += count; }

    /// For a submitter, whose numbers are known only once it has met a leader.
    void count_from_now();
    void tell_of_no_leader() const;
    /// `leader_down` and `leader_up`. For people, the engine has logged them.
    void tell_of_leader(const Event& event) const;
    /// `submissions_uncertain` and `submissions_dropped`.
    void tell_of_report(const Event& event);
    [[nodiscard]] std::uint64_t dropped() const { return dropped_; }

    void on_subscriber_event(const Event& event);
    /// `subscriber_denied` and `publication_denied`.
    void tell_of_denial(const Event& event) const;
    /// Reads how far the subscribers are. Returns whether one for which the topic holds has moved on.
    bool look();
    /// How many nodes have subscribed, and how many of them are known to have reached the last message without a gap.
    [[nodiscard]] std::size_t joined() const { return readers_.size(); }
    [[nodiscard]] std::size_t complete() const;
    /// How many have missed messages, apart from the numbers that were skipped. The text names them, behind a "; ".
    [[nodiscard]] std::size_t incomplete() const;
    [[nodiscard]] std::string losses_text() const;
    [[nodiscard]] bool knows(const std::string& subscriber) const { return readers_.contains(subscriber); }
    /// Whether one that is up has yet to reach the last message.
    [[nodiscard]] bool is_being_read() const;
    /// The same, without those that were behind at give_up_on_slow_readers() and have not come that far since.
    [[nodiscard]] bool is_worth_a_wait() const;
    void give_up_on_slow_readers();
    /// What to say of a subscriber for which the topic holds, should it get no further. Empty if all have everything.
    [[nodiscard]] std::string debt() const;
    /// The first time that one of those was left behind; or empty.
    [[nodiscard]] const std::string& failure() const { return failure_; }

    void on_journal_event(const Event& event);
    /// A gap grows for as long as the disk is full, so it is told only when the next begins, or by this call.
    void tell_left_out();
    [[nodiscard]] bool awaits_commit() const;
    /// Whether the journal has messages that it is to sync, however long that takes.
    [[nodiscard]] bool awaits_sync() const;
    /// Which of this run's messages are not safe in the journal, and why; or empty.
    [[nodiscard]] std::string journal_failure() const;

private:
    struct Reader {
        std::uint64_t handled = 0;
        bool is_there = false;
        bool is_up = false;
        std::uint64_t ignored_before = 0;
        std::uint64_t missed = 0;
    };

    [[nodiscard]] std::uint64_t missed_by(const Reader& reader) const;
    void tell_of_subscriber(const Event& event) const;
    void tell_of_journal(const Event& event) const;
    [[nodiscard]] bool is_named(const std::string& name) const;
    [[nodiscard]] bool holds_for(const std::string& name, const Reader& reader) const;

    Publisher publisher_;
    Settings settings_;
    std::string of_topic_;  // " of 'NAME'", where it is not the only one
    std::uint64_t first_;
    std::uint64_t skipped_ = 0;
    std::map<std::string, Reader> readers_;
    std::string failure_;
    std::string journal_error_;  // the latest, which the publisher forgets once there is room again
    bool has_journal_failed_ = false;
    std::uint64_t dropped_ = 0;
    std::uint64_t left_out_ = 0;
    std::uint64_t first_left_out_ = 0;
    std::uint64_t last_left_out_ = 0;
    std::uint64_t first_untold_ = 0;  // 0: none
};

}  // namespace bowline::tools
