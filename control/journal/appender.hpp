#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "control/log.hpp"
#include "control/topics/journal_link.hpp"
#include "dataplane/topics/held_cursor.hpp"
#include "journal/writer.hpp"
#include "protocol/time.hpp"

namespace bowline::control::journaling {

/// Moves a topic's messages from its log to the disk. It is a cursor that holds, from before the first message, so it
/// writes straight from the log's memory. Thread: the journal's writing one. Pure.
class Appender {
public:
    /// `link` and `report` outlive this.
    Appender(std::unique_ptr<journal::Writer> writer, topics::JournalLink& link, const dataplane::topics::LogView& log,
             const LogSink& report);

    /// Whether write() or sync() has something to do now.
    [[nodiscard]] bool has_work(protocol::Time now) const;
    /// When a full disk is tried again.
    [[nodiscard]] protocol::Time deadline() const { return retry_at_; }
    /// `wall_ns`: the time of day, which the batches get.
    void write(protocol::Time now, std::uint64_t wall_ns);
    /// Returns whether there was anything to sync.
    bool sync();
    /// Retention. About once a second.
    void tend(std::uint64_t wall_ns);
    /// Writes and syncs the rest. No message may follow. The end is clean unless that fails.
    void close(std::uint64_t wall_ns);

private:
    using State = topics::JournalLink::State;

    /// Returns whether all that it took has been written.
    bool write_some(std::uint64_t wall_ns);
    void skip_to(std::uint64_t number);
    /// Returns whether it went well.
    bool check(const journal::Outcome<void>& outcome);
    void show();

    std::unique_ptr<journal::Writer> writer_;
    topics::JournalLink& link_;
    const dataplane::topics::LogView log_;
    const LogSink& report_;
    dataplane::topics::HeldCursor cursor_;
    std::vector<std::pair<dataplane::topics::HeldCursor, std::size_t>> queued_;  ///< where each batch began; its bytes
    protocol::Time retry_at_ = protocol::Time::never();
};

}  // namespace bowline::control::journaling
