#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "dataplane/control_messages.hpp"
#include "dataplane/frame_tap.hpp"
#include "dataplane/host/counters.hpp"
#include "dataplane/host/link.hpp"
#include "dataplane/spsc_ring.hpp"
#include "processor/processor.hpp"

namespace bowline::dataplane::host {

/// One worker's links, and which of them need a look. It polls the few that have spoken lately; the others ring a bell,
/// so idle neighbours cost nothing. A slow sweep over all links finds what a lost bell would hide.
///
/// Thread: the worker's, unless noted. Allocates only in the constructor.
class LinkPoller {
public:
    /// This many links stay watched however quiet they are, which spares a sparse conversation the bell's crossing.
    static constexpr std::size_t kAlwaysWatched = 3;
    static constexpr std::uint32_t kTurnsPerReview = 1024;

    /// Link ids are below `places`.
    LinkPoller(std::size_t places, BellWord& bells);

    /// Before the worker starts: what it takes from the links gets a time of arrival.
    void keep_arrival_times() { inspects_received_ = keeps_arrival_times_ = true; }

    // — the control thread —

    /// The link's place must be free: any link before it has been released.
    void attach(Link& link);
    /// The worker reads what the neighbour has left, then sets Link::released.
    void detach(Link& link) { enqueue(link); }

    // — any thread —

    void set_tap(FrameTap* to) {
        tap_.store(to != nullptr ? to : resting_tap_.load(), std::memory_order_release);
        inspects_received_.store(to != nullptr || keeps_arrival_times_, std::memory_order_relaxed);
    }
    /// Orders nothing, and so costs a turn nothing.
    [[nodiscard]] bool has_tap() const { return tap_.load(std::memory_order_relaxed) != nullptr; }
    [[nodiscard]] bool keeps_arrival_times() const { return keeps_arrival_times_; }
    /// One test for both: what is received is shown to a tap, or gets a time of arrival.
    [[nodiscard]] bool inspects_received() const { return inspects_received_.load(std::memory_order_relaxed); }
    /// Shows the frame to the tap, if there is one.
    void show(const std::byte* frame, std::uint32_t length, bool outgoing) const;

    // — every turn —

    [[nodiscard]] bool needs_tending() { return ++turn_ == tend_at_ || bells_->load(std::memory_order_relaxed) != 0; }
    /// Answers the bells, and now and then reviews the links.
    void tend();
    void tend_within(std::uint32_t turns) { tend_at_ = turn_ + std::min(turns, tend_at_ - turn_); }
    /// A detached link that has been read to its end, or nullptr. The caller then calls release().
    [[nodiscard]] Link* take_finished();
    /// Sets Link::released, once the worker has heard that the link's logs have ended.
    void release(Link& link);

    /// The link with a packet that has waited longest for its turn, or nullptr.
    [[nodiscard]] Link* next_ready(SlotWord& word) {
        for (Link*& link : watched_) {
            if (word = link->in.peek(); link->in.is_next(word)) {
                return &link == &watched_.back() ? link : move_to_back(link);
            }
        }
        return nullptr;
    }
    [[nodiscard]] bool has(std::uint32_t id) const { return by_id_[id] != nullptr; }
    /// nullptr if there is no such link.
    [[nodiscard]] Link* find(std::uint32_t id) {
        Link* const link = id < by_id_.size() ? by_id_[id] : nullptr;
        return link != nullptr ? link : find_pending(id);
    }
    /// After writing to the link. On x86 it can miss a request that is being made (see load_request()). So a reader
    /// keeps polling for a whole review after it has asked for the bell, and its first sleep is short.
    void notify(Link& link) {
        if (processor::load_request(*link.their_requests) != 0) [[unlikely]] {
            do_requests(link);
        }
    }
    /// Instead of notify(), for a packet that can wait until the neighbour wakes up by itself.
    static void notify_without_waking(Link& link) {
        if ((processor::load_request(*link.their_requests) & Link::ring_bell) != 0) {
            link.their_bells->fetch_or(link.their_bell, std::memory_order_release);
        }
    }
    /// Stops reading a link and hangs up. Both ends then make a new one.
    [[gnu::cold]] void break_off(Link& link);

