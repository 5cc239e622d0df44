#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "dataplane/control_messages.hpp"
#include "dataplane/message_reader.hpp"
#include "dataplane/peer_event.hpp"
#include "poll/batch.hpp"
#include "protocol/mutant.hpp"
#include "protocol/time.hpp"

namespace bowline::polling {

/// What WorkerPoll keeps from one poll to the next. It is a field of the host, so that the two share one address.
struct TurnState {
    bool is_idle = false;       ///< the last turn had nothing to do
    bool is_spinning = false;   ///< the program polls without pause
    std::uint32_t glances = 0;  ///< until the next look at the clock, counting one that is under way
};

/// The part of a poll that concerns peers, if the polling thread is their worker.
///
/// A poll is usually one *turn* of the worker, with the handler in its middle: begin_turn() transmits, receives and
/// fills the batch, and end_turn() sends the replies before it frees the requests. With `kGlances`, a program that
/// polls without pause and has only local peers gets *glances* between its turns. Those look at nothing but the shared
/// logs, and become a turn as soon as there is other work.
///
/// `Host` derives from this. It has the fields `batch`, `turn`, `now` and `had_topic_messages`, and the functions
/// `its_worker()`, `peer_at(index)`, `read_clock()`, `wake_control()` and `on_idle()`. Pure.
template <typename Host, typename Turn, bool kGlances>
class WorkerPoll {
public:
    using PeerIndex = dataplane::PeerIndex;

    Turn* begin_poll(std::size_t limit) {
        if constexpr (kGlances) {
            if (state().glances != 0) {
                return begin_glance(limit);
            }
        }
        return begin_turn(limit);
    }
    void end_poll() {
        if (!kGlances || state().glances == 0) {
            return end_turn();
        }
        open_batch().phase = Phase::idle;
        if (!protocol::mutated("short_glance_repeats")) {
            if (!worker().end_glance(host().had_topic_messages)) [[unlikely]] {
                return send_after_glance();
            }
        }
        if (--state().glances == 0) [[unlikely]] {
            glance_on();
        }
    }
    void transmit(PeerIndex peer) {
        if (!worker().publish_now(peer)) {
            time() =
                host().read_clock();  // the last poll may have been long ago, and the packet's timers count from this
            worker().transmit_now(peer, time());
        }
    }
    /// With `expire_after`, call before begin_poll() and end_poll(): a glance reads no clock, and a reply ages while
    /// the handler goes on.
    void check_ages() {
        if (worker().has_to_send() || state().glances != 0 || worker().due(time())) {
            time() = host().read_clock();
            worker().hold_back_old(time());
            if (state().glances != 0 && time() - open_batch().began >= kGlanceFor) {
                end_glances();
            }
        }
    }
    /// The packets' timers count from a fresh time: the handler may have been slow, and a glance reads no clock.
    bool send_topics() { return !worker().has_topic_work(time()) || worker().send_topics(host().read_clock()); }
    /// Unicast messages go first. After a pause, the device is read first, since a timer may be due whose ack is there.
    /// Returns whether it has sent.
    bool send_topics_early() {
        constexpr protocol::Duration kUnreadMax = protocol::Duration::us(20);
        if (worker().has_to_send()) {
            return false;
        }
        const protocol::Time fresh = host().read_clock();
        return fresh - open_batch().began < kUnreadMax && worker().has_topic_work(fresh) && worker().send_topics(fresh);
    }

    // — a batch that counts as handled only when the program confirms it —

    /// Like begin_poll(), but even the first item may be put back.
    void collect(std::size_t limit) { begin_turn<true>(limit); }
    void after_collecting() {
        worker().send_before_handling(time());
        close_turn();
    }
    void finish_collected() {
        put_back_rest();
        worker().finish_batch();
        open_batch().phase = Phase::idle;
    }

    // — between polls —

    /// The next poll is a turn.
    /// A glance that is under way, because this comes from its handler, is the last.
    void end_glances() {
        state().glances = open_batch().is_in_handler() ? std::min(state().glances, 1U) : 0;
        state().is_spinning = false;
    }
    /// A turn that reads nothing.
    void turn_unread() {
        end_glances();
        time() = host().read_clock();
        worker().receive(time());
        worker().send(time());
        host().wake_control();
    }

    // — the steps of a Stop —

    bool drained(bool and_handled) { return worker().drained() && (!and_handled || worker().all_handled()); }
    void stop_admitting() {
        end_glances();
        worker().stop_admitting();
    }
    void stop_reading() { worker().stop_reading(nullptr); }
    void report_all(protocol::Time now) {
        end_glances();
        worker().send(now);
        worker().begin_stop();
        worker().report_all();
    }
    /// Once it is done: fills the batch with the events that are left, and takes them for handled.
    void read_leftovers() {
        open_batch().clear();
        worker().read(open_batch().most(), dataplane::NoFragments(),
                      [this](PeerIndex peer, const dataplane::PeerEvent& event) {
                          open_batch().add_event(host().peer_at(peer), event);
                      });
        open_batch().begin_handing_out();
        open_batch().next = open_batch().end;
        worker().finish_batch();
        open_batch().phase = Phase::idle;
    }

private:
    static constexpr std::uint32_t kGlancesPerClockRead = 16;
    /// Glances put off the timers. So they are for a program that polls without pause, and for a short time.
    static constexpr protocol::Duration kPauseMax = protocol::Duration::us(40);
    static constexpr protocol::Duration kGlanceFor = protocol::Duration::us(800);
    /// After a longer pause than this, a poll may make one extra turn for each kPausePerTurn of the pause.
    static constexpr protocol::Duration kCatchUpAfter = protocol::Duration::ms(1);
    static constexpr protocol::Duration kPausePerTurn = protocol::Duration::us(250);
    static constexpr protocol::Duration kCatchUpMax = protocol::Duration::s(1);

