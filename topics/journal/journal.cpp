#include "topics/journal/journal.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "journal/head_file.hpp"
#include "protocol/mutant.hpp"
#include "protocol/printable.hpp"
#include "protocol/topics/names.hpp"
#include "topics/journal/latest_values.hpp"
#include "topics/replicas/log/state_file.hpp"

namespace bowline::topics::journaling {

Journal::Journal(std::unique_ptr<journal::Folder> folder, JournalSettings settings, protocol::LogSink report)
    : folder_(std::move(folder)),
      settings_(std::move(settings)),
      report_(std::move(report)),
      retention_(
          *folder_, settings_.retain_bytes, settings_.retain_age_ns,
          [this](const std::string& line) { report_(protocol::LogLevel::warning, line); },
          replicas::first_unsummarized),
      pacing_{.delays = {std::min(settings_.delays.write, settings_.delays.sync), settings_.delays.sync},
              .disk = &folder_->disk()},
      budget_(settings_.replay_rate) {}

bool Journal::keeps(std::string_view topic) const {
    const auto fits = [topic](const std::string& pattern) { return protocol::topics::matches(pattern, topic); };
    return settings_.patterns.empty() || std::ranges::any_of(settings_.patterns, fits);
}

journal::WriterOptions Journal::options_for(journal::LogName name, std::uint64_t entropy, std::uint64_t wall_ns) const {
    return {.name = std::move(name),
            .seed = entropy,
            .now_ns = wall_ns,
            .segment_bytes = settings_.segment_bytes,
            .retain_bytes = settings_.retain_bytes,
            .retain_age_ns = settings_.retain_age_ns};
}

journal::Outcome<std::weak_ptr<journal::Writer>> Journal::open_for_replica(const std::string& topic,
                                                                           std::uint64_t entropy,
                                                                           std::uint64_t wall_ns) {
    journal::WriterOptions options = options_for({topic, journal::kReplicaPublisher}, entropy, wall_ns);
    options.epoch = kNoLeaderYet;
    options.is_recorder = true;  // its epochs are the leaders'
    options.may_create_later = true;
    journal::Outcome<std::unique_ptr<journal::Writer>> writer = journal::Writer::open(*folder_, options);
    BOWLINE_TRY(writer);
    return std::weak_ptr(replica_writers_.emplace_back(*std::move(writer)));
}

journal::Outcome<std::unique_ptr<Journal::Opened>> Journal::open(topics::TopicManager& manager,
                                                                 const std::string& topic, bool delivers_synced,
                                                                 std::uint64_t entropy, std::uint64_t wall_ns) {
    journal::WriterOptions options = options_for({topic, settings_.publisher}, entropy, wall_ns);
    options.epoch = topics::epoch_from(entropy);
    options.delivers_synced = delivers_synced;
    options.may_create_later = !protocol::mutated("r21_full_refuses");
    const std::lock_guard lock(opening_mutex_);
    journal::Outcome<std::unique_ptr<journal::Writer>> writer = journal::Writer::open(*folder_, options);
    BOWLINE_TRY(writer);
    auto log = std::make_unique<Opened>();
    log->writer = *std::move(writer);
    report_recovery(topic, *log->writer);
    std::vector<topics::JournalLink::Epoch> epochs;
    for (const journal::Epoch& epoch : log->writer->epochs()) {
        epochs.push_back({epoch.id, epoch.first});
    }
    log->link =
        std::make_unique<topics::JournalLink>(manager.context().agenda.journal_bells(), std::move(epochs),
                                              log->writer->end(), settings_.skips_when_full && !delivers_synced);
    log->link->requests.awaits_each_sync = delivers_synced;
    return log;
}

/// It is recovered just as for its next publisher, who then goes on in the same epoch.
journal::Outcome<journal::Head> Journal::load_closed(const std::string& path, std::uint64_t entropy,
                                                     std::uint64_t wall_ns) {
    const journal::Outcome<journal::Head> head = journal::HeadFile(disk(), path).load();
    if (!head || (!head->is_open && !head->is_recorded)) {
        return head;
    }
    journal::WriterOptions options = options_for(head->name, entropy, wall_ns);
    options.id = head->id;
    options.epoch = topics::epoch_from(entropy);
    options.delivers_synced = head->publishing.delivers_synced;
    const std::lock_guard lock(opening_mutex_);
    const journal::Outcome<std::unique_ptr<journal::Writer>> writer = journal::Writer::open(*folder_, options);
    BOWLINE_TRY(writer);
    report_recovery(head->name.topic, **writer);
    BOWLINE_TRY((*writer)->close(head->publishing.has_ended, head->publishing.has_failed));
    return journal::HeadFile(disk(), path).load();
}

void Journal::report_recovery(const std::string& topic, const journal::Writer& writer) const {
    const journal::Recovery& recovery = writer.recovery();
    if (recovery.gap) {
        report_(protocol::LogLevel::error,
                fmt::format("topic '{}': {} is {}, so numbers {} to {} are skipped in case they were used; "
                            "`bowline journal verify` names all that is lost",
                            topic, recovery.gap->file, name_of(recovery.gap->cause), recovery.gap->first,
                            recovery.gap->end - 1));
    }
    if (recovery.has_unused_namesake) {
        report_(
            protocol::LogLevel::warning,
            fmt::format("topic '{}': the journal has several logs for it, and only the newest is used ({}); to use a "
                        "restored one instead, stop the node and move the newest away",
                        topic, protocol::printable(writer.path())));
    }
    if (recovery.has_new_epoch) {
        report_(
            protocol::LogLevel::warning,
            fmt::format(
                "topic '{}': its journal {}; the old epoch ends with message {}, and epoch {:016x} goes on from there",
                topic,
                recovery.was_unclean ? "was not closed" : "is a copy, or the attributes of its files have changed",
                writer.end() - 1, writer.epoch()));
    }
}

journal::Outcome<void> Journal::restore_latest(Opened& log, const std::string& topic,
                                               const dataplane::topics::LogShape& shape,
                                               std::array<std::span<std::byte>, 2> memories, std::size_t bytes_max) {
    std::vector<dataplane::topics::TopicWriter> writers;
    for (const std::span<std::byte> memory : memories) {
        if (!memory.empty()) {
            writers.emplace_back(memory, shape, log.writer->epoch(), log.link->first);
        }
    }
    const auto restored =
        restore_latest_values(folder_->disk(), log.writer->path(), log.link->first, writers, bytes_max);
    BOWLINE_TRY(restored);
    if (restored->has_too_many_keys || restored->too_long != 0) {
        return journal::Fault{
            journal::Fault::Kind::refused,
            restored->has_too_many_keys
                ? fmt::format("its journal has more than {} message keys to restore: raise keys_max (--keys-max), "
                              "to {} at most, or leave out restore_latest (--restore-latest)",
                              shape.keys_max, protocol::topics::kKeysMax)
                : fmt::format("its journal has a message of {} bytes to restore: raise keyed_message_max "
                              "(--keyed-message-max) to {}",
                              restored->too_long, restored->too_long + protocol::topics::RecordWord::kStampBytes)};
    }
    log.restores_later = restored->is_unfinished;
    log.link->has_restored_values = restored->lost_first == 0 && log.writer->figures().first == 1;
    if (restored->lost_first != 0) {
        report_(
            protocol::LogLevel::warning,
            fmt::format("topic '{}': its journal lacks messages {} to {}, so a restored value from before those may "
                        "be outdated; see `bowline journal verify`",
                        topic, restored->lost_first, restored->lost_last));
    }
    return {};
}

topics::Topic& Journal::publish(protocol::Time now, topics::TopicManager& manager, std::unique_ptr<Opened> log,
                                std::string name, topics::TopicSettings settings, std::span<std::byte> memory,
                                std::span<std::byte> stage) {
    // Before the topic points at it, and whatever throws.
    topics::JournalLink& link = *links_.emplace_back(std::move(log->link));
    topics::Topic& topic =
        manager.publish(now, std::move(name), std::move(settings), memory, log->writer->epoch(), {&link, stage});
    const std::string path = log->writer->path();
    serve(link, path, topic.writer.view(), std::move(log->writer), topic.front().writer.view());
    if (log->restores_later) {
        manager.publishing().restorations.begin(topic, link.oldest);
    }
    return topic;
}

void Journal::attach(std::unique_ptr<topics::JournalLink> link, const std::string& path,
                     const dataplane::topics::LogView& shown, std::shared_ptr<journal::Writer> writer,
                     const dataplane::topics::LogView& written) {
    serve(*links_.emplace_back(std::move(link)), path, shown, std::move(writer), written);
}

/// A closed topic, a feed or a report may still have one.
void Journal::free_unused_links() {
    std::erase_if(links_, [this](const std::shared_ptr<topics::JournalLink>& link) {
        if (link->threads != 0 || link.use_count() != 1) {
            return false;
        }
        std::erase_if(awaited_, [&](const AwaitedLog& it) { return it.link == link.get(); });
        for (const std::unique_ptr<Log>& log : logs()) {
            if (log->link == link.get()) {
                log->link = nullptr;
            }
        }
        return true;
    });
}

void Journal::serve(topics::JournalLink& link, const std::string& path, const dataplane::topics::LogView& shown,
                    std::shared_ptr<journal::Writer> writer, const dataplane::topics::LogView& written) {
    free_unused_links();
    const auto is_free = [](const std::unique_ptr<Log>& it) { return !it->is_written && !it->is_read; };
    const auto place = static_cast<std::size_t>(std::ranges::find_if(logs(), is_free) - logs().begin());
    if (place == count_) {
        logs_.at(place) = std::make_unique<Log>();
        ++count_;
    }
    Log& kept = *logs_[place];
    kept.link = &link;
    kept.replayer.emplace(folder_->disk(), path, link, shown, report_);
    if (writer != nullptr) {
        if (link.requests.awaits_each_sync) {
            std::erase_if(awaited_, [](const AwaitedLog& it) { return it.link->requests.is_ending.load(); });
            awaited_.push_back({&link, written, written.next_number()});
        }
        kept.appender.emplace(std::move(writer), link, written, pacing_, report_);
        awaited_count_ += link.requests.awaits_each_sync ? 1U : 0U;
        own_count_ += link.user.is_replica ? 0U : 1U;
        kept.is_written = true;
    } else {
        --link.threads;
    }
    kept.is_read = true;
    ++published_;
}

bool Journal::has_awaited_messages() {
    bool has_work = false;
    for (AwaitedLog& it : awaited_count_ <= kAwaitedLogsMax ? std::span(awaited_) : std::span<AwaitedLog>()) {
        if (!it.link->requests.is_ending) {  // otherwise its memory may be gone
            const std::uint64_t next = it.log.next_number();
            has_work = std::exchange(it.seen, next) != next || has_work;
        }
    }
    return has_work;
}

void Journal::request_seen_syncs() const {
    for (const std::unique_ptr<Log>& log : logs()) {
        if (log->link != nullptr) {
            log->link->request_sync(log->link->requests.seen_to);
        }
    }
}

void Journal::post_bulk(std::function<void()> job) {
    if (!take_bulk_job_ || !take_bulk_job_(job)) {
        post({}, [work = std::move(job)] {
            work();
            return true;
        });
    }
}

bool Journal::run_jobs() {
    journal::TaskRunner in_order;
    return run_jobs(in_order);
}

namespace {

/// The calling thread is done with a closed topic.
void let_go(std::atomic<bool>& is_used, topics::JournalLink& link) {
    const std::shared_ptr<const void> keep = link.shared_from_this();
    is_used = false;
    --link.threads;
    link.ring();
}

}  // namespace

std::size_t Journal::next_busy(std::size_t from) {
    IdleLog* const all = idle_.data();
    for (std::size_t index = from, end = count_; index < end; ++index) {
        IdleLog& idle = all[index];
        if (idle.next_number != nullptr && idle.next_number->load() == idle.next) {
            continue;
        }
        idle = {};
        if (const Log& log = *logs_[index]; log.is_written.load(std::memory_order_acquire)) {
            const std::uint64_t next = log.appender->idle_at();
            if (next == 0) {
                return index;
            }
            idle = {&log.appender->log().header().next_number, next, &log.link->requests.is_ending};
            log.link->write_figures.unsynced_since_ns.store(0, std::memory_order_relaxed);
        }
    }
    return kNoLog;
}

std::size_t Journal::next_ended(std::size_t from) const {
    const IdleLog* const all = idle_.data();
    for (std::size_t index = from, end = count_; index < end; ++index) {
        if (all[index].is_ending != nullptr && !all[index].is_ending->load()) {
            continue;
        }
        if (const Log& log = *logs_[index]; log.is_written.load(std::memory_order_acquire) &&
                                            log.link->requests.is_ending && log.appender->may_close()) {
            return index;
        }
    }
    return kNoLog;
}

void Journal::end_appender(std::size_t index) {
    Log& log = *logs_[index];
    idle_[index] = {};
    log.appender.reset();
    awaited_count_ -= log.link->requests.awaits_each_sync ? 1U : 0U;
    own_count_ -= log.link->user.is_replica ? 0U : 1U;
    let_go(log.is_written, *log.link);
}

bool Journal::close_ended(std::uint64_t wall_ns, const std::function<void()>& after_each) {
    bool has_closed = false;
    for (std::size_t index = next_ended(0); index != kNoLog; index = next_ended(index + 1)) {
        if (Log& log = *logs_[index]; !log.link->user.is_replica) {
            idle_[index] = {};  // a full disk leaves it something to try again
            if (!log.appender->try_close(wall_ns)) {
                continue;
            }
            log.appender->close(wall_ns);
        }
        end_appender(index);
        has_closed = true;
        after_each();
    }
    return has_closed;
}

bool Journal::close_ended_replicas() {
    bool has_closed = false;
    for (std::size_t index = next_ended(0); index != kNoLog; index = next_ended(index + 1)) {
        if (logs_[index]->link->user.is_replica) {
            end_appender(index);
            has_closed = true;
        }
    }
    return has_closed;
}

Replayer::Progress Journal::replay(protocol::Time now, const Replayer::Ring& ring) {
    Replayer::Progress progress;
    budget_.set_short_of_descriptors(folder_->disk().is_short_of_descriptors());
    const std::span<const std::unique_ptr<Log>> all = logs();
    for (std::size_t index = turn_, end = turn_ + all.size(); index != end; ++index) {
        const protocol::Time before = budget_.opens_at();
        if (Log& log = *all[index % all.size()];
            log.is_read.load(std::memory_order_acquire) && log.link->requests.is_ending) {
            log.replayer.reset();
            let_go(log.is_read, *log.link);
        } else if (log.is_read.load(std::memory_order_acquire)) {
            log.replayer->serve(now, budget_, ring, progress);
        }
        turn_ = budget_.opens_at() != before ? (index + 1) % all.size() : turn_;
    }
    return progress;
}

journal::Outcome<void> Journal::try_close(std::uint64_t wall_ns) {
    journal::Outcome<void> outcome;
    for (const std::unique_ptr<Log>& log : logs()) {
        log->replayer.reset();  // which frees its descriptors
        if (auto closed = log->appender ? log->appender->try_close(wall_ns) : journal::Outcome<void>();
            closed.is(journal::Fault::Kind::busy)) {
            outcome = std::move(closed);
        }
    }
    return outcome;
}

void Journal::close_idle_replica_logs() {
    run_jobs();
    for (const std::shared_ptr<journal::Writer>& writer : replica_writers_) {
        if (writer.use_count() == 1 && !protocol::mutated("r37_stop_is_crash")) {
            static_cast<void>(writer->close());  // otherwise the next start finds that it has crashed
        }
    }
}

void Journal::close(std::uint64_t wall_ns) {
    close_idle_replica_logs();
    for (const std::unique_ptr<Log>& log : logs()) {
        if (log->appender) {
            log->appender->close(wall_ns);
        }
        log->appender.reset();
        log->replayer.reset();
    }
    replica_writers_.clear();
    folder_.reset();
}

}  // namespace bowline::topics::journaling
