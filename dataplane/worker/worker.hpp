#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <utility>

#include "dataplane/connection_snapshot.hpp"
#include "dataplane/log/channel.hpp"
#include "dataplane/offer.hpp"
#include "dataplane/spsc_ring.hpp"
#include "dataplane/topics/scheduler.hpp"
#include "dataplane/topics/topic_stream.hpp"
#include "dataplane/touch.hpp"
#include "dataplane/worker/associations.hpp"
#include "dataplane/worker/connections.hpp"
#include "dataplane/worker/core.hpp"
#include "dataplane/worker/datagram_receiver.hpp"
#include "dataplane/worker/envelopes.hpp"
#include "dataplane/worker/inboxes.hpp"
#include "dataplane/worker/key_table.hpp"
#include "dataplane/worker/log_receiver.hpp"
#include "dataplane/worker/log_sender.hpp"
#include "dataplane/worker/packer.hpp"
#include "dataplane/worker/packet_receiver.hpp"
#include "dataplane/worker/slot_reuse.hpp"
#include "dataplane/worker/stream_sender.hpp"
#include "dataplane/worker/topic_streams.hpp"
#include "dataplane/worker/transmitter.hpp"
#include "dataplane/worker/undelivered.hpp"
#include "dataplane/worker/window_lender.hpp"
#include "protocol/inspector.hpp"
#include "protocol/random.hpp"
#include "protocol/wire/plain_packet.hpp"

namespace bowline::dataplane {

[[nodiscard, gnu::noinline]] inline wire::PlainMatcher make_matcher(const WorkerContext& context) {
    if (!context.short_cuts) {
        return {};
    }
    return {context.config.ip4(), context.config.udp_port, context.config.ip6,
            wire::magic_of(context.config.settings.security), context.config.vlan};
}

/// A polling worker, the sole owner of one device queue pair and of its peers' streams. It runs the protocol and
/// receives control's decisions as commands. With several workers, each owns a subset of the peers (Spread), and all
/// use the same peer indices.
///
/// A turn is receive() (commands, one burst in, admission) followed by send() (queued data, retransmissions, acks,
/// timers, one burst out). In between, the application reads (in inline mode) and may send. A turn visits only peers
/// with work, so idle peers add no cost. Nothing here locks, logs or makes a system call, and only withdrawing by a
/// call uses the heap.
///
/// This class only puts the steps of a turn in order. Its parts do the work (docs/ARCHITECTURE.md).
///
/// A function with a parameter `S& stream` serves both kinds of Stream: a Peer, and a topics::TopicStream.
///
/// Thread: the owner, for every function. `now` is monotonic.
template <Port P>
class Worker {
public:
    /// `activity`: one per peer, shared with control. The rings outlive the worker. `keys`: from make_key_table().
    Worker(P& port, const WorkerConfig& config, SpscRing<Command>& commands, SpscRing<Notice>& notices,
           std::span<PeerActivity> activity, protocol::Random random, protocol::Time now,
           std::unique_ptr<KeyTable> keys = nullptr);
    ~Worker();
    Worker(const Worker&) = delete;
    Worker& operator=(const Worker&) = delete;
    /// Enables recording. Call before the first turn; `recorder` must outlive the worker.
    void record_to(FlightRecorder& recorder) { core_.recorder.record_to(recorder); }
    /// See PauseGuard::follow().
    void guard_pauses(const std::atomic<protocol::Time>& vouched) { envelopes_.guard_pauses(vouched); }

    // — the turn —

