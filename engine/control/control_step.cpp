#include "engine/control/control_step.hpp"

#include <algorithm>
#include <vector>

#include "engine/ingest/request_sender.hpp"
#include "engine/members/discovery.hpp"
#include "engine/members/host_group.hpp"
#include "engine/members/host_names.hpp"
#include "engine/members/slot_reclaimer.hpp"
#include "os/memory_limit.hpp"

namespace bowline::engine {

using protocol::Duration;
using protocol::Time;

namespace {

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

}  // namespace

bool ControlStep::step(Time now) {
    bool worked = false;
    if (parts_.controller.security() != protocol::Security::none) {
        resume_guard_.look(now, parts_.controller, parts_.channels.links, rings_.has_command());
    }
    if (parts_.host != nullptr) {
        follow_host(now);
    }
    if (link_.deadline() <= now) {
        link_.on_deadline(now, stopping_);
        shared_.watchdog.look(now);
        parts_.watch_polls(now);
    }
    if (shared_.groups.has_changed()) {
        const std::vector<protocol::wire::Group> groups = shared_.groups.take();
        parts_.transport.set_groups(groups);
        parts_.controller.link().set_groups(now, groups);
    }
    if (trim_at_ <= now) {
        trim_at_ = now + kTrimEvery;
        parts_.trim();
    }
    if (!stopping_ && shared_.stop_asked.load(std::memory_order_acquire)) {
        stopping_ = true;
        rings_.take_notices(now,
                            worked);  // an association that the worker has just put into use is owed a farewell too
        parts_.controller.begin_stop(now);
    }
    const bool has_requests = shared_.inbox.check();
    follow_members(now);  // after the check, so that a request sees the entries that were read before it
    if (has_requests) {
        requests_.do_requests(now, stopping_);
        worked = true;
    }
    rings_.take_notices(now, worked);
    if (parts_.controller.next_deadline() <= now) {
        parts_.controller.on_deadline(now);
        worked = true;
    }
    if (RequestSender* const sender = shared_.request_sender.load(std::memory_order_acquire)) {
        sender->tend(now);
    }
    requests_.give_reports();
    shared_.publish(parts_.controller.view());
    parts_.prefault();
    rings_.push_commands(worked);
    if (!stopping_ && !rings_.has_command()) {
        members_at_ = std::min(members_at_, parts_.slots.tend(now, shared_.inbox));
    }
    if (stopping_ && parts_.controller.stop_said() && rings_.all_obeyed()) {
        shared_.farewell_said.store(true, std::memory_order_release);
    }
    return worked;
}

void ControlStep::follow_host(Time now) {
    if (rings_.all_obeyed() && parts_.controller.next_deadline() > now) {
        parts_.host->assign_peers(parts_.controller);
    }
    if (parts_.host->tend(now, parts_.controller, [this] { return !rings_.has_notices(); })) {
        shared_.wake_worker();
        link_.make_due(now);  // it may be `bowline share`, with a MAC address
    }
}

void ControlStep::follow_members(Time now) {
    members_at_ = stopping_ ? Time::never() : parts_.host_names.tend(now);
    if (parts_.discovery != nullptr) {
        parts_.controller.set_worker_behind(!rings_.all_obeyed());
        members_at_ = stopping_ ? Time::never() : std::min(members_at_, parts_.discovery->tend(now));
    }
}

Duration ControlStep::idle_time(Time now) const {
    const RequestSender* const sender = shared_.request_sender.load(std::memory_order_seq_cst);
    const bool awaits_farewell = stopping_ && parts_.controller.stop_said() && !shared_.farewell_said;
    const bool asked = shared_.inbox.has_posted() || shared_.groups.has_changed() ||
                       (parts_.host != nullptr && parts_.host->has_news()) ||
                       (sender != nullptr && sender->has_requests()) ||
                       (!stopping_ && shared_.stop_asked.load(std::memory_order_seq_cst));
    if (rings_.has_command() || awaits_farewell) {
        return kCommandWaits;
    }
    if (asked || rings_.has_notices()) {
        return {};
    }
    const Time notices_at = shared_.polls_notices ? now + kPollNotices : Time::never();
    const Time sender_at = sender != nullptr ? sender->next_deadline(now) : Time::never();
    const Duration idle = std::max(
        std::min({parts_.controller.next_deadline(), link_.deadline(), members_at_, notices_at, sender_at}) - now,
        kSleepMin);
    const bool awaits_link = parts_.host != nullptr && parts_.host->is_waiting(parts_.controller);
    return snapshots_.awaited() ? std::min(idle, kSnapshot) : awaits_link ? kSleepMin : idle;
}

void ControlStep::finish(const Error& why) {
    os::try_allocating([this] { link_.log_device_news(); });  // what has happened since the last look
    os::try_allocating([&] { requests_.refuse_all(why); });   // a request without an answer times out
}

}  // namespace bowline::engine
