#include "engine/topics/topics_waiter.hpp"

#include <algorithm>
#include <array>
#include <cerrno>

#include <sys/epoll.h>
#include <sys/timerfd.h>

#include "engine/errors.hpp"
#include "engine/simulation/simulated_machine.hpp"
#include "engine/topics/topics.hpp"
#include "os/epoll_wait.hpp"

namespace bowline::engine {

Result<TopicsWaiter::Descriptors> TopicsWaiter::Descriptors::open(SimulatedMachine* machine) {
    if (machine != nullptr) {
        return Descriptors{{}, {}, machine};
    }
    os::Descriptor epoll(::epoll_create1(EPOLL_CLOEXEC));
    os::Descriptor timer(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK));
    epoll_event expiry{.events = EPOLLIN, .data = {.u64 = 1}};
    if (!epoll || !timer || ::epoll_ctl(epoll.get(), EPOLL_CTL_ADD, timer.get(), &expiry) != 0) {
        return Error{Error::Kind::system, "no descriptor to wait for: " + os::explain_errno(errno)};
    }
    return Descriptors{std::move(epoll), std::move(timer)};
}

bool TopicsWaiter::has_work() {
    const protocol::Time now = clock_.now();
    return topics_.manager.has_work() || topics_.manager.deadline() <= now || topics_.poll.needs_flush(now);
}

bool TopicsWaiter::arm() {
    // A device signals no room. And a reader of another user may have taken the alarm's byte, which only delays us.
    constexpr protocol::Duration kRetryMin = protocol::Duration::us(20);
    constexpr protocol::Duration kRetryMax = protocol::Duration::ms(1);
    constexpr protocol::Duration kLongestSleep = protocol::Duration::s(1);
    std::array<epoll_event, 16> events{};
    bool has_expired = false;
    for (int count = events.size(); machine_ == nullptr && count == events.size();) {
        count = ::epoll_wait(epoll_.get(), events.data(), events.size(), 0);
        has_expired = has_expired || std::any_of(events.begin(), events.begin() + std::max(count, 0),
                                                 [](const epoll_event& event) { return event.data.u64 != 0; });
    }
    topics_.borrowed.prepare_to_sleep();
    if (topics_.poll.journal != nullptr) {
        topics_.poll.journal->journal().request_seen_syncs();
    }
    if (has_work()) {
        return false;
    }
    const protocol::Time now = clock_.now();
    protocol::Time deadline = earlier(topics_.manager.deadline(), now + kLongestSleep);
    if (topics_.poll.is_blocked()) {
        // A busy device has room again within microseconds. The pause doubles while it takes nothing.
        if (const std::uint64_t sent = topics_.counters().tx_packets; std::exchange(blocked_.packets, sent) != sent) {
            blocked_.at = now;
        }
        deadline = earlier(deadline, now + std::clamp(now - blocked_.at, kRetryMin, kRetryMax));
    } else if (topics_.poll.is_inline()) {
        deadline = earlier(deadline, topics_.schedulers.front()->deadline());
    }
    // Setting a real timer is slow, so one that fires too early is left alone.
    if (machine_ != nullptr) {
        machine_->set_timer(deadline - now);
    } else if (has_expired || deadline < timer_at_) {
        timer_at_ = deadline;
        const itimerspec once{.it_interval = {},
                              .it_value = os::timespec_of(std::max<std::int64_t>((deadline - now).ns(), 1))};
        ::timerfd_settime(timer_.get(), 0, &once, nullptr);
    }
    return true;
}

}  // namespace bowline::engine
