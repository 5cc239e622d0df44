#include "engine/journal/journal_threads.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <new>
#include <stdexcept>
#include <utility>

#include <poll.h>
#include <pthread.h>
#include <sys/prctl.h>

#include "engine/journal/disk_schedule.hpp"
#include "journal/marks.hpp"
#include "os/cpus.hpp"
#include "os/epoll_wait.hpp"
#include "os/threads.hpp"

namespace bowline::engine {

using topics::JournalLink;
using topics::journaling::Appender;

namespace {

constexpr protocol::Duration kFirstNap = protocol::Duration::us(4);
constexpr protocol::Duration kLongestSleep = protocol::Duration::s(1);

/// How a thread of the journal waits.
class Sleeper {
public:
    Sleeper(const char* name, Alarm& alarm) : alarm_(alarm) {
        ::pthread_setname_np(::pthread_self(), name);
        ::prctl(PR_SET_TIMERSLACK, 1000UL);  // this thread's own
    }

    /// Nobody ends a nap, so it costs other threads no system call.
    void nap(protocol::Duration time) {
        is_armed_ = false;
        wait(time, 0);
    }
    /// The first call arms the alarm and returns, so that the caller looks for work once more. The second sleeps.
    void sleep(protocol::Duration most) { std::exchange(is_armed_, !is_armed_) ? void(wait(most, 1)) : alarm_.arm(); }
    /// The same, but if nobody rings, the alarm stays armed, and the next call sleeps at once.
    void sleep_on(protocol::Duration most) { is_armed_ ? void(is_armed_ = !wait(most, 1)) : sleep(most); }
    [[nodiscard]] bool is_armed() const { return is_armed_; }
    void on_work() { is_armed_ = false; }

private:
    /// Returns whether it has ended early.
    bool wait(protocol::Duration time, nfds_t alarms) const {
        pollfd alarm{.fd = alarm_.fd(), .events = POLLIN, .revents = 0};
        const timespec limit = os::timespec_of(std::max<std::int64_t>(time.ns(), 0));
        return ::ppoll(&alarm, alarms, &limit, nullptr) != 0;
    }

    Alarm& alarm_;
    bool is_armed_ = false;
};

/// How long the writing thread waits when it has nothing to do, and what may end that.
class WriterPauses {
public:
    struct Pause {
        enum class End : std::uint8_t { time, urgent_work, any_message };
        End end;
        protocol::Duration most;
    };

    WriterPauses(const topics::journaling::Journal& journal, bool is_never_woken)
        : journal_(journal), is_never_woken_(is_never_woken) {}

    void on_work(protocol::Time now) {
        on_messages(now);
        naps_until_ = must_watch() ? now + kNapsFor : naps_until_;
        nap_ = kFirstNap;
    }
    /// It goes on with its rounds for a while, so that a pause in the traffic does not cost the owner a system call.
    void on_messages(protocol::Time now) { rounds_until_ = now + kLongestSleep; }
    /// If nobody wakes this thread, it has to watch for the next request by itself.
    void on_hurry(protocol::Time now) { naps_until_ = is_never_woken_ ? now + kNapsFor : naps_until_; }

    Pause next(protocol::Time now) {
        if (now < naps_until_) {
            return {Pause::End::time, std::exchange(nap_, std::min(nap_ + kFirstNap, kLongestNap))};
        }
        const protocol::Duration to_round = topics::journaling::Rounds::next_round(now, journal_.delays().write) - now;
        if (is_never_woken_) {
            return {Pause::End::time, must_watch() ? kWatchEvery : std::min(kLookEvery, to_round)};
        }
        if (now < rounds_until_ && !must_watch()) {
            return {Pause::End::urgent_work, to_round};
        }
        // Only a poll wakes this thread, and the program may be busy for long after a send. A replica gets its
        // messages only in polls.
        return {Pause::End::any_message,
                journal_.has_own_topics()
                    ? (journal_.delays().write < kIdleRound ? kIdleRound : std::min(to_round, kLongestSleep))
                    : kLongestSleep};
    }

private:
    static constexpr protocol::Duration kLongestNap = protocol::Duration::us(50);
    static constexpr protocol::Duration kNapsFor = protocol::Duration::ms(10);
    /// These delay the first awaited sync after a pause.
    static constexpr protocol::Duration kWatchEvery = protocol::Duration::us(100);
    static constexpr protocol::Duration kLookEvery = protocol::Duration::ms(1);
    static constexpr protocol::Duration kIdleRound = protocol::Duration::ms(10);

    /// The next message may be urgent, and nobody would say so.
    [[nodiscard]] bool must_watch() const {
        return journal_.must_watch_logs() || (is_never_woken_ && journal_.has_awaited_logs());
    }

