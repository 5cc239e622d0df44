#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "dataplane/topics/held_cursor.hpp"
#include "journal/writer.hpp"
#include "protocol/log_sink.hpp"
#include "protocol/time.hpp"
#include "topics/common/journal_link.hpp"
#include "topics/journal/rounds.hpp"

namespace bowline::topics::journaling {

/// The epoch of a replica's log until it has had a leader.
inline constexpr std::uint64_t kNoLeaderYet = 1;

/// What all Appenders of a node go by.
struct Pacing {
    Delays delays;
    journal::Disk* disk = nullptr;  ///< for its clock
    std::atomic<bool> is_stopping{false};
    std::atomic<bool> has_jobs{false};  ///< they may read a replica's files
};

/// Moves a topic's messages from its log to the disk. It is a cursor that holds, from before the first message, so it
/// writes straight from the log's memory. Thread: the journal's writing one. Pure.
class Appender {
public:
    /// `link`, `pacing` and `report` outlive this.
    Appender(std::shared_ptr<journal::Writer> writer, topics::JournalLink& link, const dataplane::topics::LogView& log,
             const Pacing& pacing, const protocol::LogSink& report);

    /// Whether write() or sync_if_due() has something to do now.
    [[nodiscard]] bool has_work(protocol::Time now) const;
    /// When the next round has something to do, or a full or busy disk is tried again.
    [[nodiscard]] protocol::Time deadline() const;
    /// Whether there are messages that wait for nothing but a round.
    [[nodiscard]] bool awaits_round() const { return !obstacle_ && !may_close(); }
    /// Whether somebody waits for the next sync.
    [[nodiscard]] bool is_awaited() const { return writer_->synced() < awaited().synced; }
    /// Whether that is a program or a job, and not only the topic's close or the room in its log.
    [[nodiscard]] bool is_urgent() const {
        return link_.requests.awaits_each_sync || link_.requests.sync_to > link_.synced ||
               (link_.user.is_replica && (pacing_.has_jobs || link_.requests.is_ending || link_.is_filling(log_)));
    }
    /// The log's next number, if only tend() and the close are left to do until that changes. Otherwise 0.
    [[nodiscard]] std::uint64_t idle_at() const {
        return !obstacle_ && retry_at_.is_never() && !has_more_to_tend_ && writer_->synced() == log_.next_number()
                   ? writer_->synced()
                   : 0;
    }
    [[nodiscard]] const dataplane::topics::LogView& log() const { return log_; }
    /// `wall_ns`: the time of day, which the batches get.
    void write(protocol::Time now, std::uint64_t wall_ns);
    /// Follows write(). Returns whether it has tried to sync.
    bool sync_if_due() { return (obstacle_ || rounds_.owes_sync(marks())) && sync(); }
    /// Whether somebody waits for each sync, and the next messages would soon have to wait for a new segment too.
    /// `also_if_sealed`: see Writer::should_roll_early().
    [[nodiscard]] bool should_roll_early(bool also_if_sealed) const;
    /// Starts that segment. If the disk is full or busy, nobody is told, and it is not tried again before tend().
    void roll_early(std::uint64_t wall_ns);
    /// Retention. About once a second, and soon again if it has more.
    void tend(std::uint64_t wall_ns);
    [[nodiscard]] bool has_more_to_tend() const { return has_more_to_tend_; }
    /// Whether try_close() has no messages left to wait for.
    [[nodiscard]] bool may_close() const {
        return link_.state == State::failed || writer_->synced() == log_.next_number();
    }
    /// Writes and syncs the rest. No message may follow. The end is clean unless that fails.
    void close(std::uint64_t wall_ns);
    /// Like close(), but gives nothing up, so it may be repeated. Returns the fault that is worth waiting for, if any.
    journal::Outcome<void> try_close(std::uint64_t wall_ns);
    /// Syncs, so that the Writer can give up its descriptors.
    void release_files() {
        sync();
        writer_->release_files();
    }

private:
    journal::Outcome<void> close_files();
    using State = topics::JournalLink::State;

    [[nodiscard]] Rounds::Marks marks() const { return {log_.next_number(), writer_->written(), writer_->synced()}; }
    [[nodiscard]] Rounds::Awaited awaited() const;
    /// Returns whether there was anything to sync.
    bool sync();
    /// Returns whether all that it took has been written.
    bool write_some(std::uint64_t wall_ns);
    bool write_rest(std::uint64_t wall_ns);
    /// Moves the cursor back to the first queued batch that the Writer has not written.
    void settle_queued();
    void wait_for_disk(protocol::Time now);
    void enter(State state, const journal::Fault& fault);
    void skip_to(std::uint64_t number);
    /// Returns whether it went well.
    bool check(const journal::Outcome<void>& outcome);
    void show();

    std::shared_ptr<journal::Writer> writer_;
    topics::JournalLink& link_;
    const dataplane::topics::LogView log_;
    const Pacing& pacing_;
    const protocol::LogSink& report_;
    Rounds rounds_{pacing_.delays};
    dataplane::topics::HeldCursor cursor_;
    std::vector<std::pair<dataplane::topics::HeldCursor, std::size_t>> queued_;  ///< where each batch began; its bytes
    protocol::Time retry_at_ = protocol::Time::never();
    std::optional<journal::Fault> obstacle_;  ///< the last fault that may pass, until a write succeeds
    protocol::Time blocked_since_ = protocol::Time::never();
    bool has_more_to_tend_ = false;
    bool has_failed_to_roll_ = false;  ///< early. Each try may fill the disk for a moment, so the next write rolls
    bool is_sync_blocked_ = false;     ///< the next sync waits for `retry_at_` too
    std::uint64_t skipped_to_ = 1;     ///< the end of the last gap, which the Writer may not have recorded yet
};

}  // namespace bowline::topics::journaling
