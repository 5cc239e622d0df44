#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "dataplane/bond/frames.hpp"
#include "dataplane/bond/settings.hpp"
#include "protocol/random.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::bond {

/// Keeps the ARP of each member within a rate, since a switch that inspects ARP shuts a port that exceeds its limit
/// (docs/PROTOCOL.md, "Bonds"). The node's frames wait here. The Monitor's wait in its own queue, which holds up its
/// rounds.
///
/// Pure; one thread. Allocates only in the constructor.
class ArpLimiter {
public:
    enum class Verdict : std::uint8_t { send, wait, drop };

    /// `rate_max` is as in Settings.
    explicit ArpLimiter(std::uint32_t rate_max);

    /// Takes a frame of the node, for release(). False if it is not limited, and the caller is to send it.
    [[nodiscard]] bool hold(const Frame& frame, protocol::Time now);
    /// Offers the frames that may leave now to `send`, until that returns false.
    template <typename Send>
    void release(Member active, protocol::Time now, Send send) {
        for (std::size_t at = 0; (at = find_next(active, now)) != waiting_.size() && send(waiting_[at].frame);) {
            pop(at, now);
        }
    }
    [[nodiscard]] std::size_t waiting() const { return waiting_.size(); }

    /// For any frame of the Monitor. Call on_sent() once it has left.
    [[nodiscard]] Verdict judge(const Frame& frame, protocol::Time now) const;
    void on_sent(const Frame& frame, protocol::Time now);

private:
    /// The most urgent comes first.
    enum class Kind : std::uint8_t { question, announcement, common_reply, reply, request };
    struct Entry {
        Frame frame;
        Kind kind = Kind::request;
        protocol::Time sent_at = {};
    };

    [[nodiscard]] bool has_room(Member member, Kind kind, protocol::Time now) const;
    [[nodiscard]] bool is_early_repeat(const Entry& entry, protocol::Time now) const;
    void enqueue(const Entry& entry);
    /// waiting() if none may leave.
    [[nodiscard]] std::size_t find_next(Member active, protocol::Time now);
    void pop(std::size_t at, protocol::Time now);
    void record(Entry entry, protocol::Time now);

    std::uint32_t rate_max_;
    std::vector<Entry> waiting_;
    std::array<std::vector<Entry>, kMembers> sent_;  ///< the latest `rate_max_`, oldest first
    protocol::Random random_{1};
};

}  // namespace bowline::dataplane::bond
