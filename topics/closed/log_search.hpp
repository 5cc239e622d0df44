#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "protocol/topics/inquiry_frames.hpp"
#include "topics/closed/host.hpp"

namespace bowline::topics {

/// A subscriber's position, as its publisher is told it.
struct AskedPosition {
    std::uint64_t epoch = 0;
    std::uint64_t next = 1;
    bool wants_end = false;

    /// Whether the log with that head has no message and no event for it.
    [[nodiscard]] bool is_complete_in(const journal::Head& head) const {
        return !head.is_open && !head.is_recorded && epoch == head.epochs.back().id && next == head.next &&
               !(wants_end && head.publishing.has_ended);
    }
};

/// Finds the answer to one inquiry, from what the publisher remembers and from the heads of its journal's logs (R56).
/// Times are those of the inquiry. Thread: one at a time. Pure.
class LogSearch {
public:
    /// What the publisher remembers of a topic that it has closed.
    struct End {
        bool has_journal = false;
        std::uint64_t epoch = 0;
        std::uint64_t end = 1;
        std::int64_t opened_ns = 0;
        std::int64_t closed_ns = 0;
    };
    /// What is known of a name without the disk.
    struct Known {
        std::optional<AskedPosition> position = {};
        std::optional<End> end = {};
        std::optional<std::uint64_t> open_epoch = {};  ///< it is being published
        bool is_hidden = false;                        ///< the subscriber is not permitted to know of it
    };
    struct Question {
        protocol::topics::InquiryFrame terms = {};  ///< without its pattern
        std::string pattern;
        std::map<std::string, Known> names;
        std::int64_t remembered_ns = 0;  ///< `names` has every topic that was closed after this
    };
    struct Entry {
        std::string name;
        protocol::topics::Remains remains = protocol::topics::Remains::unknown;
        std::uint64_t epoch = 0;
        std::uint64_t number = 1;  ///< see ClosedFrame
        std::string path = {};     ///< with Remains::journal
        std::int64_t closed_ns = 0;
    };

    /// `folder`: nullptr if it has no logs. It outlives this.
    LogSearch(Question question, const JournalFolder* folder);

    /// Does a part of the work. It returns only a fault that may pass, after which it can be called again.
    journal::Outcome<void> step();
    [[nodiscard]] bool is_done() const { return stage_ == Stage::done; }
    /// The oldest topic comes first. Needs is_done(), like the next.
    [[nodiscard]] const std::vector<Entry>& entries() const { return entries_; }
    /// The subscriber is owed the topics that were closed from then on.
    [[nodiscard]] std::int64_t owed_since_ns() const { return since_ns_; }
    /// Why the entries may lack a topic; empty if every log could be read.
    [[nodiscard]] const std::string& fault() const { return fault_; }

private:
    enum class Stage : std::uint8_t { listing, positions, ends, folder, done };
    struct Log {
        std::string path;
        journal::Head head;
        std::int64_t last_ns = 0;  ///< when it was last known to be in use
    };
    using Names = std::map<std::string, Known>;

    journal::Outcome<void> take_next();
    journal::Outcome<void> list();
    void note(const journal::Fault* fault);
    journal::Outcome<void> answer_position(const std::string& name, const Known& known);
    /// Narrows down when the subscriber had that position.
    journal::Outcome<void> date_position(const Known& known, const std::optional<Log>& log);
    journal::Outcome<void> add_if_owed(const std::string& name, const Known& known);
    journal::Outcome<void> look_at(const std::string& file);
    /// Nothing if that is no readable log of this publisher.
    [[nodiscard]] journal::Outcome<std::optional<Log>> read(const std::string& file);
    [[nodiscard]] journal::Outcome<journal::Point> end_of(const std::string& path, const journal::Head& head) const;
    /// The log that the publisher would continue.
    [[nodiscard]] journal::Outcome<std::optional<Log>> newest_log(const std::string& name, const Known& known);
    [[nodiscard]] journal::Outcome<std::uint64_t> first_wanted(const Log& log) const;
    [[nodiscard]] std::int64_t logs_since_ns() const { return question_.terms.wants_old ? 0 : since_ns_; }

    Question question_;
    const JournalFolder* const folder_;
    Stage stage_ = Stage::listing;
    std::vector<std::string> files_;  ///< sorted
    Names::const_iterator name_;
    std::size_t file_ = 0;
    std::string file_prefix_;  ///< of every log that matches the pattern
    std::int64_t since_ns_;
    std::int64_t reading_ns_ = 0;  ///< the latest time at which the positions show the subscriber to have been reading
    std::int64_t subscribed_ns_ = protocol::topics::kInquiryTimeMax;  ///< the earliest by which it had subscribed
    std::size_t positions_ = 0;
    std::vector<Entry> entries_;
    std::string fault_;
};

}  // namespace bowline::topics
