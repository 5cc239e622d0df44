#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <type_traits>
#include <utility>

#include "dataplane/host/host_port.hpp"
#include "dataplane/touch.hpp"
#include "dataplane/udp/udp_port.hpp"
#include "engine/threads/seated_worker.hpp"
#include "engine/threads/workers.hpp"
#include "engine/waiting/inline_waiter.hpp"
#include "engine/warming/dry_run.hpp"
#include "engine/warming/warm_timer.hpp"
#include "poll/worker_poll.hpp"

namespace bowline::engine {

/// Only an engine without a device has time for nothing but its neighbours, and so can glance.
template <typename Host, typename P>
using InlinePoll = polling::WorkerPoll<Host, detail::Turn, std::is_same_v<P, dataplane::udp::UdpPort>>;

/// `mode = inline`: the owner's way to its peers. It gives WorkerPoll a worker, the clock and the control thread.
template <dataplane::Port P>
class InlinePoller final : public Poller, public InlinePoll<InlinePoller<P>, P> {
public:
    using Poll = InlinePoll<InlinePoller, P>;

    /// The remaining arguments go to the port.
    template <typename... Args>
    InlinePoller(const WorkerSetup& setup, Kind kind, Args&&... args)
        : Poller(kind, setup.owners_batch),
          peers_(setup.peers),
          clock_(setup.clock),
          control_(setup.control),
          transport_(setup.transport),
          host_(setup.host),
          seated_(setup, setup.node, std::forward<Args>(args)...) {
        now = batch.began = clock_.now();
        peers_.for_attached([&](detail::PeerState& peer) {
            peer.poller = this;
            if (setup.config.expire_after_ns > 0) {
                ages.push_back(seated_.worker.ages_of(peer.index));
            }
        });
        inline_streams = &stream_of(0);
    }
    ~InlinePoller() override {
        if (dry_worker_ != nullptr) {
            std::array<protocol::Packet*, dataplane::PacketLoop::kCapacity> left{};
            seated_.port.free_bulk(left.data(), dry_run_->loop().rx_burst(left.data(), left.size()));
        }
    }
    InlinePoller(const InlinePoller&) = delete;
    InlinePoller& operator=(const InlinePoller&) = delete;

    /// Makes this the engine's worker, and gives it a second one for dry runs, on a port `P(source, loop)`. False if
    /// address space has run out.
    template <typename Source>
    [[nodiscard]] bool serve(const WorkerSetup& setup, Kind kind, Source& source) {
        dry_run_ = std::make_unique<DryRun>(setup);
        if (!dry_run_->has_memory()) {
            return false;
        }
        dry_worker_ = std::make_unique<InlinePoller>(dry_run_->setup(), kind, source, dry_run_->loop());
        dry_run_->join(dry_worker_->seated_.port, dry_worker_->dry_view_);
        warm_timer_ = WarmTimer(protocol::Duration::ns(setup.config.warm_every_ns));
        control_.serve_inline(setup.owners_alarm, batch.worker_waits);
        return true;
    }
    /// See Workers::dry_run().
    [[nodiscard]] DryRun* timed_dry_run() const { return warm_timer_.is_on() ? dry_run_.get() : nullptr; }

    // — the way of a message; see PollPath —

    [[gnu::always_inline]] dataplane::Offer offer(dataplane::PeerIndex peer, const std::byte* bytes, std::size_t size,
                                                  std::uint64_t& number) {
        return seated_.worker.offer(peer, now, bytes, size, number);
    }
    dataplane::Offer try_claim(dataplane::PeerIndex peer, std::size_t size, std::byte*& at) {
        const dataplane::Offer offer = seated_.worker.try_claim(peer, now, size, at);
        open_claims += offer == dataplane::Offer::accepted ? 1 : 0;
        return offer;
    }
    std::uint64_t commit_claim(dataplane::PeerIndex peer, std::size_t size) {
        --open_claims;
        return seated_.worker.commit_claim(peer, size);
    }
    [[nodiscard]] std::size_t claim_max(dataplane::PeerIndex peer) const { return seated_.worker.claim_max(peer); }

