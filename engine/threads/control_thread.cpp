#include "engine/threads/control_thread.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "dataplane/device/kernel_listeners.hpp"
#include "engine/ingest/request_sender.hpp"
#include "engine/members/discovery.hpp"
#include "engine/members/host_group.hpp"
#include "engine/members/host_names.hpp"
#include "engine/members/slot_reclaimer.hpp"
#include "engine/threads/alarm.hpp"
#include "os/memory_limit.hpp"
#include "protocol/wire/host_mac.hpp"

namespace bowline::engine {

using protocol::Duration;
using protocol::Time;

namespace {

// Poll the device often while it comes up, and rarely once it is up, when nothing is waiting on it.
constexpr Duration kTendDown = Duration::ms(1);
constexpr Duration kTendBond = Duration::ms(5);  // peers learn of a switch-over only from this thread
constexpr Duration kTendUp = Duration::ms(100);
// Memory goes back after one to two of these without use. Sooner, and a burst every second would pay for it each time.
constexpr Duration kTrimEvery = Duration::s(2);
// Coalesces peer deadlines. With thousands of idle peers a heartbeat is due every few microseconds, and waking for each
// would take CPU time from busy threads.
constexpr Duration kSleepMin = Duration::us(500);
// Retry interval while a command waits for space in a worker's ring, or for other workers.
constexpr Duration kCommandWaits = Duration::us(50);
// Poll interval while a snapshot is pending. The worker does not signal completion, which saves it a check for waiters
// on every turn.
constexpr Duration kSnapshot = Duration::us(200);
// Poll interval for notices, if the worker does not wake this thread. A handshake takes a few of these.
constexpr Duration kPollNotices = Duration::ms(5);

/// A frame for a peer on this machine has to leave through the worker that has the link.
dataplane::PeerIndex peer_of(const dataplane::Command& command) {
    if (command.kind != dataplane::Command::Kind::transmit) {
        return command.peer;
    }
    const std::byte* const mac = command.frame.bytes.data();
    return command.frame.peer == dataplane::kNoPeer && protocol::wire::is_host_mac(mac)
               ? protocol::wire::peer_of_host_mac(mac)
               : command.frame.peer;
}

bool is_left_to_kernel(const std::string& device, const dataplane::Command& command) {
    bool is_left = false;
    if (command.kind == dataplane::Command::Kind::transmit) {
        const std::span frame = std::span(command.frame.bytes).first(command.frame.length);
        os::try_allocating([&] { is_left = dataplane::leaves_kernels_group(device, frame); });
    }
    return is_left;
}

/// Making a report changes nothing, so only the request fails if memory runs out.
template <typename Make>
void give_report(Answer& answer, const Make& make) {
    if (!os::try_allocating([&] { answer.give(make()); })) {
        answer.give(os::no_memory());
    }
}

}  // namespace

void ControlThread::run() {
    const auto take_steps = [this] {
        while (await_memory()) {
            const Time now = clock_.now();
            if (!step(now)) {
                sleep(now);
            }
        }
    };
    if (!os::try_allocating(take_steps)) {
        fail();
    }
    os::try_allocating([this] { log_device_news(); });  // what has happened since the last follow_link()
    os::try_allocating([this] { refuse_all(); });       // a request without an answer times out
}

/// Returns false if the thread has to end.
bool ControlThread::await_memory() const {
    while (!end_.load(std::memory_order_acquire)) {
        if (os::has_spare_memory()) {
            return true;
        }
        std::this_thread::sleep_for(os::kMemoryPause);
    }
    return false;
}

void ControlThread::fail() {
    has_failed_.store(true, std::memory_order_release);
    inbox_.close();
    farewell_said_.store(true, std::memory_order_release);  // there will be none, so a stop must not wait for it
    on_failure_();
    static_cast<void>(await_memory());
    os::try_allocating([this] { log_(control::LogLevel::error, failure().message); });
}

Error ControlThread::failure() {
    Error error = os::no_memory();
    os::try_allocating(
        [&] { error.message.insert(0, "the engine's control thread has failed, so restart the engine: "); });
    return error;
}

/// Returns true if more work may be ready.
bool ControlThread::step(Time now) {
    bool worked = false;
    if (controller_.security() != protocol::Security::none) {
        resume_guard_.look(now, controller_, links_, has_command_);
    }
    if (host_ != nullptr) {
        follow_host(now);
    }
    if (tend_at_ <= now) {
        // This can be repeated, because `link_epoch_` changes only after the controller has finished.
        if (!os::try_allocating([&] { follow_link(now); })) {
            tend_at_ = now + kTendDown;
        }
        watchdog_.look(now);
    }
    if (groups_.has_changed()) {
        const std::vector<protocol::wire::Group> groups = groups_.take();
        transport_.set_groups(groups);
        controller_.link().set_groups(now, groups);
    }
    if (trim_.at <= now) {
        trim_.at = now + kTrimEvery;
        trim_.run();
    }
    if (!stopping_ && stop_asked_.load(std::memory_order_acquire)) {
        stopping_ = true;
        take_notices(now, worked);  // an association that the worker has just put into use is owed a farewell too
        controller_.begin_stop(now);
    }
    const bool has_requests = inbox_.check();
    follow_members(now);  // after the check, so that a request sees the entries that were read before it
    if (has_requests) {
        do_requests(now);
        worked = true;
    }
    take_notices(now, worked);
    if (controller_.next_deadline() <= now) {
        controller_.on_deadline(now);
        worked = true;
    }
    if (RequestSender* const sender = request_sender_.load(std::memory_order_acquire)) {
        sender->tend(now);
    }
    snapshots_.collect(
        [this](Answer& answer) { give_report(answer, [this] { return make_report_(&snapshots_.snapshot()); }); });
    publish_view();
    prefault_();
    push_commands(worked);
    if (!stopping_ && !has_command_) {
        members_at_ = std::min(members_at_, slots_->tend(now, inbox_));
    }
    if (stopping_ && controller_.stop_said() && all_obeyed()) {
        farewell_said_.store(true, std::memory_order_release);
    }
    return worked;
}

void ControlThread::log_device_news() {
    for (const std::string& line : transport_.take_news()) {
        log_(control::LogLevel::warning, "device '" + device_ + "': " + line);
    }
}

void ControlThread::follow_link(Time now) {
    dataplane::LinkStatus link = transport_.link();
    if (host_ != nullptr) {
        host_->amend(link);
    }
    tend_at_ = now + (!link.up ? kTendDown : link.bond.empty() ? kTendUp : kTendBond);
    if (std::exchange(link_was_up_, link.up) != link.up) {
        wake_worker();
    }
    log_device_news();
    if ((link.up || host_ != nullptr) && link.epoch != link_epoch_ && !stopping_ && controller_.takes_notice()) {
        controller_.set_own_mac(protocol::wire::MacAddress{link.mac});
        link_epoch_ == 0 ? controller_.start(now) : controller_.on_link_back(now);
        link_epoch_ = link.epoch;
    }
    const std::lock_guard lock(view_mutex_);
    device_trouble_ = link.trouble;
}

bool ControlThread::follow(HostGroup& host) {
    host_ = &host;
    host.assign_peers(controller_);
    return host.start([this] { alarm_.ring(); });
}

void ControlThread::follow_host(Time now) {
    if (all_obeyed() && controller_.next_deadline() > now) {
        host_->assign_peers(controller_);
    }
    if (host_->tend(now, controller_, [this] { return !has_notices(); })) {
        wake_worker();
        tend_at_ = now;  // it may be `bowline share`, with a MAC address
    }
}

void ControlThread::follow_members(Time now) {
    members_at_ = stopping_ ? Time::never() : host_names_->tend(now);
    if (discovery_ != nullptr) {
        controller_.set_worker_behind(!all_obeyed());
        members_at_ = stopping_ ? Time::never() : std::min(members_at_, discovery_->tend(now));
    }
}

void ControlThread::sleep(Time now) {
    alarm_.arm();
    const RequestSender* const sender = request_sender_.load(std::memory_order_seq_cst);
    const bool awaits_farewell = stopping_ && controller_.stop_said() && !farewell_said();
    const bool asked = end_.load(std::memory_order_seq_cst) || inbox_.has_posted() || groups_.has_changed() ||
                       (host_ != nullptr && host_->has_news()) || (sender != nullptr && sender->has_requests()) ||
                       (!stopping_ && stop_asked_.load(std::memory_order_seq_cst));
    if (has_command_ || awaits_farewell) {
        alarm_.sleep(kCommandWaits);
    } else if (asked || has_notices()) {
        alarm_.disarm();
    } else {
        const Time notices_at = polls_notices_ ? now + kPollNotices : Time::never();
        const Time sender_at = sender != nullptr ? sender->next_deadline(now) : Time::never();
        const Duration idle = std::max(
            std::min({controller_.next_deadline(), tend_at_, members_at_, notices_at, sender_at}) - now, kSleepMin);
        const bool awaits_link = host_ != nullptr && host_->is_waiting(controller_);
        alarm_.sleep(snapshots_.awaited() ? std::min(idle, kSnapshot) : awaits_link ? kSleepMin : idle);
    }
}

void ControlThread::take_notices(Time now, bool& worked) {
    for (const std::unique_ptr<WorkerLink>& link : links_) {
        while (controller_.takes_notice()) {
            const dataplane::Notice* notice = link->notices.front();
            if (notice == nullptr) {
                break;
            }
            slots_->learn_names();  // it may be about a peer that the program has just named
            controller_.on_notice(now, *notice);
            link->notices.pop();
            worked = true;
        }
    }
}

bool ControlThread::has_notices() const {
    return std::ranges::any_of(links_, [](const auto& link) { return !link->notices.empty(); });
}

void ControlThread::push_commands(bool& worked) {
    while (has_command_ || next_command()) {
        // The application must see a view change after the events of the peers it adds or removes, on any worker.
        const bool must_wait = command_.kind == dataplane::Command::Kind::view_changed && !others_have_told();
        if (must_wait || !links_[to_worker_]->commands.try_push(command_)) {
            return;
        }
        has_command_ = false;
        worked = true;
        wake_worker();
    }
}

void ControlThread::wake_worker() {
    if (worker_alarm_ != nullptr) {
        worker_waits_->store(true, std::memory_order_relaxed);
        worker_alarm_->ring();
    }
}

/// Routes a command to the worker that owns the peer: a HELLO carries that worker's state, and the association must
/// take effect there before HELLO_DONE is sent. Commands without a peer go to the first worker.
bool ControlThread::next_command() {
    bool has_one = controller_.poll_command(command_);
    while (has_one && is_left_to_kernel(device_, command_)) {
        has_one = controller_.poll_command(command_);
    }
    if (has_one) {
        to_worker_ = spread_.owner(peer_of(command_));
        has_command_ = true;
    } else if (snapshots_.poll_command(command_)) {
        to_worker_ = snapshots_.worker();
        has_command_ = true;
    }
    return has_command_;
}

bool ControlThread::others_have_told() const {
    return std::all_of(links_.begin() + 1, links_.end(), [](const auto& link) {
        return link->told.load(std::memory_order_acquire) == link->commands.pushed();
    });
}

bool ControlThread::all_obeyed() const {
    return !has_command_ && std::ranges::all_of(links_, [](const auto& link) { return link->commands.empty(); });
}

// — requests —

void ControlThread::do_requests(Time now) {
    while (controller_.takes_notice()) {
        ControlRequest request;
        if (!inbox_.take(request)) {
            return;
        }
        slots_->learn_names();
        obey(now, request);
    }
    inbox_.check_again();
}

void ControlThread::obey(Time now, ControlRequest& request) {
    using Kind = ControlRequest::Kind;
    std::optional<Error> refused;
    const auto if_associated = [&](const char* what) {
        const bool associated = controller_.associated(request.peer);
        if (!associated) {
            refused =
                Error{Error::Kind::system, std::string("the peer is not associated: there is nothing to ") + what};
        }
        return associated;
    };
    const auto is_gone = [&](dataplane::PeerIndex peer) {
        return slots_->table().was_freed_since(peer, request.made_at);
    };
    std::erase_if(request.peers, is_gone);
    if (is_gone(request.peer) || (request.peer != dataplane::kNoPeer && !slots_->table().is_bound(request.peer))) {
        refused = Error{Error::Kind::system, "the peer has left meanwhile"};
    } else if (stopping_ && request.kind != Kind::view && request.kind != Kind::report && request.kind != Kind::peek) {
        refused = Error{Error::Kind::misuse, "the engine is stopping"};
    } else {
        switch (request.kind) {
            case Kind::install_view:
                controller_.install_view(now, request.peers);
                break;
            case Kind::change_peers:
                if (request.keyring) {
                    controller_.change_keys(now, *request.keyring);
                }
                controller_.change_peers(now, request.changes);
                host_names_->change_peers(request.changes);
                break;
            case Kind::exclude:
                controller_.exclude(now, request.peer);
                break;
            case Kind::close:
                if (if_associated("close")) {
                    controller_.close(now, request.peer);
                }
                break;
            case Kind::rotate:
                if (if_associated("rotate")) {
                    controller_.rotate(now, request.peer);
                }
                break;
            case Kind::rekey:
                if (controller_.security() == protocol::Security::none) {
                    refused = Error{Error::Kind::configuration, "security = none: there are no keys to change"};
                } else if (if_associated("rekey")) {
                    controller_.rekey(now, request.peer);
                }
                break;
            case Kind::forget:
                controller_.forget(now, request.peer);
                break;
            case Kind::switch_over:
                if (const Result<void> switched = transport_.switch_over(request.member); !switched) {
                    refused = switched.error();
                }
                tend_at_ = now;
                break;
            case Kind::view:
                break;
            case Kind::peek:
                return give_report(*request.answer, peek_);
            case Kind::report:
                if (!os::try_allocating([&] { snapshots_.want(request.answer); })) {
                    request.answer->give(os::no_memory());
                }
                return;
        }
    }
    publish_view();
    if (request.answer != nullptr) {
        give_report(*request.answer, [&] { return refused ? Result<Report>(*refused) : make_report_(nullptr); });
    }
}

/// Runs before the reply and the worker commands, so that a view is readable by the time it is announced.
void ControlThread::publish_view() {
    if (view_.id != controller_.view().id) {
        const std::lock_guard lock(view_mutex_);
        view_ = controller_.view();
    }
}

/// At shutdown, fails all pending and late requests.
void ControlThread::refuse_all() {
    inbox_.close();
    const Error stopped = has_failed() ? failure() : Error{Error::Kind::misuse, "the engine has stopped"};
    for (ControlRequest request; inbox_.take(request); request = {}) {
        if (request.answer != nullptr) {
            request.answer->give(stopped);
        }
    }
    for (const std::shared_ptr<Answer>& answer : snapshots_.take_waiting()) {
        answer->give(stopped);
    }
}

}  // namespace bowline::engine
