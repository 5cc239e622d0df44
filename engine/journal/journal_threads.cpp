#include "engine/journal/journal_threads.hpp"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <stdexcept>
#include <utility>

#include "engine/journal/disk_schedule.hpp"
#include "engine/journal/pauses.hpp"
#include "engine/simulation/simulated_machine.hpp"
#include "journal/marks.hpp"
#include "os/wall_clock.hpp"

namespace bowline::engine {

using topics::JournalLink;
using topics::journaling::Appender;

namespace {

constexpr std::size_t kMarksAtOnce = 1024;

/// In several jobs, so that neither other jobs nor a stop wait for all logs of a large journal.
void restore_marks_later(BulkThread& bulk, const std::shared_ptr<journal::MarkRestorer>& marks) {
    std::function<void()> job = [&bulk, marks] {
        marks->restore(kMarksAtOnce / 4);
        restore_marks_later(bulk, marks);
    };
    if (marks->left() != 0) {
        bulk.take(job);
    }
}

}  // namespace

/// The step of the writing thread.
class JournalThreads::Writing {
public:
    explicit Writing(JournalThreads& threads) : threads_(threads) {}

    Task::Pause step() {
        using End = WriterPauses::Pause::End;
        if (sleeper_.is_still_armed()) {
            threads_.wakes_for_any_message_.exchange(end_ == End::any_message);
        }
        if (journal_.published() != 0) {
            threads_.bells_->looked_at_ns = os::steady_time_ns();
        }
        const DiskSchedule::Pass pass = schedule_.run();
        if (pass.has_written || pass.awaits_round || topics_ != journal_.published()) {
            topics_ = journal_.published();
            threads_.release_files_if_short();
        }
        const protocol::Time now = threads_.clock_.now();
        if (threads_.is_hurried_ && threads_.is_hurried_.exchange(false)) {
            pauses_.on_hurry(now);
        }
        if (pass.has_written || pass.has_more) {
            pauses_.on_work(now);
            sleeper_.on_work();
            return {};
        }
        if (pass.awaits_round) {
            pauses_.on_messages(now);
        }
        const WriterPauses::Pause pause = pauses_.next(now);
        // A sleep for which the owner was not told to wake it must begin anew.
        if (std::exchange(end_, pause.end) != pause.end) {
            sleeper_.on_work();
        }
        const protocol::Duration most = std::min(pause.most, pass.deadline - now);
        return end_ == End::time ? sleeper_.nap(most) : sleeper_.sleep(most);
    }

private:
    JournalThreads& threads_;
    topics::journaling::Journal& journal_ = *threads_.journal_;
    Sleeper sleeper_{threads_.writer_.alarm()};
    WriterPauses pauses_{journal_, threads_.is_never_woken_};
    WriterPauses::Pause::End end_{};  ///< of the last pause
    std::size_t topics_ = 0;
    DiskSchedule schedule_{journal_, threads_.clock_, [this] { threads_.tell_owner(); }};
};

/// The step of the reading thread. After a read, the pauses double. A subscriber that reads fast finds its queue filled
/// again, and a slow one costs few wake-ups. The later pauses end early if a cursor asks, but a dedicated worker cannot
/// while the owner sleeps.
class JournalThreads::Reading {
public:
    Reading(JournalThreads& threads, dataplane::topics::SharedState& shared_state)
        : threads_(threads), ring_([&owner = threads.owner_, &shared_state](dataplane::PeerIndex peer) {
              if (peer < shared_state.spread.peers()) {
                  shared_state.ring_worker(peer);
              }
              owner.ring();
          }) {}

    Task::Pause step() {
        const bool is_armed = sleeper_.is_still_armed();
        threads_.bells_->is_awaited.exchange(false);
        const topics::journaling::Replayer::Progress progress = threads_.journal_->replay(threads_.clock_.now(), ring_);
        threads_.tell_owner();
        if (progress.has_read) {
            pause_ = kJournalFirstNap;
            sleeper_.on_work();
            return {};
        }
        const protocol::Duration idle = threads_.is_never_woken_ ? kLongestPause : kJournalLongestSleep;
        const protocol::Duration most =
            std::min(pause_ < kLongestPause ? pause_ : idle, progress.deadline - threads_.clock_.now());
        const bool naps = threads_.is_never_woken_ || pause_ < kLongestNap;
        pause_ = naps || is_armed ? std::min(pause_ * 2, kLongestPause) : pause_;
        return naps ? sleeper_.nap(most) : sleeper_.sleep(most);
    }

private:
    static constexpr protocol::Duration kLongestNap = protocol::Duration::us(100);
    static constexpr protocol::Duration kLongestPause = protocol::Duration::ms(10);