    // — for WorkerPoll —

    [[nodiscard]] auto& its_worker() { return seated_.worker; }
    [[nodiscard]] detail::PeerState& peer_at(dataplane::PeerIndex index) { return peers_[index]; }
    [[nodiscard]] protocol::Time read_clock() const { return clock_.now(); }
    void wake_control() { control_.worker_turned(seated_.link); }
    void on_idle() {
        if (warm_timer_.is_due(now)) [[unlikely]] {
            keep_warm();
        }
    }
    [[nodiscard]] const auto& port() const { return seated_.port; }

    // — Poller —

    void collect(std::size_t limit) override { Poll::collect(limit); }
    void after_collecting() override { Poll::after_collecting(); }
    void finish_collected() override { Poll::finish_collected(); }
    dataplane::Peer& stream_of(dataplane::PeerIndex peer) override { return seated_.worker.peer(peer); }
    bool has_unread() override { return seated_.worker.readable(); }
    [[nodiscard]] dataplane::SendProgress progress_of(const detail::PeerState& peer) override {
        seated_.worker.refresh(peer.index, now);
        return dataplane::SendProgress(stream_of(peer.index).send);
    }
    bool warm(dataplane::PeerIndex peer, std::span<const std::byte> bytes) override {
        const DryRun::Way way = stream_of(peer).log != nullptr ? DryRun::Way::log : DryRun::Way::packets;
        ready_dry_worker(way);
        const bool is_answered = dry_run_->exchange(way, bytes);
        touch_peer(peer);
        dataplane::touch(batch.items().data(), sizeof(detail::Item));
        return is_answered;
    }
    void begin_stop() override {}  // report_all() comes before the next send could
    void read_leftovers() override { Poll::read_leftovers(); }
    std::unique_ptr<Waiter> make_waiter(Waiter::Setup setup) override {
        return std::make_unique<InlineWaiter>(std::move(setup), waiters_view_, transport_, host_, clock_);
    }

    polling::TurnState turn;

private:
    class WaitersView final : public InlineWaiter::Worker {
    public:
        explicit WaitersView(InlinePoller& poller) : poller_(poller) {}

        void end_glances() override { poller_.end_glances(); }
        [[nodiscard]] Outlook outlook() const override {
            const auto& worker = poller_.its_worker();
            return {.packets_moved = worker.counters().rx_packets + worker.counters().tx_packets,
                    .is_readable = worker.readable(),
                    .has_to_send = worker.has_to_send(),
                    .has_backlog = poller_.port().has_backlog(),
                    .was_idle = poller_.turn.is_idle};
        }
        bool finds_work(protocol::Time at) override {
            return poller_.its_worker().fetch() || poller_.its_worker().due(at);
        }
        protocol::Time fall_asleep(protocol::Time at, bool was_awake) override {
            // The control thread may have fallen asleep just as the last turn left it a notice.
            poller_.wake_control();
            if (was_awake) {
                poller_.its_worker().end_turn(at, false);
            }
            return poller_.its_worker().next_deadline();
        }
        void wake_up() override {
            poller_.now = poller_.read_clock();
            poller_.its_worker().on_slept(poller_.now);
        }

    private:
        InlinePoller& poller_;
    };

    /// The dry worker, as its DryRun sees it.
    class DryView final : public DryRun::Worker {
    public:
        explicit DryView(InlinePoller& poller) : poller_(poller) {}

