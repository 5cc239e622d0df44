#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "engine/threads/inline_poller.hpp"
#include "engine/threads/workers.hpp"

namespace bowline::engine {

/// `mode = inline`: the engine's one worker, which runs in the owner's polls.
template <dataplane::Port P>
class InlineWorker final : public Workers {
public:
    /// The remaining arguments go to the port.
    template <typename... Args>
    InlineWorker(const WorkerSetup& setup, Poller::Kind kind, Args&&... args)
        : transport_(setup.transport), poller_(setup, kind, std::forward<Args>(args)...) {}

    InlinePoller<P>& owners_poller() override { return poller_; }
    DedicatedWorkers* dedicated() override { return nullptr; }
    DryRun* dry_run() override { return poller_.timed_dry_run(); }
    void start() override { thread_ = transport_.enter_thread(); }
    void turn_unread() override { poller_.turn_unread(); }
    void keep_alive(protocol::Duration interval) override {
        if (const protocol::Time time = poller_.read_clock(); time >= keep_alive_at_) {
            keep_alive_at_ = time + interval;
            poller_.its_worker().send_bare_heartbeats(time);
        }
    }
    void say_busy() override { poller_.its_worker().send_bare_heartbeats(poller_.read_clock(), true); }
    void end() override { thread_.reset(); }
    void attach_topics(Schedulers schedulers) override { poller_.its_worker().attach_topics(*schedulers.front()); }
    void between_turns(std::size_t /*worker*/, const std::function<void()>& work) override { work(); }
    bool withdraw(dataplane::PeerIndex peer, std::uint64_t number) override {
        return poller_.its_worker().withdraw(peer, number);
    }
    bool drain_slot(dataplane::PeerIndex slot) override {
        poller_.end_glances();
        return poller_.its_worker().slots().drain(slot);
    }
    bool vacate_slot(dataplane::PeerIndex slot, dataplane::SavedStreams& saved) override {
        return poller_.its_worker().slots().vacate(slot, saved);
    }
    void restore_slot(dataplane::PeerIndex slot) override { poller_.its_worker().slots().restore(slot); }
    void copy_figures(dataplane::WorkerSnapshot& out) override {
        poller_.its_worker().copy_figures(out, 0, poller_.its_worker().peer_count());
    }
    void add_counters(std::vector<Counter>& counters) const override {
        const dataplane::PortCounters* const own = &poller_.port().counters();
        add_port_counters({&own, 1}, counters);
    }
    bool drained(bool and_handled) override { return poller_.drained(and_handled); }
    void stop_admitting() override { poller_.stop_admitting(); }
    void stop_reading() override { poller_.stop_reading(); }
    void report_all(protocol::Time now) override { poller_.report_all(now); }
    bool has_backlog() override { return poller_.port().has_backlog(); }

private:
    dataplane::Transport& transport_;
    std::unique_ptr<dataplane::PortThread> thread_;
    protocol::Time keep_alive_at_;
    InlinePoller<P> poller_;
};

}  // namespace bowline::engine
