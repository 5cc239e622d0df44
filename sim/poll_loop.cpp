#include "sim/poll_loop.hpp"

#include <algorithm>

#include "poll/poll.hpp"
#include "sim/topics/topic_end.hpp"

namespace bowline::sim {
namespace {

using polling::Reason;

/// See polling::Poll.
struct SimThread : polling::Hooks {
    using Turn = SimTurn;

    explicit SimThread(const PollLoop& of) : loop(&of) {}

    [[nodiscard]] SimBatch& batch() const { return loop->poller.batch; }
    [[nodiscard]] SimTopicsPoller& topics() const { return loop->topics->poller(); }
    [[nodiscard]] SimPoller& peers() const { return loop->poller; }
    [[nodiscard]] static bool is_caller() { return true; }
    [[nodiscard]] static bool enter() { return true; }
    [[gnu::noinline]] Turn* begin_peers(std::size_t limit) const { return peers().begin_poll(limit); }
    void check_ages() const { peers().check_ages(); }
    void collect_peers(std::size_t limit) const { peers().collect(limit); }
    [[gnu::noinline]] void end_peers() const { peers().end_poll(); }

    const PollLoop* loop;
};

using SimPoll = polling::Poll<SimThread>;

/// See polling::Stop::advance().
struct StoppingProcess {
    [[nodiscard]] SimPoller& workers() const { return loop.poller; }
    [[nodiscard]] bool drain(bool /*is_late*/) const {
        return loop.topics == nullptr || loop.topics->manager().is_drained();
    }
    [[nodiscard]] static bool has_senders() { return false; }
    void give_up_submissions() const {
        if (loop.topics != nullptr) {
            loop.topics->give_up_submissions();
        }
    }
    [[nodiscard]] bool has_unread() const { return loop.poller.its_worker().readable(); }
    [[nodiscard]] static bool other_threads_have_unread() { return false; }
    void begin_farewell() const { controller.begin_stop(loop.poller.read_clock()); }
    [[nodiscard]] bool has_said_farewell() const { return controller.stop_said() && !has_commands; }

    const PollLoop& loop;
    control::Controller& controller;
    bool has_commands;
};

void hand_out(const PollLoop& loop) {
    SimBatch& batch = loop.poller.batch;
    for (bool goes_on = true; goes_on && batch.next != batch.end;) {
        const SimItem& item = *batch.next++;
        goes_on = item.is_of_topic() ? loop.topics->handle(item.of_topic)
                                     : loop.application.handle(loop.poller, loop.port, item);
    }
}

}  // namespace

// Here, so that only this unit compiles the worker.
[[gnu::noinline]] bool SimTopicsPoller::send_topics() { return peers_.send_topics(); }
[[gnu::noinline]] bool SimTopicsPoller::send_topics_early() { return peers_.send_topics_early(); }

void PollLoop::confirm() const {
    if (poller.batch.phase != polling::Phase::collected) {
        return;
    }
    if (!application.stalled()) {
        hand_out(*this);
    }
    if (application.has_died()) {
        return;
    }
    SimPoll::put_back_collected(SimThread(*this), poller.batch.handed_out().size());
    if (poller.batch.reasons.has(Reason::topics)) {
        topics->after_poll();
    }
}

bool PollLoop::poll(bool reads_topics, bool may_collect, bool sends) const {
    const SimThread thread(*this);
    SimBatch& batch = poller.batch;
    if (batch.reasons.has(Reason::topics) != reads_topics) {
        reads_topics ? batch.reasons.set(Reason::topics) : batch.reasons.clear(Reason::topics);
    }
    application.release_due(port, poller.read_clock());
    const std::size_t limit = application.take_limit();
    if (limit != 0 && may_collect && application.wants_to_collect()) {
        SimPoll::collect(thread, limit);
    } else {
        SimPoll::begin(thread, limit);
    }
    const bool is_full = limit != 0 && batch.items().size() == std::min(limit, batch.most());
    if (reads_topics) {
        topics->on_read(batch.items());
    }
    const bool is_open = batch.is_in_handler();
    if (is_open) {
        hand_out(*this);
    }
    if (sends && !application.has_died()) {
        batch.phase == polling::Phase::idle ? send() : application.offer(poller);
    }
    if (application.has_died() || batch.phase == polling::Phase::collected) {
        return true;
    }
    if (is_open && reads_topics) {
        topics->answer();
    }
    if (is_open) {
        SimPoll::end(thread);
    }
    if (topics != nullptr) {
        reads_topics ? topics->after_poll() : topics->poller().flush();
    }
    return is_full;
}

void PollLoop::send() const {
    const bool had_work = !application.idle();
    application.offer(poller);
    if (had_work && !application.has_died() && poller.batch.phase == polling::Phase::idle &&
        poller.its_worker().has_to_send()) {
        poller.turn_unread();
    }
}

void PollLoop::advance(polling::Stop& stop, control::Controller& controller, bool has_commands) const {
    stop.is_unread = application.stalled();
    if (stop.is_unread && topics != nullptr) {  // the oracle gets what the engine discards
        topics->poller().discard_items(poller.read_clock(),
                                       [this](const topics::Item& item) { static_cast<void>(topics->handle(item)); });
        topics->after_poll();
    }
    stop.advance(StoppingProcess{*this, controller, has_commands}, poller.read_clock());
}

void PollLoop::discard_leftovers() const {
    while (poller.its_worker().readable()) {
        poller.read_leftovers();
        for (const SimItem& item : poller.batch.items()) {
            if (item.event.kind == dataplane::PeerEvent::Kind::undelivered) {
                application.on_event(item.peer, item.event);
            }
        }
    }
}

}  // namespace bowline::sim
