#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "dataplane/doorbell_listener.hpp"
#include "dataplane/host/host_port.hpp"
#include "dataplane/questions.hpp"
#include "dataplane/steering_port.hpp"
#include "dataplane/watched_inboxes.hpp"
#include "engine/threads/dedicated_worker.hpp"
#include "engine/threads/dedicated_workers.hpp"
#include "engine/threads/seated_worker.hpp"

namespace bowline::engine {

/// The loop of a dedicated worker on a port of type P.
template <dataplane::Port P>
class DedicatedLoop final : public DedicatedWorker {
public:
    /// The remaining arguments go to P.
    template <typename... Args>
    DedicatedLoop(const WorkerSetup& setup, const dataplane::WorkerConfig& config, dataplane::HandOver& ways,
                  Args&&... args)
        : DedicatedWorker(setup),
          control_(setup.control),
          owners_alarm_(setup.owners_alarm),
          seated_(setup, config, ways, config.number, std::forward<Args>(args)...) {}
    ~DedicatedLoop() override { end(); }

    void between_turns(const std::function<void()>& job) override {
        questions_.ask([&](auto& /*worker*/) { job(); });
    }
    bool open_inboxes(std::size_t bytes) override { return seated_.worker.open_inboxes(bytes); }
    void attach_topics(dataplane::topics::TopicScheduler& scheduler) override {
        scheduler_ = &scheduler;
        seated_.worker.attach_topics(scheduler);
    }
    bool withdraw(dataplane::PeerIndex peer, std::uint64_t number) override {
        return seated_.worker.withdraw(peer, number);
    }
    bool drain_slot(dataplane::PeerIndex slot) override { return seated_.worker.slots().drain(slot); }
    bool vacate_slot(dataplane::PeerIndex slot, dataplane::SavedStreams& saved) override {
        return seated_.worker.slots().vacate(slot, saved);
    }
    void restore_slot(dataplane::PeerIndex slot) override { seated_.worker.slots().restore(slot); }
    void copy_figures(dataplane::WorkerSnapshot& out) const override {
        seated_.worker.copy_figures(out, 0, seated_.worker.peer_count());
    }
    [[nodiscard]] bool drained(bool and_handled) const override {
        return seated_.worker.drained() && (!and_handled || seated_.worker.all_handled());
    }
    void say_busy() override { seated_.worker.send_bare_heartbeats(clock().now(), true); }
    void stop_admitting() override { seated_.worker.stop_admitting(); }
    void stop_reading(const dataplane::Doorbells& application) override { seated_.worker.stop_reading(&application); }
    void report_all() override {
        seated_.worker.begin_stop();  // a thread that is sending right now reports its own messages
        seated_.worker.report_all();
    }
    [[nodiscard]] bool has_backlog() const override { return seated_.port.has_backlog(); }
    dataplane::Peer& stream_of(dataplane::PeerIndex peer) override { return seated_.worker.peer(peer); }
    dataplane::MessageAges* ages_of(dataplane::PeerIndex peer) override { return seated_.worker.ages_of(peer); }
    [[nodiscard]] const dataplane::PortCounters& port_counters() const override { return seated_.port.counters(); }
    [[nodiscard]] const dataplane::SteeringCounters& steering() const override { return seated_.port.steering(); }

private:
    using PeerIndex = dataplane::PeerIndex;
    using Port = dataplane::SteeringPort<dataplane::host::HostPort<P>>;

    /// For WatchedInboxes.
    struct Inboxes {
        [[nodiscard]] std::uint64_t committed(PeerIndex peer) const {
            return worker.peer(peer).inbox->ring().poll_committed();
        }
        void on_doorbell(PeerIndex peer) const { worker.on_doorbell(peer); }
        void ask_for_bell(PeerIndex peer, bool asks) const { worker.peer(peer).inbox->ask_for_bell(asks); }

        dataplane::Worker<Port>& worker;
    };

    void open() override { questions_.open(); }
    void run() override {
        auto& worker = seated_.worker;
        const Inboxes inboxes{worker};
        protocol::Time before = clock().now();
        while (!is_ending()) {
            const protocol::Time now = clock().now();
            worker.on_gap(std::exchange(before, now), now);
            worker.receive(now);
            listener_.turn(
                bells(), [&](PeerIndex peer) { return worker.has_news(peer); },
                [&](PeerIndex peer) {
                    worker.on_doorbell(peer);
                    watched_.on_active(inboxes, peer);
                });
            watched_.turn(inboxes, listener_.latest());
            bool has_work = worker.has_to_send();
            worker.send(now);
            tell_applications();
            if (scheduler_ != nullptr) [[unlikely]] {
                has_work = serve_topics(now) || has_work;
            }
            questions_.answer(worker, [this] { tell_applications(); });
            worker.end_turn(now, has_work);
            control_.worker_turned(seated_.link);
            if (sleeps_when_idle() && sleep_when_idle(now, has_work, worker.counters().rx_packets, next_deadline()))
                [[unlikely]] {
                worker.on_slept(clock().now());
            }
        }
        questions_.close(worker, [this] { tell_applications(); });
    }

    /// Returns whether there was something to send.
    [[gnu::noinline]] bool serve_topics(protocol::Time now) {
        const bool has_work = seated_.worker.has_topic_work(now);
        if (has_work) {
            seated_.worker.send_topics(now);
        }
        const bool has_datagrams = scheduler_->ingest_inbox != nullptr && scheduler_->ingest_inbox->announce();
        if (scheduler_->take_has_rung() || has_datagrams) {
            owners_alarm_.ring();
        }
        return has_work;
    }
    [[nodiscard]] protocol::Time next_deadline() const {
        return earlier(seated_.worker.next_deadline(),
                       scheduler_ != nullptr ? scheduler_->deadline() : protocol::Time::never());
    }

    void tell_applications() {
        if (has_sleepers()) [[unlikely]] {
            wake_applications();
        }
        seated_.worker.take_ready([this](PeerIndex peer) { seated_.worker.peer(peer).application->ring(peer); });
        if (const std::uint64_t obeyed = seated_.link.commands.popped(); obeyed != told_) [[unlikely]] {
            told_ = obeyed;
            seated_.link.told.store(obeyed, std::memory_order_release);
        }
    }
    [[gnu::noinline]] void wake_applications() {
        seated_.worker.take_ready([this](PeerIndex peer) { wake_application(seated_.worker.peer(peer)); });
        wake_those_with_room();
    }

    ControlThread& control_;
    Alarm& owners_alarm_;
    dataplane::topics::TopicScheduler* scheduler_ = nullptr;
    dataplane::DoorbellListener listener_;
    dataplane::WatchedInboxes watched_;
    std::uint64_t told_ = 0;
    SeatedWorker<Port> seated_;
    dataplane::Questions<dataplane::Worker<Port>> questions_;
};

/// The workers of dedicated mode. The port of a queue is `P(source, of_queue(number))`.
template <dataplane::Port P, typename Source, typename OfQueue>
Result<std::unique_ptr<Workers>> make_dedicated_loops(const WorkerSetup& setup, Source& source, OfQueue of_queue) {
    return DedicatedWorkers::make(setup, [&](const dataplane::WorkerConfig& config, dataplane::HandOver& ways) {
        return std::make_unique<DedicatedLoop<P>>(setup, config, ways, source, of_queue(config.number));
    });
}

}  // namespace bowline::engine
