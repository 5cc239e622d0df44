#include "engine/waiting/inline_waiter.hpp"

#include <algorithm>

#include <sys/timerfd.h>

#include "engine/simulation/simulated_machine.hpp"
#include "os/epoll_wait.hpp"

namespace bowline::engine {

namespace {

// For a device that cannot wake us, or that takes no packets: none of them signals room.
constexpr protocol::Duration kTimedPoll = protocol::Duration::ms(1);
// The device's thread wakes nobody when it asks the worker to stand aside.
constexpr protocol::Duration kLongestSleep = protocol::Duration::ms(100);

}  // namespace

bool InlineWaiter::attach(int epoll) {
    if (machine() == nullptr) {
        timer_ = os::Descriptor(timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK), os::InChild::kept);
        if (!timer_ || !os::add_to_epoll(epoll, timer_.get()) ||
            (host_ != nullptr && !os::add_to_epoll(epoll, host_->wake_ups()))) {
            return false;
        }
    }
    device_ = transport_.make_alarm(epoll);
    return true;
}

bool InlineWaiter::has_own_work() {
    const Worker::Outlook outlook = worker_.outlook();
    return outlook.is_readable || (outlook.has_to_send && !stuck_);
}

bool InlineWaiter::arm_sources() {
    bool device_wakes = device_->arm();
    if (host_ != nullptr) {
        dataplane::host::LinkPoller& link_poller = host_->link_poller(0);
        link_poller.take_wake_ups(host_->wake_ups());
        device_wakes = link_poller.prepare_to_sleep() && device_wakes && !worker_.outlook().has_backlog;
    }
    const protocol::Time now = clock_.now();
    if (worker_.finds_work(now) && !stuck_) {
        return false;
    }
    const protocol::Time deadline = worker_.fall_asleep(now, !std::exchange(asleep_, true));
    // A device without a link takes nothing until it returns, and then the control thread wakes us.
    const bool retries = stuck_ && device_->may_take_packets();
    const protocol::Time latest = now + (device_wakes && !retries && !owes_look() ? kLongestSleep : kTimedPoll);
    set_timer(now, stuck_ ? latest : std::min(latest, deadline));
    set_asleep(true);
    return true;
}

/// Setting a timer is slow, so one that fires too early is left alone. Setting it also clears its expiry.
void InlineWaiter::set_timer(protocol::Time now, protocol::Time deadline) {
    // The kernel's clock and ours drift apart, so a timer that is nearly due may have fired.
    if (machine() != nullptr) {
        machine()->set_timer(deadline - now);
    } else if (deadline < timer_at_ || timer_at_ <= now + kTimedPoll) {
        timer_at_ = deadline;
        const itimerspec once{.it_interval = {},
                              .it_value = os::timespec_of(std::max<std::int64_t>((deadline - now).ns(), 1))};
        timerfd_settime(timer_.get(), 0, &once, nullptr);
    }
}

void InlineWaiter::before_poll() {
    device_->disarm();
    moved_before_ = worker_.outlook().packets_moved;
    if (std::exchange(asleep_, false)) {
        worker_.wake_up();
        set_asleep(false);
    }
}

void InlineWaiter::suspend() {
    if (host_ != nullptr) {
        host_->link_poller(0).stay_awake();
    }
}

bool InlineWaiter::resume() {
    worker_.end_glances();
    stuck_ = false;
    return refused_;
}

bool InlineWaiter::has_made_room() {
    const Worker::Outlook outlook = worker_.outlook();
    const bool moved = outlook.packets_moved != moved_before_ || !batch().items().empty();
    stuck_ = !moved && outlook.has_to_send;
    // Only a send can tell whether there is room, so any progress counts.
    return (moved || (!outlook.was_idle && !stuck_)) && std::exchange(refused_, false);
}

}  // namespace bowline::engine