    /// Fetches a burst from the device for receive(). Returns true if this turn has work other than timers. If it has
    /// none, and neither readable() nor due() holds, the caller may skip the rest of the turn.
    bool fetch() {
        if (burst_count_ == 0) {
            burst_count_ = core_.port.rx_burst(burst_.data(), kBurst);
        }
        if constexpr (P::kTraits.has_logs) {
            if (core_.port.is_joined() && core_.port.has_log_news()) {
                return true;
            }
        }
        return burst_count_ > 0 || has_to_send() || commands_.has_any();
    }
    /// Call after fetch(). True if the next receive() may leave packets in the device or commands in their ring.
    /// False while the ingests' datagrams have to be taken first.
    [[nodiscard]] bool needs_several_turns() {
        return (burst_count_ == kBurst || was_cut_short(core_.port) || commands_.has_any()) &&
               (core_.ingest_inbox() == nullptr || !core_.ingest_inbox()->is_half_full());
    }
    [[nodiscard]] bool due(protocol::Time now) const { return core_.timers.wheel().due(now); }
    [[gnu::flatten, gnu::noinline, gnu::hot]] void receive(protocol::Time now) {
        ++core_.counters.turns;
        core_.turn_at = now;
        if (!core_.pending.dirty.empty() && has_neighbours()) [[unlikely]] {
            log_sender_.end_records(now);  // a command or a packet may end their connection
        }
        if (commands_.has_any()) [[unlikely]] {
            apply_commands(now);
        }
        const std::size_t count =
            burst_count_ != 0 ? std::exchange(burst_count_, 0) : core_.port.rx_burst(burst_.data(), kBurst);
        if (count == kBurst || was_cut_short(core_.port)) [[unlikely]] {
            core_.timers.on_full_burst();
        }
        if (count == lone_burst_) {
            ++core_.counters.rx_packets;
            receive_next(now, std::span(burst_).first(1));
        } else if (count != 0) {
            receive_burst(now, count);
        }
        if (has_neighbours()) {
            log_receiver_.read_logs(now);
        }
    }
    /// Takes a batch that has been read for handled, and may free it.
    void send(protocol::Time now) {
        core_.turn_at = now;
        if (!core_.pending.dirty.empty()) {
            serve_dirty(now);
        }
        // Timers run after pending data, so that they do not add to a reply's latency.
        if (core_.timers.wheel().due(now)) [[unlikely]] {
            serve_deadlines(now);
        }
        transmitter_.batch().drain();
    }
    /// send() without the timers, for use before receive(): an ack may be waiting in the device.
    void transmit(protocol::Time now) {
        core_.turn_at = now;
        if (!core_.pending.dirty.empty()) {
            serve_dirty(now);
        }
        transmitter_.batch().drain();
    }
    /// Call at the end of every turn, even an idle one, with the turn's time.
    void end_turn(protocol::Time now, bool has_work) { core_.recorder.end_turn(now, has_work); }
    /// Call after an idle turn if the thread deliberately slept until `now`.
    void on_slept(protocol::Time now) { core_.recorder.on_slept(now); }
    /// Call before a turn at `now`, with the time of the one before. A node's own pause does not count towards giving
    /// up (R9), as far as it is longer than any sleep between turns.
    void on_gap(protocol::Time before, protocol::Time now) {
        if (now - before > kLongestSleep) [[unlikely]] {
            core_.peers.discount(now, now - before - kLongestSleep);
        }
    }
    /// When send() next has work, barring new input. The simulator sleeps until then.
    [[nodiscard]] protocol::Time next_deadline() const {
        return has_to_send() ? protocol::Time() : core_.timers.wheel().next();
    }

    // — sending; any time between turns and while reading —

    /// Accepts a message and gives it a number, or refuses it without a trace.
    [[gnu::flatten]] Offer offer(PeerIndex peer, protocol::Time now, const std::byte* bytes, std::size_t size,
                                 std::uint64_t& number);
    /// Claims `size` bytes in the open packet. Call commit_claim() before the next call, or do nothing to abandon the
    /// claim.
    [[gnu::flatten]] Offer try_claim(PeerIndex index, protocol::Time now, std::size_t size, std::byte*& at) {
        Peer& peer = core_.peers.prefetched(core_.peers[index]);
        if (!Packer<P>::has_room_unchecked(core_, now, peer, size)) [[unlikely]] {
            return packer_.claim_checked(peer, now, size, at);
        }
        at = peer.open.at + kClaimOverhead;
        return Offer::accepted;
    }
    std::uint64_t commit_claim(PeerIndex index, std::size_t size) { return packer_.commit(core_.peers[index], size); }
    [[nodiscard]] std::size_t claim_max(PeerIndex peer) const {
        return core_.peers[peer].frames_bytes_max - kClaimOverhead;
    }

