#include "engine/waiting/waiter.hpp"

#include <cerrno>
#include <string>
#include <system_error>

#include <sys/epoll.h>

#include "engine/simulation/simulated_machine.hpp"
#include "os/epoll_wait.hpp"

namespace bowline::engine {

namespace {

std::string explain_epoll_errno(int error) {
    return std::generic_category().message(error) + (error == ENOSPC   ? "; raise fs.epoll.max_user_watches"
                                                     : error == EMFILE ? "; raise the limit (ulimit -n)"
                                                                       : "");
}

}  // namespace

Result<void> Waiter::open(detail::PeerStates peers) {
    if (machine() != nullptr) {
        attach(-1);
        static_cast<void>(descriptor());
        return {};
    }
    bool opened = alarm()->open();
    if (opened) {
        epoll_ = os::Descriptor(epoll_create1(EPOLL_CLOEXEC), os::InChild::kept);
        opened = epoll_ && os::add_to_epoll(epoll_.get(), alarm()->fd()) && attach(epoll_.get());
    }
    if (!opened) {
        return Error{Error::Kind::system, "cannot create a descriptor to wait for: " + explain_epoll_errno(errno)};
    }
    // The thread may be about to wait because of an earlier refusal.
    peers.for_attached([this](const detail::PeerState& peer) {
        if (peer.on_its_thread() && peer.back_pressured.load(std::memory_order_relaxed) != 0) {
            on_refused(peer.index);
            has_room_ = true;
        }
    });
    return {};
}

Result<void> Waiter::watch(Guest& guest) {
    if (machine() == nullptr && !os::add_to_epoll(epoll_.get(), guest.descriptor())) {
        return Error{Error::Kind::system, "cannot wait for topics: " + explain_epoll_errno(errno)};
    }
    guest_ = &guest;
    return {};
}

void Waiter::close() {
    guest_ = nullptr;
    detach();
    alarm()->ring();
}

void Waiter::begin_waiting() {
    polls_since_wait_ = 0;
    if (!setup_.batch.reasons.has(polling::Reason::waiting)) {
        setup_.batch.reasons.set(polling::Reason::waiting);
        alarm()->set_may_sleep(true);
        if (machine() == nullptr && batch().reasons.has(polling::Reason::senders)) {
            owes_look_ = true;
            waiting_since_ = std::chrono::steady_clock::now();
        }
        has_room_ = resume() || has_room_;
    }
}

void Waiter::review_senders() {
    constexpr std::chrono::microseconds kReview(50);  // far longer than a store stays in a processor's buffer
    owes_look_ = owes_look_ && std::chrono::steady_clock::now() - waiting_since_ < kReview;
}

int Waiter::descriptor() {
    begin_waiting();
    if (!std::exchange(exported_, true)) {
        alarm()->ring();
    }
    return epoll_.get();
}

WaitResult Waiter::wait(std::chrono::nanoseconds timeout, const void* frame) {
    if (setup_.batch.is_in_handler()) {
        if (setup_.batch.released.has_left(frame, true)) {
            return {WaitStatus::ready};  // a handler has thrown, and the next poll ends that one
        }
        return {WaitStatus::failed, {Error::Kind::misuse, "called from within a handler: return from it first"}};
    }
    begin_waiting();
    if (machine() != nullptr) {
        return machine()->wait(timeout);
    }
    if (!exported_ && !arm()) {
        return {WaitStatus::ready};
    }
    const timespec limit = os::timespec_of(timeout.count());
    const int ready = os::wait_in_epoll(epoll_.get(), timeout.count() < 0 ? nullptr : &limit);
    if (ready < 0 && errno != EINTR) {
        return {WaitStatus::failed, {Error::Kind::system, "cannot wait: " + std::generic_category().message(errno)}};
    }
    return {ready > 0 ? WaitStatus::ready : ready == 0 ? WaitStatus::timed_out : WaitStatus::interrupted};
}

bool Waiter::has_work() {
    if (batch().phase != detail::Batch::Phase::idle || !batch().released.owed.empty() || setup_.must_poll()) {
        return true;
    }
    has_room_ = alarm()->take_room() || has_room_;
    return has_own_work() || has_room_ || (guest_ != nullptr && guest_->has_work());
}

bool Waiter::arm() {
    if (has_work()) {  // the first look saves the system calls under load
        return false;
    }
    if (machine() != nullptr) {
        machine()->clear_timer();
    }
    alarm()->arm();
    review_senders();
    return !has_work() && (guest_ == nullptr || guest_->arm()) && arm_sources();
}

[[gnu::noinline]] void Waiter::after_poll() {
    constexpr unsigned kPollsOfBusyThread = 64;
    const bool had_items = !batch().items().empty();
    has_room_ = has_made_room();
    if (!exported_ && !has_room_ && ++polls_since_wait_ >= kPollsOfBusyThread) {
        setup_.batch.reasons.clear(polling::Reason::waiting);
        alarm()->set_may_sleep(false);
        suspend();
    }
    if (exported_ && !arm()) {
        alarm()->ring();
    }
    if (exported_ && machine() != nullptr) {
        machine()->after_poll(had_items);
    }
}

void Waiter::on_accepted() {
    set_asleep(false);
    alarm()->ring();
}

}  // namespace bowline::engine
