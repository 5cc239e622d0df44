#include "engine/journal/journal_threads.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <new>
#include <optional>
#include <stdexcept>
#include <utility>

#include <poll.h>
#include <pthread.h>
#include <sys/prctl.h>

#include "journal/marks.hpp"
#include "os/epoll_wait.hpp"
#include "os/threads.hpp"
#include "os/wall_clock.hpp"

namespace bowline::engine {

using topics::JournalLink;
using topics::journaling::Appender;

namespace {

std::uint64_t wall_time_ns() { return static_cast<std::uint64_t>(std::max<std::int64_t>(os::unix_time_ns(), 0)); }

/// How a thread of the journal waits. Right after work it naps, which spares the owner the system call of waking it.
/// After a while it arms its alarm, looks for work once more, and sleeps.
class Drowse {
public:
    /// With an `idle_nap`, it takes naps of that length instead of sleeping, and never arms the alarm.
    Drowse(const char* name, Alarm& alarm, std::optional<protocol::Duration> idle_nap)
        : alarm_(alarm), idle_nap_(idle_nap) {
        ::pthread_setname_np(::pthread_self(), name);
        ::prctl(PR_SET_TIMERSLACK, 1000UL);  // this thread's own
    }

    /// After each look for work.
    void after(bool has_worked, protocol::Time now, protocol::Time deadline) {
        if (has_worked) {
            naps_until_ = now + kNapsFor;
            nap_ = kFirstNap;
            is_armed_ = false;
        } else if (now < naps_until_) {
            wait(std::min(nap_, deadline - now), 0);
            nap_ = std::min(nap_ + kFirstNap, kLongestNap);
        } else if (idle_nap_) {
            wait(std::min(*idle_nap_, deadline - now), 0);
        } else if (std::exchange(is_armed_, !is_armed_)) {
            wait(earlier(deadline, now + kLongestSleep) - now, 1);
        } else {
            alarm_.arm();
        }
    }
    /// What could not be done for lack of memory is tried again later.
    void after_shortage() const { wait(kLongestSleep / 10, 0); }

private:
    /// Short at first, since a sync is often answered with the next message.
    static constexpr protocol::Duration kFirstNap = protocol::Duration::us(4);
    static constexpr protocol::Duration kLongestNap = protocol::Duration::us(50);
    static constexpr protocol::Duration kNapsFor = protocol::Duration::ms(10);
    static constexpr protocol::Duration kLongestSleep = protocol::Duration::s(1);

    void wait(protocol::Duration time, nfds_t alarms) const {
        pollfd alarm{.fd = alarm_.fd(), .events = POLLIN, .revents = 0};
        const timespec limit = os::timespec_of(std::max<std::int64_t>(time.ns(), 0));
        ::ppoll(&alarm, alarms, &limit, nullptr);
    }

    Alarm& alarm_;
    std::optional<protocol::Duration> idle_nap_;
    protocol::Time naps_until_;
    protocol::Duration nap_ = kFirstNap;
    bool is_armed_ = false;
};

}  // namespace

Error error_of(const journal::Fault& fault) { return {Error::Kind::system, fault.message}; }

Result<std::unique_ptr<JournalThreads>> JournalThreads::open(const Config& config, const Clock& clock, Alarm& owner,
                                                             control::LogSink log) {
    std::unique_ptr<JournalThreads> made(new JournalThreads(clock, owner, config.prefault == Config::Prefault::on));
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
                                            .skips_when_full = config.journal_when_full == Config::WhenFull::gap},
        std::move(log));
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
    for (std::thread* const thread : {&writer_, &reader_}) {
        if (thread->joinable()) {
            thread->join();
        }
    }
    if (journal_ != nullptr) {
        // close() reports the fault, if it stays.
        static_cast<void>(journal::repeat_while_busy([this] { return journal_->try_close(wall_time_ns()); }));
        journal_->close(wall_time_ns());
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
    }
}

void JournalThreads::write() {
    constexpr protocol::Duration kTendEvery = protocol::Duration::s(1);
    constexpr protocol::Duration kIdleNap = protocol::Duration::us(100);  // it delays the first sync after a pause
    os::confine_this_thread(cpus_);
    Drowse drowse("bowline-journal", writer_alarm_, never_sleeps_ ? std::optional(kIdleNap) : std::nullopt);
    std::size_t topics = 0;
    for (protocol::Time tend_at; !is_ending_;) {
        try {
            if (const protocol::Time now = clock_.now(); tend_at <= now) {
                tend_at = now + kTendEvery;
                journal_->retention().apply();
                journal_->for_each_appender(
                    [](Appender& appender, JournalLink& /*link*/) { appender.tend(wall_time_ns()); });
                tell_owner();
            }
            protocol::Time deadline = tend_at;
            const bool has_worked = append(deadline);
            if (has_worked || topics != journal_->published()) {
                topics = journal_->published();
                release_files_if_short();
            }
            if (const bool has_closed = journal_->close_ended(wall_time_ns()); journal_->run_jobs() || has_closed) {
                tell_owner();
            }
            drowse.after(has_worked, clock_.now(), deadline);
        } catch (const std::bad_alloc&) {
            drowse.after_shortage();
        }
    }
}

/// All are written before any is synced, so that the disk works on them together.
bool JournalThreads::append(protocol::Time& deadline) {
    const protocol::Time now = clock_.now();
    bool has_worked = false;
    journal_->for_each_appender([&](Appender& appender, JournalLink& link) {
        if (appender.has_work(now)) {
            if (link.state == JournalLink::State::writing) {
                link.unsynced_since_ns = std::chrono::steady_clock::now().time_since_epoch().count();
            }
            appender.write(now, wall_time_ns());
            has_worked = true;
        }
        deadline = earlier(deadline, appender.deadline());
    });
    if (!has_worked) {
        return false;
    }
    tell_owner();
    journal_->for_each_appender([&](Appender& appender, JournalLink& link) {
        const protocol::Time before = clock_.now();
        if (appender.sync()) {
            tell_owner();
            link.last_sync_ns = (clock_.now() - before).ns();
            link.sync_ns += link.last_sync_ns;
        }
    });
    return true;
}

void JournalThreads::read(dataplane::topics::SharedState& shared_state) {
    constexpr protocol::Duration kIdleNap = protocol::Duration::ms(10);
    os::confine_this_thread(cpus_);
    Drowse drowse("bowline-replay", reader_alarm_, never_sleeps_ ? std::optional(kIdleNap) : std::nullopt);
    const topics::journaling::Replayer::Ring ring = [&](dataplane::PeerIndex peer) {
        if (peer < shared_state.spread.peers()) {
            shared_state.ring_worker(peer);
        }
        owner_.ring();
    };
    while (!is_ending_) {
        try {
            bells_->is_awaited.exchange(false);
            const topics::journaling::Replayer::Progress progress = journal_->replay(clock_.now(), ring);
            tell_owner();
            drowse.after(progress.has_read, clock_.now(), progress.deadline);
        } catch (const std::bad_alloc&) {
            drowse.after_shortage();
        }
    }
}

}  // namespace bowline::engine