    /// Publishes what the peer has been sent, if it lies in a log and needs no clock. Otherwise returns false, and
    /// transmit_now() follows.
    [[nodiscard]] bool publish_now(PeerIndex index) {
        Peer& peer = core_.peers[index];
        if (!P::kTraits.has_logs || peer.log_credit == 0 || core_.timers.messages_expire()) {
            return false;
        }
        if (peer.open.has_frames()) {
            log_sender_.publish_and_reopen(peer);
        }
        return true;
    }
    /// Gives the device what the peer has been sent, as far as the windows allow. Ends a claim, like a turn.
    /// The application may be in the middle of a batch. So only data leaves, and it says that the batch is not handled
    /// yet (R12). The peer stays on the dirty list: acks, cursor and timer are the next send()'s.
    [[gnu::flatten, gnu::noinline, gnu::hot]] void transmit_now(PeerIndex index, protocol::Time now) {
        Peer& peer = core_.peers[index];
        core_.turn_at = now;
        if (peer.dirty && index != self()) {
            if (peer.reader.position() != peer.ring.reclaimed() && !protocol::mutated("r12_early_reply_confirms")) {
                peer.handled_report.watch();
            }
            core_.delivery.set_batch_unhandled(!protocol::mutated("r12_early_reply_confirms"));
            if (core_.timers.messages_expire() || !peer.is_quiet() || !transmitter_.batch().empty() ||
                !transmitter_.send_open(core_, now, peer, true)) [[unlikely]] {
                sender_.transmit_any_now(now, peer);
            }
            peer.clear_to_send = false;
            core_.delivery.set_batch_unhandled(false);
        }
        if (!transmitter_.batch().empty()) [[unlikely]] {
            transmitter_.batch().flush();
        }
        if constexpr (P::kTraits.allocates_ahead) {
            core_.port.allocate_ahead();
        }
    }

    /// For an inline worker that cannot make a turn. Sends each associated peer a heartbeat that acknowledges nothing.
    /// No stream changes, so a batch or a claim may be open. `is_busy`: also the frame `busy`, in either mode.
    void send_bare_heartbeats(protocol::Time now, bool is_busy = false) {
        core_.turn_at = now;
        connections_.send_bare_heartbeats(now);
        if (is_busy) {
            topic_streams_.send_busy();
        }
    }

    /// With `expire_after`, call before offering the peer's message `number`, on the application's thread.
    void stamp(PeerIndex peer, protocol::Time now, std::uint64_t number) {
        if (MessageAges* const ages = core_.timers.ages_of(peer)) {
            ages->stamp(now, number, core_.config.settings.expire_after);
        }
    }
    /// What stamp() marks; nullptr if the peer's messages do not expire.
    [[nodiscard]] MessageAges* ages_of(PeerIndex peer) { return core_.timers.ages_of(peer); }
    /// Withdraws a message whose last byte has not left (R13). True if a report of it as certainly undelivered is to
    /// come. The application must not be reading meanwhile. It uses the heap.
    bool withdraw(PeerIndex peer, std::uint64_t number) { return undelivered_.withdraw(peer, number); }

    /// For use between turns.
    [[nodiscard]] SlotReuse<P> slots() { return {core_, log_sender_, associations_}; }

    // — reading, on the worker's own thread (inline mode) —

