#include "engine/waiting/waiter.hpp"

#include <algorithm>
#include <cerrno>
#include <system_error>

#include <sys/epoll.h>
#include <sys/timerfd.h>

#include "engine/members/host_group.hpp"
#include "engine/state.hpp"
#include "os/epoll_wait.hpp"

namespace bowline::detail {

namespace {

// For a device that cannot wake us, or that takes no packets: none of them signals room.
constexpr protocol::Duration kTimedPoll = protocol::Duration::ms(1);
// The device's thread wakes nobody when it asks the worker to stand aside.
constexpr protocol::Duration kLongestSleep = protocol::Duration::ms(100);

timespec timespec_of(std::int64_t ns) { return {.tv_sec = ns / 1'000'000'000, .tv_nsec = ns % 1'000'000'000}; }

bool add_to_epoll(int epoll, int fd) {
    epoll_event event{.events = EPOLLIN, .data = {}};
    return epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event) == 0;
}

}  // namespace

Result<void> Waiter::open() {
    bool opened = alarm_->open();
    if (opened) {
        epoll_ = os::UniqueFd(epoll_create1(EPOLL_CLOEXEC));
        opened = epoll_ && add_to_epoll(epoll_.get(), alarm_->fd());
    }
    if (opened && conversation_ == nullptr) {
        timer_ = os::UniqueFd(timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK));
        opened = timer_ && add_to_epoll(epoll_.get(), timer_.get()) &&
                 (engine_.host == nullptr || add_to_epoll(epoll_.get(), engine_.host->wake_ups()));
    }
    if (!opened) {
        return Error{Error::Kind::system, "cannot create a descriptor to wait for: " +
                                              std::generic_category().message(errno) + "; raise the limit (ulimit -n)"};
    }
    if (conversation_ == nullptr) {
        device_.emplace(*engine_.device, epoll_.get(), engine_.config.rx_interrupts == Config::RxInterrupts::on);
    } else {
        conversation_->waiter = this;
        for (const std::unique_ptr<engine::DedicatedWorker>& worker : engine_.workers) {
            worker->set_alarm(conversation_->bells, alarm_);
        }
    }
    // The thread may be about to wait because of an earlier refusal.
    for (const PeerState* const peer : engine_.peers) {
        if (peer->on_its_thread() && peer->back_pressured.load(std::memory_order_relaxed) != 0) {
            on_refused(peer->index);
            has_room_ = true;
        }
    }
    return {};
}

void Waiter::close() {
    device_.reset();
    for (const std::unique_ptr<engine::DedicatedWorker>& worker : engine_.workers) {
        worker->set_alarm(conversation_->bells, nullptr);
    }
    alarm_->ring();
}

int Waiter::descriptor() {
    if (!std::exchange(exported_, true)) {
        alarm_->ring();
    }
    return conversation_ != nullptr ? alarm_->fd() : epoll_.get();
}

Result<bool> Waiter::wait(std::chrono::nanoseconds timeout, const void* frame) {
    if (const Batch& batch = polled_batch(); batch.is_in_handler()) {
        if (batch.released.has_left(frame, true)) {
            return true;  // a handler has thrown, and the next poll ends that one
        }
        return Error{Error::Kind::misuse, "called from within a handler: return from it first"};
    }
    if (!exported_ && !arm()) {
        return true;
    }
    const timespec limit = timespec_of(timeout.count());
    const int ready = os::wait_in_epoll(epoll_.get(), timeout.count() < 0 ? nullptr : &limit);
    if (ready < 0 && errno != EINTR) {
        return Error{Error::Kind::system, "cannot wait: " + std::generic_category().message(errno)};
    }
    return ready > 0;
}

const Batch& Waiter::polled_batch() const { return conversation_ != nullptr ? conversation_->batch : engine_.batch; }

bool Waiter::is_owners() const { return alarm_ == engine_.alarm; }