    const topics::journaling::Journal& journal_;
    const bool is_never_woken_;
    protocol::Time naps_until_;
    protocol::Time rounds_until_;
    protocol::Duration nap_ = kFirstNap;
};

}  // namespace

Error error_of(const journal::Fault& fault) { return {Error::Kind::system, fault.message}; }

Result<std::unique_ptr<JournalThreads>> JournalThreads::open(const Config& config, const Clock& clock, Alarm& owner,
                                                             std::vector<int> cpus, control::LogSink log) {
    std::unique_ptr<JournalThreads> made(
        new JournalThreads(clock, owner, std::move(cpus), config.prefault == Config::Prefault::on));
    if (!made->writer_alarm_.open() || !made->reader_alarm_.open()) {
        return Error{Error::Kind::system, "no descriptor for the journal: " + os::explain_errno(errno)};
    }
    journal::Outcome<std::unique_ptr<journal::Folder>> folder =
        journal::repeat_while_busy([&] { return journal::Folder::open(made->disk_, config.journal); });
    if (!folder) {
        return error_of(folder.fault());
    }
    journal::restore_marks(**folder);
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
    if (made->journal_->retention().has_limit()) {
        try {  // retention also runs on a node that publishes nothing
            made->writer_ = os::start_thread([threads = made.get()] { threads->write(); });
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
    if (!writer_.joinable()) {
        writer_ = os::start_thread([this] { write(); });
    }
    if (!reader_.joinable()) {
        reader_ = os::start_thread([this, &shared_state] { read(shared_state); });
    }
    if (disk_.is_short_of_descriptors()) {  // the threads close their files when they wake
        writer_alarm_.ring();
        reader_alarm_.ring();
    }
    return {};
} catch (const std::runtime_error& refusal) {
    return Error{Error::Kind::system, refusal.what()};
}

void JournalThreads::close() {
    if (is_ending_.exchange(true)) {
        return;
    }
    writer_alarm_.ring();
    reader_alarm_.ring();
    bulk_.finish();
    for (std::thread* const thread : {&writer_, &reader_}) {
        if (thread->joinable()) {
            thread->join();
        }
    }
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

void JournalThreads::write() {
    using End = WriterPauses::Pause::End;
    os::confine_this_thread(cpus_);
    Sleeper sleeper("bowline-journal", writer_alarm_);
    WriterPauses pauses(*journal_, is_never_woken_);
    WriterPauses::Pause pause{};
    std::size_t topics = 0;
    DiskSchedule schedule(*journal_, clock_, [this] { tell_owner(); });
    while (!is_ending_) {
        try {
            if (journal_->published() != 0) {
                bells_->looked_at_ns = std::chrono::steady_clock::now().time_since_epoch().count();
            }
            const DiskSchedule::Pass pass = schedule.run();
            if (pass.has_written || pass.awaits_round || topics != journal_->published()) {
                topics = journal_->published();
                release_files_if_short();
            }
            const protocol::Time now = clock_.now();
            if (is_hurried_ && is_hurried_.exchange(false)) {
                pauses.on_hurry(now);
            }
            if (pass.has_written || pass.has_more) {
                pauses.on_work(now);
                sleeper.on_work();
                continue;
            }
            if (pass.awaits_round) {
                pauses.on_messages(now);
            }
            // A sleep for which the owner was not told to wake it must begin anew.
            if (const End before = pause.end; (pause = pauses.next(now)).end != before) {
                sleeper.on_work();
            }
            const protocol::Duration most = std::min(pause.most, pass.deadline - now);
            pause.end == End::time ? sleeper.nap(most) : sleeper.sleep_on(most);
            if (sleeper.is_armed()) {
                wakes_for_any_message_.exchange(pause.end == End::any_message);
            }
        } catch (const std::bad_alloc&) {
            sleeper.nap(kLongestSleep / 10);
        }
    }
}

/// After a read, the pauses double. A subscriber that reads fast finds its queue filled again, and a slow one costs few
/// wake-ups. The later pauses end early if a cursor asks, but a dedicated worker cannot while the owner sleeps.
void JournalThreads::read(dataplane::topics::SharedState& shared_state) {
    constexpr protocol::Duration kLongestNap = protocol::Duration::us(100);
    constexpr protocol::Duration kLongestPause = protocol::Duration::ms(10);
    os::confine_this_thread(cpus_);
    Sleeper sleeper("bowline-replay", reader_alarm_);
    const topics::journaling::Replayer::Ring ring = [&](dataplane::PeerIndex peer) {
        if (peer < shared_state.spread.peers()) {
            shared_state.ring_worker(peer);
        }
        owner_.ring();
    };
    for (protocol::Duration pause = kLongestPause; !is_ending_;) {
        try {
            bells_->is_awaited.exchange(false);
            const topics::journaling::Replayer::Progress progress = journal_->replay(clock_.now(), ring);
            tell_owner();
            if (progress.has_read) {
                pause = kFirstNap;
                sleeper.on_work();
                continue;
            }
            const protocol::Duration idle = is_never_woken_ ? kLongestPause : kLongestSleep;
            const protocol::Duration most =
                std::min(pause < kLongestPause ? pause : idle, progress.deadline - clock_.now());
            is_never_woken_ || pause < kLongestNap ? sleeper.nap(most) : sleeper.sleep(most);
            pause = sleeper.is_armed() ? pause : std::min(pause * 2, kLongestPause);
        } catch (const std::bad_alloc&) {
            sleeper.nap(kLongestSleep / 10);
        }
    }
}

}  // namespace bowline::engine