    /// Delivers at most `limit` messages and events across all peers; see MessageReader. Call finish_batch() before
    /// receive(). Each callback's first argument is `handle_of(index)` for the item's peer.
    template <typename OnMessage, typename OnEvent, typename OnFragment = NoFragments,
              typename HandleOf = std::identity>
    std::size_t read(std::size_t limit, OnMessage&& on_message, OnEvent&& on_event, OnFragment&& on_fragment = {},
                     HandleOf handle_of = {}) {
        return core_.delivery.read(limit, on_message, on_event, on_fragment, handle_of);
    }
    /// read() for a caller that may rewind() to before the first item.
    template <typename OnMessage, typename OnEvent, typename OnFragment, typename HandleOf>
    std::size_t read_any(std::size_t limit, OnMessage&& on_message, OnEvent&& on_event, OnFragment&& on_fragment,
                         HandleOf handle_of) {
        return core_.delivery.read_any(limit, on_message, on_event, on_fragment, handle_of);
    }
    /// The application has had only the first `count` of the peer's items in this batch; read() delivers the others
    /// again. Call before send(), which takes the batch for handled.
    void rewind(PeerIndex peer, std::size_t count) {
        core_.peers[peer].reader.rewind(count);
        core_.delivery.mark_ready(core_.peers[peer]);
    }
    /// send() for a batch from read_any() that counts as handled only at finish_batch().
    void send_before_handling(protocol::Time now) {
        for (Peer* const peer : core_.delivery.batch()) {
            peer->handled_report.watch();
        }
        core_.delivery.set_batch_unhandled(true);
        send(now);
        core_.delivery.set_batch_unhandled(false);
    }
    void finish_batch() {
        if (!core_.delivery.batch().empty()) {
            reclaim_read();
        }
    }
    [[nodiscard]] bool readable() const { return core_.delivery.readable(); }
    /// True when application data or anything else is waiting to be sent.
    [[nodiscard]] bool has_to_send() const { return !core_.pending.dirty.empty() || !transmitter_.batch().empty(); }

    // — a conversation through logs, without turns (inline mode) —

    /// Call after a whole turn, or one that had nothing to do. True if neighbours are all that the worker has to attend
    /// to. Glances may then take the place of turns, until the next turn or step of a stop, and for as long as the
    /// timers can wait. They need no clock, but for hold_back_old().
    [[nodiscard]] bool allow_glances() {
        if constexpr (P::kTraits.has_logs) {
            if (core_.short_cuts && core_.pending.dirty.empty() && !core_.delivery.readable() &&
                transmitter_.batch().empty() && core_.port.allows_glances()) {
                log_receiver_.prepare_glances();
                return true;
            }
        }
        return false;
    }
    /// Publishes what has been sent since the last glance. If it returns false, a turn has to follow instead of
    /// glance(). Between glances a peer that has been sent to stays on the dirty list with an empty record open. So its
    /// next message is only appended, and all else happens after that has been published.
    [[nodiscard, gnu::always_inline]] bool begin_glance() {
        log_receiver_.prefetch_awaited();
        return log_sender_.publish_records(core_);
    }
    /// Delivers a lone message, if one has come. False if there is more to do, and a turn has to follow. Otherwise
    /// end_glance() follows.
    template <typename OnMessage>
    [[nodiscard, gnu::always_inline]] bool glance(OnMessage&& on_message) {
        return !commands_.has_any() && log_receiver_.glance(on_message);
    }
    /// Publishes the handler's answers. `had_others`: it may have had messages that glance() did not deliver. False if
    /// send() has to follow, and a turn before the next glance.
    [[nodiscard, gnu::always_inline]] bool end_glance(bool had_others = false) {
        if (log_receiver_.has_glanced_at_message()) {
            return log_receiver_.end_glance(core_);
        }
        log_receiver_.prefetch_awaited();
        return !had_others || core_.pending.dirty.empty() || log_sender_.publish_all_records();
    }
    /// With `expire_after`, call before begin_glance() and end_glance(). What may have expired then waits for a turn.
    void hold_back_old(protocol::Time now) {
        for (Peer* const peer : core_.pending.dirty) {
            if (peer->log_credit != 0 && peer->open.has_frames() && !core_.timers.has_only_new(now, *peer))
                [[unlikely]] {
                core_.pending.leave_fast_path(*peer);
            }
        }
    }
    /// Brings the peer's watermarks up to date, if a cursor acknowledges its messages. Any time.
    void refresh(PeerIndex index, protocol::Time now) {
        if (Peer& peer = core_.peers[index]; peer.log != nullptr) {
            log_sender_.take_cursor(now, peer);
        }
    }

    // — keeping the path of a rare message warm —

