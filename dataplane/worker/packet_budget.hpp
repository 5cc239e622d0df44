#pragma once

#include <algorithm>
#include <cstdint>

#include "dataplane/deadline_wheel.hpp"
#include "dataplane/worker/config.hpp"
#include "protocol/mutant.hpp"
#include "protocol/time.hpp"

// How many of the pool's packets each peer may hold, for sending and for receiving.
//
// The pool is only rationed when all windows together are larger than it. Each peer is then guaranteed a few packets,
// and may take more while it holds less than what is left (Choudhury and Hahne's dynamic threshold, as in a switch).
// So one peer can have a lot while the others want little, and many share evenly.

namespace bowline::dataplane {

/// Packets in open packets, queues and send windows. A refusal is back-pressure to the application.
class SendBudget {
public:
    /// Per peer: two in flight, one queued, one being filled.
    static constexpr std::uint64_t kGuaranteed = 4;

    void share_among(std::uint64_t peers, const WorkerConfig& config, bool has_topics = false) {
        const std::uint64_t each = std::uint64_t{config.settings.window_pkts} + config.settings.send_queue_pkts + 1;
        limit_ = config.data_packets_max - (has_topics ? config.lent_to_topics : 0);
        reserved_ = kGuaranteed * peers;
        rationed_ = peers > 1 && peers * each + kOwnPackets > limit_;
        ample_below_ = rationed_ ? 0 : limit_;
    }
    /// A stopped subscriber keeps its packets for as long as it is associated, so half of all are guaranteed (R17).
    void share_for_topics(std::uint64_t peers, const WorkerConfig& config) {
        limit_ = protocol::mutated("r17_pool_unshared") ? UINT32_MAX : config.topic_packets_max;
        rationed_ = peers > 1 && peers * config.settings.window_pkts > limit_ && !protocol::mutated("r17_no_guarantee");
        guaranteed_ = static_cast<std::uint32_t>(rationed_ ? std::max<std::uint64_t>(limit_ / 2 / peers, 1) : 0);
        reserved_ = guaranteed_ * peers;
        ample_below_ = rationed_ ? 0 : limit_;
    }

    void take() { ++used_; }
    void give_back() { --used_; }
    [[nodiscard]] std::uint64_t used() const { return used_; }
    [[nodiscard]] bool exhausted() const { return used_ >= limit_; }

    /// How many more a peer may take that holds `held`.
    [[nodiscard]] std::uint64_t left_for(std::uint64_t held) const {
        const std::uint64_t left = exhausted() ? 0 : limit_ - used_;
        if (!rationed_) {
            return left;
        }
        const std::uint64_t guaranteed = held < guaranteed_ ? guaranteed_ - held : 0;
        const std::uint64_t kept = reserved_ + held;
        return std::min(left, std::max(guaranteed, left > kept ? (left - kept) / 2 : std::uint64_t{0}));
    }
    /// It admits() a packet of any peer.
    [[nodiscard]] bool is_ample() const { return used_ < ample_below_; }
    /// left_for(held) > 0.
    [[nodiscard]] bool admits(std::uint64_t held) const {
        return !exhausted() && (!rationed_ || held < guaranteed_ || used_ + reserved_ + held + 2 <= limit_);
    }
    /// How many a peer gets if it waits, whatever the others do.
    [[nodiscard]] std::uint64_t guaranteed() const {
        return rationed_ ? std::min<std::uint64_t>(limit_, guaranteed_) : limit_;
    }

private:
    std::uint64_t used_ = 0;
    std::uint64_t limit_ = 0;
    std::uint64_t ample_below_ = 0;
    std::uint64_t reserved_ = 0;
    std::uint32_t guaranteed_ = kGuaranteed;
    bool rationed_ = false;
};

/// Packets in receive rings. A refused packet is not acknowledged, so the peer sends it again.
class ReceiveBudget {
public:
    static constexpr std::uint64_t kGuaranteed = 2;

    void share_among(std::uint64_t peers, const WorkerConfig& config) {
        limit_ = config.received_packets_max;
        reserved_ = kGuaranteed * peers;
        rationed_ = peers > 1 && peers * config.settings.window_pkts + kOwnWindow > limit_;
    }
    void share_for_topics(std::uint64_t peers, const WorkerConfig& config) {
        limit_ = config.topic_packets_max;
        reserved_ = kGuaranteed * peers;
        rationed_ = peers * config.settings.window_pkts > limit_;
    }

    void take() { ++used_; }
    void give_back() { --used_; }
    [[nodiscard]] std::uint64_t used() const { return used_; }
    [[nodiscard]] bool exhausted() const { return used_ >= limit_; }
    [[nodiscard]] bool rationed() const { return rationed_; }

    /// Whether a peer that holds `held` may keep one more. A packet in order is refused last: it lets the application
    /// read, which frees packets, while one behind a gap may stay for long.
    [[nodiscard]] bool admits(bool in_order, std::uint64_t held) const {
        return used_ + (in_order ? 0 : reserved_ + held) < limit_;
    }
    /// The window to advertise to a peer whose ring has room for `free` packets. Its `unread` packets count
    /// against its guarantee, so that it cannot take what is reserved for other peers.
    [[nodiscard]] std::uint32_t cap_window(std::uint32_t free, std::uint64_t unread = 0) const {
        if (!rationed_) [[likely]] {
            return free;
        }
        if (exhausted()) {
            return 0;  // a sender gives up on a peer that advertises room and takes nothing
        }
        const std::uint64_t left = limit_ > reserved_ + used_ ? limit_ - reserved_ - used_ : 0;
        const std::uint64_t guaranteed = unread < kGuaranteed ? kGuaranteed - unread : 0;
        return static_cast<std::uint32_t>(std::min<std::uint64_t>(free, std::max(left, guaranteed)));
    }

private:
    std::uint64_t used_ = 0;
    std::uint64_t limit_ = 0;
    std::uint64_t reserved_ = 0;
    bool rationed_ = false;
};

/// What a worker's streams of topics share. Messages have their own, so neither kind can starve the other.
struct StreamResources {
    StreamResources(std::size_t peers, protocol::Time now) : wheel(peers, now) {}

    DeadlineWheel wheel;
    SendBudget send_budget;
    ReceiveBudget receive_budget;
};

}  // namespace bowline::dataplane