    [[nodiscard]] Host& host() { return static_cast<Host&>(*this); }
    [[nodiscard]] TurnState& state() { return host().turn; }
    [[nodiscard]] auto& worker() { return host().its_worker(); }
    [[nodiscard]] auto& open_batch() { return host().batch; }
    /// The time of the turn, or of the last look at the clock.
    [[nodiscard]] protocol::Time& time() { return host().now; }

    Turn* begin_glance(std::size_t limit) {
        if (!worker().begin_glance() || limit == 0) [[unlikely]] {
            return begin_turn(limit);
        }
        auto& filled = open_batch();
        filled.clear();
        filled.worker_waits.store(false, std::memory_order_relaxed);
        const auto on_message = [&](PeerIndex peer, const std::byte* bytes, std::uint32_t size, std::uint64_t number,
                                    protocol::Packet* packet) {
            filled.add_message(host().peer_at(peer), bytes, size, number, packet);
        };
        if (!worker().glance(on_message)) [[unlikely]] {
            return begin_turn(limit);
        }
        return filled.begin_handing_out();
    }
    [[gnu::flatten, gnu::noinline]] void send_after_glance() {
        state().glances = 0;
        time() = host().read_clock();
        worker().send(time());
        host().wake_control();
    }
    [[gnu::noinline, gnu::hot]] void glance_on() {
        time() = host().read_clock();
        state().glances = state().is_spinning && time() - open_batch().began < kGlanceFor ? kGlancesPerClockRead : 0;
        host().on_idle();
    }
    /// One turn reads one burst and sends a few heartbeats, which is too little for a program that polls on a timer.
    /// This works off the backlog since the poll at `before`, and leaves the last burst to the ordinary turn. The
    /// number of turns is bounded, so that a flood of packets cannot keep the poll from returning.
    [[gnu::noinline]] void catch_up(protocol::Time before) {
        worker().on_gap(before, time());
        for (std::int64_t turns = std::min(time() - before, kCatchUpMax).ns() / kPausePerTurn.ns(); turns > 0;
             --turns) {
            if (worker().has_to_send()) {
                worker().transmit(time());
                time() = host().read_clock();
            }
            if (!worker().fetch() || !worker().needs_several_turns()) {
                return;
            }
            worker().receive(time());
        }
    }

    /// `ToRewind`: even the first item may be put back.
    template <bool ToRewind = false>
    [[gnu::flatten, gnu::noinline, gnu::hot]] Turn* begin_turn(std::size_t limit) {
        auto& filled = open_batch();
        filled.clear();
        filled.worker_waits.store(false, std::memory_order_relaxed);
        // Read the clock before polling the device, so that it adds no latency to a received packet.
        [[maybe_unused]] const protocol::Time read_before = std::exchange(time(), host().read_clock());
        if constexpr (kGlances) {
            state().is_spinning = time() - read_before < kPauseMax && !filled.reasons.has(Reason::waiting);
            state().glances = 0;
        }
        if (const protocol::Time before = std::exchange(filled.began, time()); time() - before > kCatchUpAfter)
            [[unlikely]] {
            catch_up(before);
        }
        if (worker().has_to_send()) {
            // Transmit messages queued since the last turn first, then poll the device while they are in flight.
            worker().transmit(time());
            // A burst can take longer than a round trip, whose ack would then seem to have taken no time.
            time() = host().read_clock();
        }
        limit = std::min(limit, filled.most());
        state().is_idle = !worker().fetch() && !worker().readable() && !worker().due(time());
        if (state().is_idle) {
            return filled.begin_handing_out();
        }
        worker().receive(time());
        const auto handle_of = [this](PeerIndex peer) -> decltype(auto) { return host().peer_at(peer); };
        const auto on_message = [this](auto&& peer, const std::byte* bytes, std::uint32_t size, std::uint64_t number,
                                       protocol::Packet* packet) {
            open_batch().add_message(peer, bytes, size, number, packet);
        };
        const auto on_event = [this](auto&& peer, const dataplane::PeerEvent& event) {
            open_batch().add_event(peer, event);
        };
        const auto on_fragment = [this](auto&& peer, const dataplane::Fragment& fragment) {
            open_batch().add_fragment(peer, fragment);
        };
        if constexpr (ToRewind) {
            worker().read_any(limit, on_message, on_event, on_fragment, handle_of);
        } else {
            worker().read(limit, on_message, on_event, on_fragment, handle_of);
        }
        return filled.begin_handing_out();
    }
    [[gnu::flatten, gnu::noinline, gnu::hot]] void end_turn() {
        if (state().is_idle && host().had_topic_messages && worker().has_to_send()) {
            state().is_idle = false;  // a topic's handler has sent to a peer
        }
        if (!state().is_idle) {
            if (open_batch().next != open_batch().end) [[unlikely]] {
                put_back_rest();
            }
            // Transmit replies first, then free the requests' buffers while the replies are in flight.
            worker().send(time());
            worker().finish_batch();
        }
        open_batch().phase = Phase::idle;
        close_turn();
        if constexpr (kGlances) {
            state().glances = state().is_spinning && worker().allow_glances() ? kGlancesPerClockRead : 0;
        }
        if (state().is_idle) {
            host().on_idle();
        }
    }

    [[gnu::noinline]] void put_back_rest() {
        open_batch().put_back_rest([this](PeerIndex peer, std::size_t count) { worker().rewind(peer, count); });
    }
    void close_turn() {
        worker().end_turn(time(), !state().is_idle);
        host().wake_control();
    }
};

}  // namespace bowline::polling