    /// The peer of the latest message, which is likely to have the next; kNoPeer if there has been none.
    [[nodiscard]] PeerIndex latest_peer() const { return core_.peers.latest_peer(); }
    /// Reads what a lone message to or from the peer will need, which must not be the node itself. Any time.
    /// The code is kept warm by running it on another worker (engine/warming/dry_run.hpp).
    void touch_path(PeerIndex index) {
        const Peer& peer = core_.peers[index];
        touch(this, &receiver_);
        touch(*core_.pending.dirty.begin());
        core_.delivery.touch_lists();
        touch(&peer.windows, peer.receive.busy_end());
        touch(&peer.ring, &peer.events);
        touch(*peer.activity);
        if (const LogChannel* const log = log_of<P>(peer)) {
            log->touch_next();
        } else {
            core_.peers.tags.touch_slot(peer.association.local_slot);
            if (envelopes_.is_on()) {
                envelopes_.keys().touch_session(index);
            }
            core_.port.touch_next(index);
        }
    }

    // — working for an application on another thread (dedicated mode) —

    /// Gives every peer a send ring of `bytes`. Call before the first turn. Returns false if out of address space.
    [[nodiscard]] bool open_inboxes(std::size_t bytes) {
        core_.has_application_thread = true;
        lone_burst_ = SIZE_MAX;
        return inboxes_.open_inboxes(bytes);
    }
    /// The application has sent to or read from the peer. Call between receive() and send().
    void on_doorbell(PeerIndex peer) { inboxes_.on_doorbell(peer); }
    /// Whether the peer has application messages that on_doorbell() has not announced, or that are still waiting for
    /// room.
    [[nodiscard]] bool has_news(PeerIndex index) const {
        const Peer& peer = core_.peers[index];
        peer.ring.keep_at_hand();
        return peer.inbox->ring().poll();
    }
    /// Calls `ready(peer)` for each peer with something new to read since the last call.
    template <typename Ready>
    void take_ready(Ready&& ready) {
        core_.delivery.take_ready(ready);
    }

    // — topics, which no turn serves by itself: who has none pays nothing —

    /// `scheduler` outlives the worker. Any time.
    void attach_topics(topics::TopicScheduler& scheduler) {
        core_.topics = &scheduler;
        topic_streams_.attach_topics(scheduler);
    }
    /// Call after send(), once a scheduler is attached. True if send_topics() has something to do.
    [[nodiscard]] bool has_topic_work(protocol::Time now) { return core_.topics->begin_turn(now); }
    /// False if the device or the pool took nothing more.
    /// Peers take turns, as BusyStreams says. This sends a burst at most, and only if the device has taken all earlier
    /// packets, so that no unicast message finds a long queue ahead of it.
    [[gnu::flatten, gnu::noinline]] bool send_topics(protocol::Time now) {
        topics::TopicScheduler& scheduler = *core_.topics;
        core_.turn_at = now;
        const std::uint64_t no_packet = core_.counters.no_packet;
        if ((scheduler.has_upkeep() || !transmitter_.batch().empty()) && !topic_streams_.send_first(now)) [[unlikely]] {
            return false;
        }
        for (std::size_t sent = 0; sent < kBurst && transmitter_.batch().has_room();) {
            if (topics::TopicStream* const stream = scheduler.take_busy()) {
                const bool has_sent = topic_streams_.send_next(core_, transmitter_, now, *stream, sent == 0);
                const bool has_more =
                    topic_streams_.end_turn(core_, *stream, [&] { return finish_turn(now, *stream); });
                sent += has_more || has_sent ? 1U : 0U;
            } else if (scheduler.resources.wheel.due(now)) [[unlikely]] {
                sender_.serve_topic_deadlines(now);  // after the data, so that timers do not delay a message
            } else {
                break;
            }
        }
        if (scheduler.resources.wheel.due(now)) [[unlikely]] {
            sender_.serve_topic_deadlines(now);
        }
        const bool is_drained = transmitter_.batch().drain();
        if (scheduler.take_inbox_release()) {
            scheduler.ingest_inbox->release_read(core_.port);
        }
        if constexpr (P::kTraits.allocates_ahead) {
            core_.port.allocate_ahead();
        }
        return is_drained && core_.counters.no_packet == no_packet;
    }

