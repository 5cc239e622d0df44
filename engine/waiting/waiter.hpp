#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <span>
#include <utility>

#include "bowline/engine.hpp"
#include "bowline/result.hpp"
#include "dataplane/control_messages.hpp"
#include "engine/api/batch.hpp"
#include "engine/api/send_detour.hpp"
#include "engine/threads/alarm.hpp"
#include "os/descriptor.hpp"

namespace bowline::engine {

class SimulatedMachine;

/// Lets a polling thread sleep until its next poll has work. It exists from that thread's first wait() or descriptor().
/// Whoever has work for the thread rings its Alarm; its Poller knows what else there is to wait for.
/// Polls call it only for Reason::waiting, which ends when the thread has gone back to polling without pause.
///
/// Thread: the polling one.
class Waiter {
public:
    struct Setup {
        detail::Batch& batch;  ///< the thread's
        std::shared_ptr<Alarm> alarm;
        std::function<bool()> must_poll;  ///< for a reason outside the poller, such as a stop
        detail::SendDetour& sends;
        /// Waits in place of the descriptors. Every poll leaves the alarm up to date for it.
        SimulatedMachine* machine = nullptr;
    };

    /// A source of work beside the poller.
    class Guest {
    public:
        Guest() = default;
        virtual ~Guest() = default;
        Guest(const Guest&) = delete;
        Guest& operator=(const Guest&) = delete;

        [[nodiscard]] virtual int descriptor() const = 0;
        [[nodiscard]] virtual bool has_work() = 0;
        /// Leaves the descriptor unreadable until there is work. False if there is some already.
        [[nodiscard]] virtual bool arm() = 0;
    };

    explicit Waiter(Setup setup) : setup_(std::move(setup)) {}
    virtual ~Waiter() = default;
    Waiter(const Waiter&) = delete;
    Waiter& operator=(const Waiter&) = delete;

    /// `peers`: all of the engine's.
    Result<void> open(detail::PeerStates peers);
    /// At most one, after open(). It lasts until close().
    Result<void> watch(Guest& guest);
    /// Lets go of the transport and the workers. The descriptor stays readable.
    void close();

    /// From now on, every poll leaves the descriptor up to date.
    int descriptor();
    /// `frame`: on the stack, of the program's call; see ReleasedPoll.
    WaitResult wait(std::chrono::nanoseconds timeout, const void* frame);

    virtual void before_poll() {}
    void after_poll();
    /// Inline mode: a message that was accepted between polls needs one to leave.
    void on_accepted();
    /// A send to the peer was back-pressured.
    virtual void on_refused(dataplane::PeerIndex peer) = 0;

protected:
    /// Starts listening to the thread's sources of work. False with errno.
    virtual bool attach(int epoll) = 0;
    virtual void detach() = 0;
    [[nodiscard]] virtual bool has_own_work() = 0;
    /// The last step before sleep. False if there is work instead.
    [[nodiscard]] virtual bool arm_sources() { return true; }
    /// The next polls are not going to call this.
    virtual void suspend() {}
    /// The last polls have not called this. Returns whether a refused send is worth another try.
    [[nodiscard]] virtual bool resume() { return false; }
    /// After a poll: whether a refused send is worth another try.
    [[nodiscard]] virtual bool has_made_room() { return false; }

    [[nodiscard]] bool has_work();
    /// For arm_sources(). The thread has only just begun to wait, so a Sender may have queued a message without ringing
    /// the alarm, and the last look may not have seen it yet. Unless it looks again soon, it must not sleep.
    [[nodiscard]] bool owes_look() const { return owes_look_; }
    /// Ends that if enough time has passed. has_work() has to follow.
    void review_senders();

    [[nodiscard]] const std::shared_ptr<Alarm>& alarm() const { return setup_.alarm; }
    [[nodiscard]] SimulatedMachine* machine() const { return setup_.machine; }
    [[nodiscard]] const detail::Batch& batch() const { return setup_.batch; }
    /// While the thread sleeps on the exported descriptor, a send has to make that readable.
    void set_asleep(bool asleep) { setup_.sends.set_wakes(asleep && exported_); }

private:
    void begin_waiting();
    /// Prepares for sleep. False if there is work instead.
    [[nodiscard]] bool arm();

    Setup setup_;
    os::Descriptor epoll_;
    Guest* guest_ = nullptr;
    unsigned polls_since_wait_ = 0;
    std::chrono::steady_clock::time_point waiting_since_;  ///< while it owes a look
    bool owes_look_ = false;
    bool exported_ = false;
    bool has_room_ = false;  ///< seen, and not followed by a poll yet
};

/// What Engine::wait() makes of a wait.
inline Result<bool> readiness_of(const WaitResult& waited) {
    return waited.status == WaitStatus::failed ? Result<bool>(waited.error) : Result<bool>(waited.ready());
}

}  // namespace bowline::engine