    JournalThreads& threads_;
    const topics::journaling::Replayer::Ring ring_;
    Sleeper sleeper_{threads_.reader_.alarm()};
    protocol::Duration pause_ = kLongestPause;
};

JournalThreads::JournalThreads(const Clock& clock, Alarm& owner, const TaskPlace& place, bool is_never_woken)
    : clock_(clock),
      owner_(owner),
      disk_(place.machine != nullptr ? *place.machine->disk() : real_disk_),
      is_never_woken_(is_never_woken),
      writer_(place, {"bowline-journal", true}),
      reader_(place, {"bowline-replay", true}),
      bulk_(place, owner) {}

void JournalThreads::start_writing() {
    if (!writer_.is_running()) {
        writer_.start(std::bind_front(&Writing::step, std::make_shared<Writing>(*this)));
    }
}

Error error_of(const journal::Fault& fault) { return {Error::Kind::system, fault.message}; }

Result<std::unique_ptr<JournalThreads>> JournalThreads::open(const Config& config, const Clock& clock, Alarm& owner,
                                                             const TaskPlace& place, control::LogSink log) {
    std::unique_ptr<JournalThreads> made(
        new JournalThreads(clock, owner, place, config.prefault == Config::Prefault::on));
    journal::Outcome<std::unique_ptr<journal::Folder>> folder =
        journal::repeat_while_busy([&] { return journal::Folder::open(made->disk_, config.journal); });
    if (!folder) {
        return error_of(folder.fault());
    }
    const auto marks = std::make_shared<journal::MarkRestorer>(**folder);
    made->had_logs_ = marks->left() != 0;
    if (marks->left() <= kMarksAtOnce) {
        marks->restore(kMarksAtOnce);
    }
    (*folder)->keep_inventory();
    made->journal_ = std::make_unique<topics::journaling::Journal>(
        *std::move(folder),
        topics::journaling::JournalSettings{.publisher = config.name,
                                            .patterns = config.journal_topics,
                                            .segment_bytes = config.journal_segment_bytes,
                                            .retain_bytes = static_cast<std::uint64_t>(config.journal_retain_bytes),
                                            .retain_age_ns = static_cast<std::uint64_t>(config.journal_retain_age_ns),
                                            .replay_rate = config.journal_replay_rate,
                                            .skips_when_full = config.journal_when_full == Config::WhenFull::gap,
                                            .delays = {protocol::Duration::ns(config.journal_write_delay_ns),
                                                       protocol::Duration::ns(config.journal_sync_delay_ns)}},
        std::move(log));
    made->journal_->set_bulk_thread([&bulk = made->bulk_](std::function<void()>& job) { return bulk.take(job); });
    restore_marks_later(made->bulk_, marks);
    if (made->journal_->retention().has_limit()) {
        try {  // retention also runs on a node that publishes nothing
            made->start_writing();
        } catch (const std::runtime_error& refusal) {
            return Error{Error::Kind::system, refusal.what()};
        }
    }
    return made;
}

Result<void> JournalThreads::start(dataplane::topics::SharedState& shared_state, topics::JournalBells& bells) try {
    if (bells_ == nullptr) {
        bells.hurry = [this] { hurry(); };
        bells_ = &bells;
    }
    start_writing();
    if (!reader_.is_running()) {
        reader_.start(std::bind_front(&Reading::step, std::make_shared<Reading>(*this, shared_state)));
    }
    if (disk_.is_short_of_descriptors()) {  // the threads close their files when they wake
        writer_.alarm().ring();
        reader_.alarm().ring();
    }
    return {};
} catch (const std::runtime_error& refusal) {
    return Error{Error::Kind::system, refusal.what()};
}

void JournalThreads::close() {
    if (std::exchange(is_closed_, true)) {
        return;
    }
    writer_.end();
    reader_.end();
    bulk_.finish();
    if (journal_ != nullptr) {
        // close() reports the fault, if it stays.
        static_cast<void>(journal::repeat_while_busy([this] { return journal_->try_close(journal_time_ns()); }));
        journal_->close(journal_time_ns());
    }
}

void JournalThreads::tell_owner() {
    if (journal_->published() != 0 && bells_->has_news) {  // without a log, start() may not have set `bells_`
        owner_.ring();
    }
}

void JournalThreads::release_files_if_short() {
    if (disk_.is_short_of_descriptors()) {
        journal_->for_each_appender([](Appender& appender, JournalLink& /*link*/) { appender.release_files(); });
        tell_owner();
    }
}

}  // namespace bowline::engine