    // — stopping —

    /// Refuses new messages, including those in send rings.
    void begin_stop() {
        core_.stopping = true;
        for (Peer* const peer : core_.peers.own()) {
            core_.pending.leave_fast_path(*peer);
        }
    }
    /// Admits no more data, so that the application can read all that there is.
    void stop_admitting() { associations_.stop_admitting(); }
    /// The application thread with these bells (inline: nullptr) will read no more, so the farewell to its peers can
    /// say where it stopped.
    void stop_reading(const Doorbells* application) {
        for (Peer* const peer : core_.peers.own()) {
            peer->is_unread = peer->application == application;
        }
    }
    /// Reports each peer's remaining messages as undelivered, in events for a final read().
    void report_all() {
        for (Peer* const peer : core_.peers.own()) {
            peer->is_unread = true;  // whatever is read from here on may be thrown away
            undelivered_.report_abandoned(*peer, Loss::peer);
            if (core_.has_application_thread) {
                inboxes_.serve_application(*peer);
            }
        }
    }
    /// Nothing is queued or unacknowledged, no ack is owed and the device has taken everything. That includes messages
    /// that wait for a handshake (R12), but not those for a peer that is out of view.
    [[nodiscard]] bool drained() const {
        const auto is_busy = [](const Peer* peer) {
            return peer->in_view() && (peer->associated || !protocol::mutated("r12_stops_before_hello")) &&
                   (has_something_to_send(*peer) || (peer->associated && !peer->receive.ack_deadline().is_never()));
        };
        return transmitter_.batch().empty() && std::ranges::none_of(core_.peers.own(), is_busy);
    }
    /// Every peer that can be reached has handled all that it has acknowledged.
    [[nodiscard]] bool all_handled() const {
        return std::ranges::none_of(core_.peers.own(), [](const Peer* peer) {
            return peer->associated && peer->in_view() && peer->send.has_unhandled();
        });
    }

    // — what is known —

    /// The peer must belong to this worker. A worker's peers lie side by side, in order.
    [[nodiscard]] Peer& peer(PeerIndex index) { return core_.peers[index]; }
    [[nodiscard]] const Peer& peer(PeerIndex index) const { return core_.peers[index]; }
    /// Counts all the node's peers plus the node itself, which comes last and receives messages to self through its own
    /// ring.
    [[nodiscard]] std::size_t peer_count() const { return core_.peers.size(); }
    [[nodiscard]] PeerIndex self() const { return core_.self(); }
    [[nodiscard]] const WorkerCounters& counters() const { return core_.counters; }
    [[nodiscard]] std::uint64_t decode_errors(wire::DecodeError e) const { return receiver_.decode_errors(e); }
    [[nodiscard]] std::uint64_t strays(wire::Stray s) const { return receiver_.strays(s); }
    [[nodiscard]] std::uint64_t data_packets() const { return core_.buffers.send_budget.used(); }
    /// The window advertised to the peer, in packets.
    [[nodiscard]] std::uint32_t window_of(const Peer& peer) const { return core_.buffers.window_of(peer); }
    /// Copies the statistics of this worker's peers among the `count` peers from `first`. For the first range it also
    /// adds its counters to `out`, which sums them across workers.
    void copy_figures(WorkerSnapshot& out, std::size_t first, std::size_t count) const;

    void check_invariants() const;

private:
    friend struct bowline::Inspector;
    // Inlining is spelled out: `flatten` where the path of a message begins, `noinline` where a rare way leaves it.
    // Left to the compiler's size limits, an edit anywhere moves the cost of a round trip by several percent. `hot` has
    // the linker put the functions of a lone message side by side, on few pages, and `aligned` on few cache lines.

    static constexpr protocol::Duration kLongestSleep = protocol::Duration::ms(150);

