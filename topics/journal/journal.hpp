#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "journal/folder.hpp"
#include "journal/folder_retention.hpp"
#include "topics/journal/appender.hpp"
#include "topics/journal/job_queues.hpp"
#include "topics/journal/replayer.hpp"
#include "topics/journal/rounds.hpp"
#include "topics/poll/manager.hpp"

namespace bowline::topics::journaling {

inline constexpr std::size_t kRestoredAtOnceBytes = std::size_t{32} << 20U;

struct JournalSettings {
    std::string publisher;              ///< the node's name
    std::vector<std::string> patterns;  ///< of the topics that are kept; empty: all
    std::uint64_t segment_bytes = std::uint64_t{64} << 20U;
    std::uint64_t retain_bytes = 0;
    std::uint64_t retain_age_ns = 0;
    std::int64_t replay_rate = 0;
    bool skips_when_full = false;
    Delays delays = {};
};

/// A node's journal: for each topic that it keeps, a log in the folder, an Appender and a Replayer. Three threads use
/// it. Only post() and the running of its jobs share a lock. Pure: disk, time and entropy come from outside.
class Journal {
public:
    /// A topic's files, between open() and publish().
    struct Opened {
        std::unique_ptr<journal::Writer> writer;
        std::unique_ptr<topics::JournalLink> link;
        bool restores_later = false;  ///< see restore_latest()
    };
    /// One topic's part. A thread uses it only while its flag is set, so a later topic can take its place.
    struct Log {
        topics::JournalLink* link = nullptr;
        std::optional<Appender> appender;
        std::optional<Replayer> replayer;
        std::atomic<bool> is_written{false};
        std::atomic<bool> is_read{false};
    };

    /// `report` is called on each of the threads.
    Journal(std::unique_ptr<journal::Folder> folder, JournalSettings settings, protocol::LogSink report);

    // — the application's thread —

    [[nodiscard]] bool keeps(std::string_view topic) const;
    /// Recovers the topic's log, or makes it. This is the one time that this thread waits for the disk.
    journal::Outcome<std::unique_ptr<Opened>> open(topics::TopicManager& manager, const std::string& topic,
                                                   bool delivers_synced, std::uint64_t entropy, std::uint64_t wall_ns);
    /// Optional, after open(): see restore_latest_values(). `memories`: the topic's log, and its stage or nothing.
    /// A journal of more than `bytes_max` is left to Restorations, which reads it once the topic is published.
    journal::Outcome<void> restore_latest(Opened& log, const std::string& topic,
                                          const dataplane::topics::LogShape& shape,
                                          std::array<std::span<std::byte>, 2> memories,
                                          std::size_t bytes_max = kRestoredAtOnceBytes);
    /// TopicManager::publish() for what open() has returned. `stage`: as much memory again, if it delivers what is
    /// synced.
    topics::Topic& publish(protocol::Time now, topics::TopicManager& manager, std::unique_ptr<Opened> log,
                           std::string name, topics::TopicSettings settings, std::span<std::byte> memory,
                           std::span<std::byte> stage);

    /// A replica's log, which stays open until close(). Like open(), this waits for the disk.
    journal::Outcome<std::weak_ptr<journal::Writer>> open_for_replica(const std::string& topic, std::uint64_t entropy,
                                                                      std::uint64_t wall_ns);
    /// Replays from `path` for the cursors in `shown`. With a `writer`, it also appends all messages of `written`.
    void attach(std::unique_ptr<topics::JournalLink> link, const std::string& path,
                const dataplane::topics::LogView& shown, std::shared_ptr<journal::Writer> writer = {},
                const dataplane::topics::LogView& written = {});
    /// Any thread. See JournalFolder::load_closed. A recovery delays open().
    journal::Outcome<journal::Head> load_closed(const std::string& path, std::uint64_t entropy, std::uint64_t wall_ns);
    /// Has the writing thread call `job` until it returns true. The jobs of the log at `path` are done in order,
    /// while its Appender is not in use. Those of other logs may run at the same time.
    void post(const std::string& path, JobQueues::Job job) { jobs_.post(path, std::move(job)); }
    /// For a job that uses no Writer, and may take long. Such jobs are done in order too.
    void post_bulk(std::function<void()> job);
    /// `take` has another thread do those jobs. If it returns false, the writing thread does that one.
    void set_bulk_thread(std::function<bool(std::function<void()>&)> take) { take_bulk_job_ = std::move(take); }
    /// From now on, no message waits for a round.
    void begin_stop() { pacing_.is_stopping = true; }
    /// Call after messages were published. Whether a job or a message has come that must not wait for a round.
    [[nodiscard]] bool has_urgent_work() { return (!awaited_.empty() && has_awaited_messages()) || pacing_.has_jobs; }
    /// The program is going to sleep. It waits for the messages that it has seen as not synced.
    void request_seen_syncs() const;
    [[nodiscard]] const JournalSettings& settings() const { return settings_; }
    [[nodiscard]] journal::Disk& disk() const { return folder_->disk(); }
    [[nodiscard]] const std::string& path() const { return folder_->path(); }

    // — the writing thread —

