#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "protocol/handshake.hpp"
#include "protocol/wire/decoded.hpp"
#include "protocol/wire/ethernet.hpp"

namespace bowline::control {

/// The control thread's counters, other than strays, decode errors and handshake refusals.
enum class Counter : std::uint8_t {
    arp_requests_sent,
    arp_replies_sent,
    arp_learned,         ///< new or changed MAC address
    arp_unknown_sender,  ///< ARP from an address that is not a next hop
    bad_source_mac,      ///< frame with a multicast or zero source address
    arp_static_ignored,  ///< ARP that contradicts a configured MAC
    arp_rate_limited,
    duplicate_address,  ///< another host uses our IP address
    address_defended,   ///< a probe for our address was answered, or a claim to it contradicted
    own_frame,          ///< one of our own frames looped back
    echo_replies_sent,
    echo_rate_limited,
    wrong_vlan,
    not_for_us,             ///< wrong destination IP address or UDP port
    unexpected_type,        ///< packet type that control does not handle
    hello_unknown_address,  ///< HELLO* from an unconfigured address
    hello_name_mismatch,    ///< HELLO* from a peer's address with the wrong name
    hello_sent,
    hello_ack_sent,
    hello_done_sent,
    resets_sent,
    reset_unknown_address,  ///< unknown tag from an unconfigured address; not answered
    reset_rate_limited,
    reset_obeyed,  ///< RESET for the current association; triggers a handshake
    reset_stale,   ///< RESET for a tag no longer in use
    associations,  ///< associations established
    peers_restarted,
    peers_stopped,
    peers_silent,
    peers_gave_up,
    close_stale,        ///< CLOSE for a tag no longer in use
    close_unsupported,  ///< CLOSE for a reason other than an orderly stop
    rotations_asked,    ///< rotations because the peer had no window for our connection
    peers_forgotten,
    heartbeats,
    probes,
    suspicions,
    suspicions_refuted,
    key_sessions,
    key_messages_sent,
    key_stale,
    key_forged_hello,
    key_refused,
    key_other_level,
    key_unknown_address,
    key_rate_limited,
    mld_reports_sent,
    igmp_reports_sent,
    warnings_suppressed,
};
inline constexpr std::size_t kCounters = static_cast<std::size_t>(Counter::warnings_suppressed) + 1;

/// The counter's name, such as "arp_learned"; static storage.
[[nodiscard]] const char* name_of(Counter counter);

/// Counters written by the control thread and readable from any thread.
class Counters {
public:
    void add(Counter counter) { bump(counters_[static_cast<std::size_t>(counter)]); }
    void add(protocol::wire::Stray stray) { bump(strays_[static_cast<std::size_t>(stray)]); }
    void add(protocol::wire::DecodeError error) { bump(decode_errors_[static_cast<std::size_t>(error)]); }
    void add(protocol::HandshakeRefusal refusal) { bump(refusals_[static_cast<std::size_t>(refusal)]); }

    [[nodiscard]] std::uint64_t get(Counter counter) const {
        return read(counters_[static_cast<std::size_t>(counter)]);
    }
    [[nodiscard]] std::uint64_t get(protocol::wire::Stray stray) const {
        return read(strays_[static_cast<std::size_t>(stray)]);
    }
    [[nodiscard]] std::uint64_t get(protocol::wire::DecodeError error) const {
        return read(decode_errors_[static_cast<std::size_t>(error)]);
    }
    [[nodiscard]] std::uint64_t get(protocol::HandshakeRefusal refusal) const {
        return read(refusals_[static_cast<std::size_t>(refusal)]);
    }

    /// Calls visit(family, name, value) for each counter. The families are "control", "stray", "malformed" and
    /// "handshake_refused".
    template <typename Visit>
    void for_each(Visit&& visit) const {
        for (std::size_t i = 0; i < kCounters; ++i) {
            visit("control", name_of(static_cast<Counter>(i)), read(counters_[i]));
        }
        // Index 0 of the other families is "none".
        for (std::size_t i = 1; i < strays_.size(); ++i) {
            visit("stray", name_of(static_cast<protocol::wire::Stray>(i)), read(strays_[i]));
        }
        for (std::size_t i = 1; i < decode_errors_.size(); ++i) {
            visit("malformed", name_of(static_cast<protocol::wire::DecodeError>(i)), read(decode_errors_[i]));
        }
        for (std::size_t i = 1; i < refusals_.size(); ++i) {
            visit("handshake_refused", name_of(static_cast<protocol::HandshakeRefusal>(i)), read(refusals_[i]));
        }
    }

private:
    using Cell = std::atomic<std::uint64_t>;
    // Single writer, so a load and a store replace a locked add.
    static void bump(Cell& cell) { cell.store(read(cell) + 1, std::memory_order_relaxed); }
    static std::uint64_t read(const Cell& cell) { return cell.load(std::memory_order_relaxed); }

    std::array<Cell, kCounters> counters_{};
    std::array<Cell, protocol::wire::kStrays> strays_{};
    std::array<Cell, protocol::wire::kDecodeErrors> decode_errors_{};
    std::array<Cell, protocol::kHandshakeRefusals> refusals_{};
};

}  // namespace bowline::control