    [[gnu::flatten, gnu::noinline]] void reclaim_all() {
        for (Peer* const peer : core_.delivery.batch()) {
            const std::uint64_t consumed = peer->reader.finish_batch();
            if (peer->ring.reclaim(consumed, [this](Packet* packet) { core_.buffers.release_received(packet); }) &&
                peer->receive.on_consumed(consumed)) [[unlikely]] {
                core_.pending.enlist(*peer);
            }
            core_.timers.note_progress(*peer);
            if (!peer->is_quiet()) [[unlikely]] {
                after_reading(*peer);
            }
        }
        core_.delivery.end_batch();
    }

    /// Resumes what has waited for room in the peer's rings.
    [[gnu::noinline]] void after_reading(Peer& peer) {
        if (peer.index == self() && has_something_to_send(peer)) {
            core_.pending.mark_dirty(peer);
        }
        if (log_of<P>(peer) != nullptr) {
            log_receiver_.tell_consumed(peer);
        }
        if (log_sender_.has_retired_logs()) {
            log_sender_.unpin_logs();
        }
        associations_.on_events_taken(peer);
    }

    /// Takes at least the first packet, and returns how many.
    std::size_t receive_next(protocol::Time now, std::span<Packet* const> packets) {
        Packet* const packet = packets.front();
        core_.pending.settle_ack();
        if (!receive_plain(now, packet)) [[unlikely]] {
            if (const std::size_t count = DatagramReceiver<P>::receive(core_, packets); count != 0) {
                return count;
            }
            envelopes_.is_on() ? receive_protected(now, packet) : receiver_.receive_packet(now, packet);
        }
        return 1;
    }

    [[gnu::flatten, gnu::noinline]] void receive_burst(protocol::Time now, std::size_t count) {
        if (core_.has_application_thread && core_.peers.expected.peer != nullptr) {
            core_.peers.expected.peer->ring.prefetch_index();  // while the packet is being checked
        }
        const bool has_many_peers = core_.peers.exceeds_cache();
        for (std::size_t i = 1; i < count; ++i) {
            __builtin_prefetch(core_.port.rx_frame(burst_[i]).data);
        }
        core_.counters.rx_packets += count;
        for (std::size_t i = 0; i < count;) {
            const Peer* const next = has_many_peers && i + 1 < count
                                         ? core_.peers.prefetch_peer_of(core_.port.rx_frame(burst_[i + 1]))
                                         : nullptr;
            i += receive_next(now, {&burst_[i], count - i});
            if (next != nullptr) {
                core_.peers.set_latest(next);  // or it would be prefetched again
            }
        }
    }

    /// Whether the port may bring logs, which only the ports of a host group do.
    [[nodiscard]] bool has_neighbours() const {
        if constexpr (P::kTraits.has_logs) {
            return core_.port.is_joined();
        } else {
            return false;
        }
    }

    [[gnu::flatten, gnu::noinline]] void serve_deadlines(protocol::Time now) {
        core_.timers.take_expired(now, [&](PeerIndex index) {
            Peer& peer = core_.peers[index];
            peer.timer_is_near = false;
            if (!transmitter_.send_quiet_ack(now, peer)) {
                sender_.serve_deadline(now, peer);
            }
        });
        if (!core_.pending.dirty.empty()) {
            serve_dirty(now);
        }
    }

    [[gnu::flatten, gnu::noinline]] void serve_several(protocol::Time now) {
        // A bare ack's window should include the packets that the application has just had.
        if (core_.delivery.has_handled_batch() &&
            std::ranges::none_of(core_.pending.dirty, [](const Peer* peer) { return peer->open.has_frames(); }) &&
            std::ranges::any_of(core_.pending.dirty, [&](const Peer* peer) { return peer->receive.ack_due(now); })) {
            reclaim_all();  // no reply waits for it
            if (core_.timers.messages_expire()) {
                undelivered_.expire_dirty(now);  // there may be more of those now
            }
        }
        for (Peer* const peer : core_.pending.dirty) {
            peer->clear_to_send = false;
            if (!peer->is_quiet() || !send_quietly(now, *peer)) {
                sender_.serve_data(now, *peer);
            }
        }
        // Flush data before standalone acks, which no message waits for.
        transmitter_.batch().drain();
        core_.pending.dirty.keep_if([&](Peer* peer) { return finish_turn(now, *peer); });
    }

