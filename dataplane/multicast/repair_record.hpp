#pragma once

#include <atomic>
#include <cstdint>

#include "dataplane/control_messages.hpp"
#include "protocol/multicast/packets.hpp"
#include "protocol/mutant.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::multicast {

/// Who has asked for one packet of a channel, and when it was last repaired by multicast. All zeros is an empty record.
///
/// Thread: any worker. A race between two workers can cause a second repair, or make a subscriber ask again.
class RepairRecord {
public:
    using Serial = protocol::multicast::RepairSerial;
    enum class Answer : std::uint8_t {
        by_unicast,
        by_multicast,
        given,  ///< a repair by multicast has followed or crossed the request
    };

    /// Makes this the record of `packet`.
    void claim(protocol::multicast::PacketNumber packet) {
        if (packet_.load(kRelaxed) != packet) {
            packet_.store(packet, kRelaxed);
            askers_.store(kNobody, kRelaxed);
            attempts_.store(0, kRelaxed);
        }
    }
    /// `echo` is that of the request's report.
    void on_request(protocol::Time now, PeerIndex peer, Serial echo, protocol::Duration rtt) {
        const protocol::Duration age = now - protocol::Time::at_ns(sent_at_ns_.load(kRelaxed));
        if (age > rtt + kLifetime) {
            attempts_.store(0, kRelaxed);
        }
        const bool has_crossed =
            echo == protocol::multicast::kNoSerials ? age < rtt : !protocol::multicast::has_reached(echo, serial());
        if (attempts_.load(kRelaxed) == 0 || !has_crossed) {
            const std::uint32_t before = askers_.load(kRelaxed);
            askers_.store(before == kNobody || before == only(peer) ? only(peer) : kSeveral, kRelaxed);
        }
    }
    /// How to answer a request of `peer`. Multicast may not reach those who go on asking (R26).
    [[nodiscard]] Answer answer_to(PeerIndex peer) const {
        const std::uint32_t askers = askers_.load(kRelaxed);
        const std::uint32_t attempts = attempts_.load(kRelaxed);
        if (askers == kSeveral) {
            const bool may_try = attempts < kAttemptsMax || protocol::mutated("r26_shares_for_ever");
            return may_try && !protocol::mutated("r27_repairs_unshared") ? Answer::by_multicast : Answer::by_unicast;
        }
        return attempts != 0 && askers != only(peer) ? Answer::given : Answer::by_unicast;
    }
    void on_multicast(protocol::Time now, Serial serial) {
        askers_.store(kNobody, kRelaxed);
        attempts_.store(attempts_.load(kRelaxed) + 1, kRelaxed);
        serial_.store(serial, kRelaxed);
        sent_at_ns_.store(now.ns(), kRelaxed);
    }
    /// Of the last repair by multicast.
    [[nodiscard]] Serial serial() const { return serial_.load(kRelaxed); }

private:
    static constexpr std::memory_order kRelaxed = std::memory_order_relaxed;
    static constexpr std::uint32_t kNobody = 0;
    static constexpr std::uint32_t kSeveral = UINT32_MAX;
    static constexpr std::uint32_t kAttemptsMax = 2;
    /// Later requests come from subscribers that were not listening.
    static constexpr protocol::Duration kLifetime = protocol::Duration::ms(200);

    [[nodiscard]] static std::uint32_t only(PeerIndex peer) { return std::uint32_t{peer} + 1; }

    std::atomic<protocol::multicast::PacketNumber> packet_;
    std::atomic<std::int64_t> sent_at_ns_;
    std::atomic<std::uint32_t> askers_;  ///< since the last repair by multicast
    std::atomic<std::uint32_t> attempts_;
    std::atomic<Serial> serial_;
};

}  // namespace bowline::dataplane::multicast
