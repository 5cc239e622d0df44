#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "journal/fault.hpp"
#include "journal/folder.hpp"
#include "journal/log.hpp"
#include "journal/writer.hpp"
#include "journal/writer_group.hpp"
#include "protocol/topics/notices.hpp"
#include "protocol/topics/records.hpp"

namespace bowline::journal {

/// A recorder's copy of one publisher's topic. What a subscriber is handed is queued here, and stays until write() has
/// got it into the journal, so that a full disk loses nothing unless leave_out() is called.
///
/// Thread: one at a time. The folder outlives it.
class LogCopy {
public:
    /// Numbers [first, end).
    using Range = std::pair<std::uint64_t, std::uint64_t>;

    /// Where a log ends.
    struct End {
        std::uint64_t log_id = 0;
        std::uint64_t epoch = 0;
        std::uint64_t next = 0;
    };

    /// `options`: the log's name, and the sizes and ages.
    LogCopy(Folder& folder, WriterOptions options, std::function<std::uint64_t()> entropy)
        : folder_(folder), options_(std::move(options)), entropy_(std::move(entropy)) {}

    /// Goes on with the folder's log `id`, which it recovers.
    Outcome<void> resume(std::uint64_t id, std::uint64_t now_ns, bool has_failed = false);
    /// The same for a log that needs no recovery. It is opened when there is something to write.
    void resume_later(End closed);
    /// Closes the log. Needs writer().
    Outcome<void> close() { return writer_->close(has_failed_, has_failed_); }
    /// Whether close() will store that the topic's ingest has failed.
    [[nodiscard]] bool has_failed() const { return has_failed_; }
    /// Closes the log and frees its Writer, until there is more to write. Needs writer().
    Outcome<void> suspend();
    [[nodiscard]] bool is_suspended() const { return suspended_.has_value(); }
    /// Of what is written. Nothing until a log is resumed or made.
    [[nodiscard]] std::optional<End> written_end() const {
        return writer_ ? End{writer_->id(), writer_->epoch(), writer_->written()} : suspended_;
    }

    /// As in `topic_started`. At 1 the publisher has begun anew, and so another log begins beside the old one. Any
    /// other number continues the log, and takes back what it has from there on. A new log begins no earlier than
    /// `floor`. `epochs` is the publisher's list. Unless it ends with `epoch`, that epoch begins at `first`.
    void start(std::uint64_t epoch, std::uint64_t first, std::uint64_t floor, std::vector<Epoch> epochs = {});
    /// After start(), with rising numbers. Those between are recorded as a gap. A submission with a name needs
    /// `sent_ns`, and so do notices. A message has at most one of the two.
    void add(std::uint64_t number, std::optional<std::uint64_t> key, std::span<const std::byte> message,
             std::optional<std::int64_t> sent_ns = std::nullopt, const protocol::topics::Submission& submission = {},
             const protocol::topics::Notices& notices = {});
    void skip_to(std::uint64_t number);
    /// After start(): the topic's ingest has failed, and the topic ends here.
    void add_failure() { queue_.push_back({.kind = Step::Kind::failure}); }

    /// If the queue starts the topic's first log, opens a Writer for it, and leaves the files to a WriterGroup.
    void open_for_group(std::uint64_t now_ns);
    /// What the queue asks of the Writer. Nothing without a Writer, or if the topic starts again.
    [[nodiscard]] std::optional<WriterGroup::Need> need() const;
    /// Writes what is queued. After Fault::Kind::full the rest is still queued.
    Outcome<void> write(std::uint64_t now_ns);
    Outcome<void> sync();
    /// Turns the queued messages into gaps, which need no room, and returns them.
    std::vector<Range> leave_out();

    [[nodiscard]] bool has_queue() const { return !queue_.empty(); }
    /// Whether everything that was queued is durable.
    [[nodiscard]] bool is_synced() const {
        return queue_.empty() && (writer_ ? writer_->synced() == writer_->end() : is_suspended());
    }
    /// Whether a message is queued, or was written and is not durable. Gaps do not count.
    [[nodiscard]] bool has_unsynced_messages() const;
    /// Null until a log is resumed or made, and while it is suspended.
    [[nodiscard]] Writer* writer() const { return writer_.get(); }

private:
    struct Step {
        enum class Kind : std::uint8_t { start, messages, gap, failure };
        Kind kind = Kind::start;
        std::uint64_t first = 0;
        std::uint64_t end = 0;           ///< of a start: the first number if it makes a log
        std::vector<Epoch> epochs = {};  ///< of a start
        std::uint64_t log_id = 0;        ///< of a start: the id if it makes a log
        std::vector<std::byte> records = {};
        std::uint64_t time_ns = 0;  ///< of the first attempt to write it
        bool has_send_times = false;
        bool has_opened = false;  ///< of a start: open_for_group() has opened its log
    };

    Outcome<void> open(std::uint64_t id, const Step& start, std::uint64_t now_ns);
    Outcome<void> reopen(std::uint64_t now_ns);
    Outcome<void> begin(const Step& start, std::uint64_t now_ns);
    Outcome<void> adopt_epochs(const Step& start);
    /// Begins the announced epochs that begin at or before `number`.
    Outcome<void> reach(std::uint64_t number);
    Outcome<void> write_messages(Step& batch);

    Folder& folder_;
    WriterOptions options_;
    std::function<std::uint64_t()> entropy_;
    std::unique_ptr<Writer> writer_;
    std::optional<End> suspended_;
    bool has_written_messages_ = false;  ///< since the last sync()
    bool has_failed_ = false;            ///< since the last start that was written
    std::deque<Step> queue_;
};

}  // namespace bowline::journal