bool Waiter::has_work() {
    if (const Batch& batch = polled_batch(); engine_.stop == EngineState::Stop::done ||
                                             batch.phase != Batch::Phase::idle || !batch.released.owed.empty() ||
                                             (is_owners() && engine_.stop != EngineState::Stop::running)) {
        return true;
    }
    has_room_ = alarm_->take_room() || has_room_;
    if (is_owners() && ((engine_.stop_asked && !std::exchange(stop_seen_, true)) || engine_.senders.can_feed())) {
        return true;
    }
    if (conversation_ != nullptr) {
        return conversation_->application.has_unread() || has_room_;
    }
    return has_room_ || engine_.worker->readable() || (engine_.worker->has_to_send() && !stuck_);
}

bool Waiter::arm() {
    if (has_work()) {  // the first look saves the system calls under load
        return false;
    }
    alarm_->arm();
    return !has_work() && (conversation_ != nullptr || arm_worker());
}

bool Waiter::arm_worker() {
    EngineWorker& worker = *engine_.worker;
    bool device_wakes = device_->arm();
    if (engine_.host != nullptr) {
        dataplane::host::Switchboard& board = engine_.host->board(0);
        board.take_wake_ups(engine_.host->wake_ups());
        device_wakes = board.prepare_to_sleep() && device_wakes && !engine_.port->has_backlog();
    }
    const protocol::Time now = engine_.clock.now();
    if ((worker.fetch() || worker.due(now)) && !stuck_) {
        return false;
    }
    // The control thread may have fallen asleep just as the last turn left it a notice.
    engine_.control->worker_turned(*engine_.links.front());
    // A device without a link takes nothing until it returns, and then the control thread wakes us.
    const bool retries = stuck_ && engine_.device->gate(0).open();
    const protocol::Time latest = now + (device_wakes && !retries ? kLongestSleep : kTimedPoll);
    set_timer(now, stuck_ ? latest : std::min(latest, worker.next_deadline()));
    if (!std::exchange(asleep_, true)) {
        worker.end_turn(now, false);
    }
    if (exported_) {
        engine_.set_sends_wake(true);
    }
    return true;
}

/// Setting a timer is slow, so one that fires too early is left alone. Setting it also clears its expiry.
void Waiter::set_timer(protocol::Time now, protocol::Time deadline) {
    // The kernel's clock and ours drift apart, so a timer that is nearly due may have fired.
    if (deadline < timer_at_ || timer_at_ <= now + kTimedPoll) {
        timer_at_ = deadline;
        const itimerspec once{.it_interval = {},
                              .it_value = timespec_of(std::max<std::int64_t>((deadline - now).ns(), 1))};
        timerfd_settime(timer_.get(), 0, &once, nullptr);
    }
}

std::uint64_t Waiter::packets_moved() const {
    return engine_.worker->counters().rx_packets + engine_.worker->counters().tx_packets;
}

void Waiter::before_poll() {
    if (!device_) {
        return;
    }
    device_->disarm();
    moved_before_ = packets_moved();
    if (std::exchange(asleep_, false)) {
        engine_.now = engine_.clock.now();
        engine_.worker->on_slept(engine_.now);
        engine_.set_sends_wake(false);
    }
}

void Waiter::after_poll() {
    has_room_ = false;
    if (device_) {
        const bool moved = packets_moved() != moved_before_ || !engine_.batch.items().empty();
        stuck_ = !moved && engine_.worker->has_to_send();
        // Only a send can tell whether there is room, so any progress counts.
        if (moved || (!engine_.idle_turn && !stuck_)) {
            has_room_ = std::exchange(refused_, false);
        }
    }
    if (exported_ && !arm()) {
        alarm_->ring();
    }
}

void Waiter::on_accepted() {
    engine_.set_sends_wake(false);
    alarm_->ring();
}

void Waiter::on_refused(dataplane::PeerIndex peer) {
    if (conversation_ != nullptr) {
        engine_.workers[engine_.spread.owner(peer)]->want_room(peer);
    } else {
        refused_ = true;
    }
}

}  // namespace bowline::detail