    /// Sends what a quiet peer has been given in this turn. False if some is left.
    bool send_quietly(protocol::Time now, Peer& peer) {
        if (const std::uint64_t queued = peer.send.window().queued_pkts(); queued != 0 && queued < kTurnPackets) {
            core_.pending.settle_ack();
            transmitter_.send_queued(now, peer, queued);
        }
        return transmitter_.batch().has_room() && transmitter_.send_open(core_, now, peer, false);
    }

    // fast_path.hpp
    [[gnu::flatten, gnu::noinline, gnu::hot, gnu::aligned(64)]] Offer offer_any(Peer& peer, protocol::Time now,
                                                                                const std::byte* bytes,
                                                                                std::size_t size,
                                                                                std::uint64_t& number);
    [[gnu::flatten, gnu::noinline, gnu::hot]] void serve_dirty(protocol::Time now);
    bool receive_plain(protocol::Time now, Packet* packet);
    [[gnu::flatten, gnu::noinline]] void receive_protected(protocol::Time now, Packet* packet);
    bool take_plain(protocol::Time now, Packet* packet, wire::PlainPacket plain);
    [[gnu::flatten, gnu::noinline]] void take_bare_ack(protocol::Time now, Peer& peer, Packet* packet,
                                                       wire::PlainAck ack);
    template <typename S>
    bool finish_turn(protocol::Time now, S& stream);
    [[gnu::flatten, gnu::noinline, gnu::hot]] void reclaim_read();

    // commands.hpp
    [[gnu::noinline]] void apply_commands(protocol::Time now);
    [[gnu::noinline]] void apply(protocol::Time now, Command& command);

    // snapshot.hpp
    void copy_peer(const Peer& peer, ConnectionSnapshot& out) const;
    template <typename S>
    void copy_stream(const S& stream, bool has_unpacked, ConnectionSnapshot::Send& sent,
                     ConnectionSnapshot::Receive& received) const;

    // lifetime.hpp
    void check_fast_path(const Peer& peer) const;

    // A part uses only parts that are declared before it.
    WorkerCore<P> core_;
    Envelopes envelopes_;
    wire::PlainMatcher matcher_ = envelopes_.is_on() ? wire::PlainMatcher() : make_matcher(core_);
    SpscRing<Command>& commands_;
    /// A burst of this size skips receive_burst(). None does in dedicated mode, which costs inline mode no second test.
    std::size_t lone_burst_ = 1;
    std::uint16_t burst_count_ = 0;
    std::array<Packet*, kBurst> burst_{};  ///< fetched, not yet processed
    Transmitter<P> transmitter_{core_, envelopes_};
    Connections<P> connections_{core_, envelopes_, transmitter_};
    LogSender<P> log_sender_{core_, transmitter_, connections_};
    Packer<P> packer_{core_, log_sender_};
    UndeliveredMessages<P> undelivered_{core_, log_sender_, packer_};
    TopicStreams<P> topic_streams_{core_, transmitter_, packer_};
    Associations<P> associations_{core_, connections_, packer_, undelivered_, topic_streams_};
    LogReceiver<P> log_receiver_{core_, log_sender_, associations_};
    Inboxes<P> inboxes_{core_, packer_, undelivered_, associations_, log_receiver_};
    StreamSender<P> sender_{core_,        transmitter_,  connections_,  log_sender_, packer_,
                            undelivered_, associations_, log_receiver_, inboxes_};
    PacketReceiver<P> receiver_{core_, connections_, topic_streams_, associations_, log_receiver_};
    wire::PlainMatcher envelope_matcher_ = make_matcher(core_);
    WindowLender own_windows_;  ///< windows for messages to self
};

}  // namespace bowline::dataplane

#include "dataplane/worker/commands.hpp"   // IWYU pragma: export
#include "dataplane/worker/fast_path.hpp"  // IWYU pragma: export
#include "dataplane/worker/lifetime.hpp"   // IWYU pragma: export
#include "dataplane/worker/snapshot.hpp"   // IWYU pragma: export