    /// Has the next turn poll the link.
    void watch(Link& link);

    // — logs —

    /// Calls `begin(id, channel)` for each new link with logs, and `end(channel)` for each that is finished.
    template <typename Begin, typename End>
    void take_log_changes(Begin&& begin, End&& end) {
        for (std::size_t i = 0; i < log_changes_.size(); ++i) {  // the calls may add changes
            if (const auto [link, has_ended] = log_changes_[i]; has_ended) {
                end(link->log);
                link->released.store(true, std::memory_order_release);
            } else {
                begin(static_cast<PeerIndex>(link->id), link->log);
            }
        }
        log_changes_.clear();
    }
    /// Calls `look(channel)` for each link that is polled.
    template <typename Look>
    void for_each_log(Look&& look) {
        for (std::size_t i = 0; i < watched_.size(); ++i) {  // a link may break
            look(watched_[i]->log);
        }
    }
    [[nodiscard]] bool has_log_news() const {
        for (const Link* const link : watched_) {
            if (link->log.has_input()) {
                return true;
            }
        }
        return !log_changes_.empty();
    }
    /// Whether find_lone_record() sees all that can happen here.
    [[nodiscard]] bool is_calm() const {
        return watched_.size() <= kAlwaysWatched && detached_.empty() && log_changes_.empty() && !has_tap();
    }
    /// False if a bell has rung, a packet has come, or several logs have records. Otherwise gives the one that has, if
    /// any.
    [[nodiscard]] bool find_lone_record(LogChannel*& log, RecordWord& word) const {
        for (Link* const link : watched_) {
            if (const RecordWord next = link->log.in.peek(); link->log.in.is_next(next)) {
                if (std::exchange(log, &link->log) != nullptr) [[unlikely]] {
                    return false;
                }
                word = next;
            }
            if (link->in.has_word()) [[unlikely]] {
                return false;
            }
        }
        return bells_->load(std::memory_order_relaxed) == 0;
    }

    // — sleeping —

    /// Asks every neighbour for a wake-up through its socket; poll once more afterwards. False if there may be work
    /// that wakes nobody, so that the sleep must be short.
    [[nodiscard]] bool prepare_to_sleep();
    /// The thread polls without pause again, so its neighbours need neither fence their writes nor wake it.
    void stay_awake();
    /// Consumes the wake-ups of an edge-triggered epoll instance that has the links' sockets, by id.
    void take_wake_ups(int epoll);

    [[nodiscard]] std::size_t watched_count() const { return watched_.size(); }

private:
    void enqueue(Link& link);
    void apply_pending();
    Link* find_pending(std::uint32_t id);
    Link* move_to_back(Link*& link);
    void do_requests(Link& link);
    void review();
    void sweep(std::size_t count);

    BellWord* bells_;
    std::uint32_t turn_ = 0;
    std::uint32_t tend_at_ = 1;
    std::vector<Link*> watched_;  ///< least recently served first
    std::vector<Link*> by_id_;
    std::atomic<FrameTap*> tap_{nullptr};
    std::atomic<bool> inspects_received_{false};
    bool keeps_arrival_times_ = false;

public:
    /// Any thread. It stands here so that all that a message needs lies in two cache lines.
    HostCounters counters;

private:
    std::atomic<FrameTap*> resting_tap_{nullptr};
    std::uint32_t review_at_ = kTurnsPerReview;
    std::vector<Link*> attached_;
    std::vector<Link*> detached_;
    struct LogChange {
        Link* link;
        bool has_ended;
    };
    std::vector<LogChange> log_changes_;  ///< that the worker has not heard of
    std::size_t swept_ = 0;
    bool has_slept_ = false;           ///< since the last review
    bool belled_cannot_wake_ = false;  ///< some link has been asked for the bell, but not for a wake-up
    SpscRing<Link*> pending_;          ///< each link comes twice: to be attached, and to be detached
};

}  // namespace bowline::dataplane::host