        void attach_topics(dataplane::topics::TopicScheduler& scheduler) override {
            poller_.its_worker().attach_topics(scheduler);
        }
        protocol::Packet* make_packet(const protocol::wire::HeaderTemplate& headers,
                                      std::span<const std::byte> datagram) override {
            auto& port = poller_.seated_.port;
            protocol::Packet* const packet = port.alloc();
            if (packet != nullptr) {
                std::copy_n(datagram.data(), datagram.size(), port.payload(packet));
                headers.write(port.payload(packet), datagram.size());
                port.seal(packet, static_cast<std::uint32_t>(headers.size()),
                          static_cast<std::uint32_t>(datagram.size()));
            }
            return packet;
        }
        void admit(dataplane::ingest::Inbox& inbox, protocol::Packet* packet, std::size_t bytes) override {
            inbox.take<P>(packet, poller_.now, {poller_.seated_.port.payload(packet), bytes}, 0, false);
            static_cast<void>(inbox.end_burst());
        }
        void release(dataplane::ingest::Inbox& inbox) override { inbox.release_read(poller_.seated_.port); }

    private:
        InlinePoller& poller_;
    };

    /// The peer that the last keep_warm() has found to be the latest.
    struct Sampled {
        dataplane::PeerIndex peer = 0;
        std::uint64_t next_message = 1;
        std::size_t turns = 0;  ///< of the unicast path
    };

    void ready_dry_worker(DryRun::Way way) {
        dry_worker_->end_glances();
        if (way == DryRun::Way::log) {
            dry_worker_->now = turn.is_spinning ? clock_.now() : protocol::Time();
            dry_run_->poll();  // the turn that glances follow
        }
    }
    void touch_peer(dataplane::PeerIndex peer) {
        seated_.worker.touch_path(peer);
        dataplane::touch(&peers_.latest(peer), dataplane::kCacheLine);
    }
    /// Between two polls. A thread that sleeps gains nothing by it.
    [[gnu::noinline]] void keep_warm() {
        if (dry_run_->would_delay_topics()) {
            return;
        }
        const auto& worker = seated_.worker;
        const dataplane::PeerIndex latest = worker.latest_peer();
        const WarmTimer::Traffic traffic{.packets = worker.counters().rx_packets + worker.counters().tx_packets,
                                         .has_sent = stream_of(sampled_.peer).next_message != sampled_.next_message,
                                         .had_topics = std::exchange(had_topic_messages, false),
                                         .had_datagrams = dry_run_->take_had_datagrams()};
        sampled_.peer = latest != dataplane::kNoPeer ? latest : sampled_.peer;
        sampled_.next_message = stream_of(sampled_.peer).next_message;
        const std::optional<WarmPath> path = warm_timer_.on_due(now, traffic, [&](WarmPath it) {
            return !batch.reasons.has(polling::Reason::waiting) &&
                   (it == WarmPath::unicast ? latest != dataplane::kNoPeer : dry_run_->has(it));
        });
        if (path == WarmPath::unicast) {
            warm_unicast(latest);
        } else if (path) {
            ready_dry_worker(dry_run_->way_of_topics());
            dry_run_->run(*path);
            dataplane::touch(batch.items().data(), sizeof(detail::Item));
        }
    }
    /// The latest peer may be one that sends ticks, so those that have been sent to take turns beside it.
    void warm_unicast(dataplane::PeerIndex latest) {
        static constexpr std::array<std::byte, 64> kMessage{};
        constexpr std::size_t kPeersInTurn = 16;
        warm(latest, kMessage);
        const auto other = static_cast<dataplane::PeerIndex>(
            ++sampled_.turns % std::min<std::size_t>(seated_.worker.self(), kPeersInTurn));
        if (other != latest && stream_of(other).next_message != 1) {
            touch_peer(other);
        }
    }

    detail::PeerStates peers_;
    Clock clock_;
    ControlThread& control_;
    WarmTimer warm_timer_;
    Sampled sampled_;
    dataplane::Transport& transport_;
    HostGroup* host_;
    SeatedWorker<dataplane::host::HostPort<P>> seated_;
    std::unique_ptr<DryRun> dry_run_;  ///< nullptr in the dry worker itself
    std::unique_ptr<InlinePoller> dry_worker_;
    WaitersView waiters_view_{*this};
    DryView dry_view_{*this};
};

}  // namespace bowline::engine