    [[nodiscard]] bool has_jobs() const { return pacing_.has_jobs; }
    /// Whether it has logs of which each sync is awaited.
    [[nodiscard]] bool has_awaited_logs() const { return awaited_count_ != 0; }
    [[nodiscard]] std::size_t awaited_logs() const { return awaited_count_; }
    /// Whether this thread has to find urgent messages by itself, because has_urgent_work() does not tell of them.
    [[nodiscard]] bool must_watch_logs() const {
        return pacing_.delays.write == protocol::Duration() || awaited_count_ > kAwaitedLogsMax;
    }
    [[nodiscard]] const Delays& delays() const { return pacing_.delays; }
    /// Returns whether it has finished any.
    bool run_jobs(journal::TaskRunner& runner) { return jobs_.run(runner); }
    /// The same, one after another.
    bool run_jobs();
    /// A job holds this while it writes files that belong to several logs.
    [[nodiscard]] std::mutex& shared_files_mutex() { return shared_files_mutex_; }

    /// Calls `visit(appender, link)` for each topic that is being written.
    template <typename Visit>
    void for_each_appender(Visit&& visit) const {
        for (const std::unique_ptr<Log>& log : logs()) {
            if (log->is_written.load(std::memory_order_acquire)) {
                visit(*log->appender, *log->link);
            }
        }
    }
    /// The same without those that are idle, each of which costs only a look at its log.
    template <typename Visit>
    void for_each_busy_appender(Visit&& visit) {
        for (std::size_t index = next_busy(0); index != kNoLog; index = next_busy(index + 1)) {
            visit(*logs_[index]->appender, *logs_[index]->link);
        }
    }
    /// Whether it writes a topic that is no replica's.
    [[nodiscard]] bool has_own_topics() const { return own_count_ != 0; }
    /// How many topics it has had. Any thread.
    [[nodiscard]] std::size_t published() const { return published_; }
    /// Closes the files of the closed topics that are synced, or cannot be. Returns whether there were any.
    /// `after_each` may use this journal.
    bool close_ended(
        std::uint64_t wall_ns, const std::function<void()>& after_each = [] {});
    /// The same for the replicas' topics, which need no disk for that.
    bool close_ended_replicas();
    /// For the logs that have no Appender. Not to be used after close().
    [[nodiscard]] journal::FolderRetention& retention() { return retention_; }

    // — the reading thread —

    /// Clear the bell `is_awaited` first.
    Replayer::Progress replay(protocol::Time now, const Replayer::Ring& ring);

    /// Once both threads have ended: Appender::try_close() for each log. Returns a Fault::Kind::busy if any has one.
    journal::Outcome<void> try_close(std::uint64_t wall_ns);
    /// Once both threads have ended: closes the replicas' logs that are between two Appenders. close() does so too.
    void close_idle_replica_logs();
    /// Once both threads have ended: Appender::close() for each log. Lets go of the folder, and keeps the links.
    void close(std::uint64_t wall_ns);

private:
    [[nodiscard]] bool has_awaited_messages();

    /// The most that a poll looks at.
    static constexpr std::size_t kAwaitedLogsMax = 16;

    /// A log of which each sync is awaited.
    struct AwaitedLog {
        const topics::JournalLink* link;
        dataplane::topics::LogView log;
        std::uint64_t seen;  ///< its next number at the last look
    };

    /// A log that had nothing to write or sync when it was at `next`.
    struct IdleLog {
        const std::atomic<std::uint64_t>* next_number = nullptr;  ///< null: it is not known to be idle
        std::uint64_t next = 0;
        const std::atomic<bool>* is_ending = nullptr;
    };
    static constexpr std::size_t kNoLog = SIZE_MAX;

    [[nodiscard]] std::size_t next_busy(std::size_t from);
    [[nodiscard]] std::size_t next_ended(std::size_t from) const;
    void end_appender(std::size_t index);
    [[nodiscard]] std::span<const std::unique_ptr<Log>> logs() const {
        return std::span(logs_).first(count_.load(std::memory_order_acquire));
    }
    [[nodiscard]] journal::WriterOptions options_for(journal::LogName name, std::uint64_t entropy,
                                                     std::uint64_t wall_ns) const;
    void serve(topics::JournalLink& link, const std::string& path, const dataplane::topics::LogView& shown,
               std::shared_ptr<journal::Writer> writer, const dataplane::topics::LogView& written);
    void free_unused_links();
    void report_recovery(const std::string& topic, const journal::Writer& writer) const;

    std::unique_ptr<journal::Folder> folder_;
    const JournalSettings settings_;
    const protocol::LogSink report_;
    journal::FolderRetention retention_;
    std::vector<std::shared_ptr<journal::Writer>> replica_writers_;
    std::mutex shared_files_mutex_;
    std::mutex opening_mutex_;  ///< so that the program does not find its log claimed by load_closed()
    std::function<bool(std::function<void()>&)> take_bulk_job_;
    Pacing pacing_;
    JobQueues jobs_{pacing_.has_jobs};
    std::vector<AwaitedLog> awaited_;            ///< thread: the application's. May have closed topics
    std::atomic<std::size_t> awaited_count_{0};  ///< of those that have an Appender
    std::array<std::unique_ptr<Log>, protocol::topics::kTopicsMax> logs_;
    std::vector<IdleLog> idle_{logs_.size()};  ///< by the same index. Thread: the writing one
    std::atomic<std::size_t> count_{0};
    std::atomic<std::size_t> own_count_{0};
    std::atomic<std::size_t> published_{0};
    std::vector<std::shared_ptr<topics::JournalLink>> links_;  ///< only this thread may destroy one
    ReplayBudget budget_;
    std::size_t turn_ = 0;  ///< of the log after the last that has spent of the budget
};

}  // namespace bowline::topics::journaling
