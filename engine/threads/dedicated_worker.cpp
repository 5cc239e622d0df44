#include "engine/threads/dedicated_worker.hpp"

#include <algorithm>
#include <chrono>

#include <sched.h>
#include <sys/prctl.h>

#include "dataplane/dpdk/eal/eal.hpp"
#include "os/threads.hpp"

namespace bowline::engine {

using dataplane::PeerIndex;
using protocol::Duration;

namespace {

// Keep spinning this long after the last work, so that a message after a short pause finds the worker awake.
constexpr Duration kPatience = Duration::ms(5);
constexpr unsigned long kTimerSlackNs = 1000;  // the kernel default, 50 us, can be as long as the sleep

}  // namespace

DedicatedWorker::DedicatedWorker(dataplane::dpdk::Device& device, dataplane::HandOver& ways,
                                 const dataplane::WorkerConfig& config, WorkerLink& link,
                                 std::span<dataplane::PeerActivity> activity, protocol::Random random,
                                 const Clock& clock)
    : link_(link),
      clock_(clock),
      bells_(config.peers + std::size_t{1}),
      port_(ways, config.number, device, config.number),
      worker_(port_, config, link.commands, link.notices, activity, random, clock_.now(),
              dataplane::make_key_table(config)),
      room_wanted_(config.peers + std::size_t{1}) {
    sleepers_.reserve(config.peers + std::size_t{1});  // every group has a peer, so the worker never allocates
}

void DedicatedWorker::start(ControlThread& control, int cpu, Duration idle_sleep) {
    idle_sleep_ = idle_sleep;
    questions_.open();
    thread_ = os::start_thread([this, &control, cpu] { run(control, cpu); });
}

void DedicatedWorker::end() {
    if (thread_.joinable()) {
        end_.store(true, std::memory_order_release);
        thread_.join();
    }
}

void DedicatedWorker::run(ControlThread& control, int cpu) {
    if (cpu >= 0) {
        cpu_set_t cpus;
        CPU_ZERO(&cpus);
        CPU_SET(static_cast<std::size_t>(cpu), &cpus);
        sched_setaffinity(0, sizeof cpus, &cpus);  // Engine::start has checked that the CPU exists
    }
    if (idle_sleep_.ns() > 0) {
        prctl(PR_SET_TIMERSLACK, kTimerSlackNs);
    }
    const dataplane::dpdk::WorkerThread registration;
    protocol::Time before = clock_.now();
    while (!end_.load(std::memory_order_acquire)) {
        const protocol::Time now = clock_.now();
        worker_.on_gap(std::exchange(before, now), now);
        worker_.receive(now);
        attention_.turn(
            bells_, [this](PeerIndex peer) { return worker_.has_news(peer); },
            [this](PeerIndex peer) { worker_.on_doorbell(peer); });
        const bool has_work = worker_.has_to_send();
        worker_.send(now);
        tell_applications();
        questions_.answer(worker_, [this] { tell_applications(); });
        worker_.end_turn(now, has_work);
        control.worker_turned(link_);
        if (idle_sleep_.ns() > 0) [[unlikely]] {
            sleep_when_idle(now, has_work);
        }
    }
    questions_.close(worker_, [this] { tell_applications(); });
    for (const Sleeper& sleeper : sleepers_) {
        sleeper.alarm->ring();
    }
}

/// Uses a timed sleep, because a wake-up would make every send check for a sleeping worker. The sleep does not delay
/// timers (retransmissions, acks).
void DedicatedWorker::sleep_when_idle(protocol::Time now, bool has_work) {
    const std::uint64_t packets = worker_.counters().rx_packets;
    if (has_work || packets != packets_at_busy_) {
        busy_at_ = now;
        packets_at_busy_ = packets;
        return;
    }
    const Duration sleep = std::min(idle_sleep_, worker_.next_deadline() - now);
    if (now - busy_at_ > kPatience && sleep.ns() > 0) {
        std::this_thread::sleep_for(std::chrono::nanoseconds(sleep.ns()));
        worker_.on_slept(clock_.now());
    }
}

void DedicatedWorker::set_alarm(const dataplane::Doorbells& bells, std::shared_ptr<Alarm> alarm) {
    ask([&](Worker& /*worker*/) {
        std::erase_if(sleepers_, [&](const Sleeper& sleeper) { return sleeper.bells == &bells; });
        if (alarm != nullptr) {
            sleepers_.push_back({&bells, std::move(alarm)});
        }
    });
}

Alarm* DedicatedWorker::alarm_of(const dataplane::Peer& peer) const {
    const auto found = std::ranges::find(sleepers_, peer.application, &Sleeper::bells);
    return found != sleepers_.end() ? found->alarm.get() : nullptr;
}

void DedicatedWorker::wake_applications() {
    worker_.take_ready([this](PeerIndex index) {
        const dataplane::Peer& peer = worker_.peer(index);
        peer.application->ring(index);
        if (Alarm* const alarm = alarm_of(peer); alarm != nullptr) {
            alarm->ring();
        }
    });
    room_wanted_.answer([this](PeerIndex index) {
        const dataplane::Peer& peer = worker_.peer(index);
        if (!peer.inbox->ring().empty() || peer.large.active()) {
            room_wanted_.ring(index);
        } else if (Alarm* const alarm = alarm_of(peer); alarm != nullptr) {
            alarm->note_room();
            alarm->ring();
        }
    });
}

void DedicatedWorker::tell_applications() {
    if (!sleepers_.empty()) [[unlikely]] {
        wake_applications();
    }
    worker_.take_ready([this](PeerIndex peer) { worker_.peer(peer).application->ring(peer); });
    if (const std::uint64_t obeyed = link_.commands.popped(); obeyed != told_) [[unlikely]] {
        told_ = obeyed;
        link_.told.store(obeyed, std::memory_order_release);
    }
}

}  // namespace bowline::engine
