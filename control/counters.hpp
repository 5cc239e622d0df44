#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "protocol/handshake.hpp"
#include "protocol/wire/decoded.hpp"
#include "protocol/wire/ethernet.hpp"

namespace bowline::control {

/// The control thread's counters, other than strays, decode errors and handshake refusals, each with its meaning for
/// docs/reference/COUNTERS.md.
#define BOWLINE_CONTROL_COUNTERS(COUNTER)                                                                              \
    COUNTER(arp_requests_sent, "ARP requests and neighbour solicitations sent.")                                       \
    COUNTER(arp_replies_sent, "ARP replies and solicited neighbour advertisements sent.")                              \
    COUNTER(arp_learned, "MAC addresses learned or changed.")                                                          \
    COUNTER(arp_unknown_sender, "ARP or neighbour discovery packets from neither a peer nor the gateway.")             \
    COUNTER(bad_source_mac, "Frames from a multicast or all-zero MAC address.")                                        \
    COUNTER(arp_static_ignored, "ARP or neighbour discovery packets that contradict a configured `mac`.")              \
    COUNTER(arp_rate_limited, "ARP requests and neighbour solicitations not answered because of the rate limit.")      \
    COUNTER(duplicate_address, "Frames from another machine that uses this node's IP address.")                        \
    COUNTER(address_defended,                                                                                          \
            "Times this node answered a probe for its address, or contested another host's claim to it.")              \
    COUNTER(own_frame, "Frames that this node sent and then received itself.")                                         \
    COUNTER(echo_replies_sent, "ICMP echo replies sent.")                                                              \
    COUNTER(echo_rate_limited, "ICMP echo requests not answered because of the rate limit.")                           \
    COUNTER(wrong_vlan, "Control frames of another VLAN.")                                                             \
    COUNTER(not_for_us, "Control frames for another IP address or UDP port.")                                          \
    COUNTER(unexpected_type, "Packets of a type that the control thread does not handle.")                             \
    COUNTER(hello_unknown_address, "Handshake packets from an address that belongs to no peer.")                       \
    COUNTER(hello_name_mismatch, "Handshake packets whose names differ from the configuration.")                       \
    COUNTER(hello_sent, "HELLO packets sent.")                                                                         \
    COUNTER(hello_ack_sent, "HELLO_ACK packets sent.")                                                                 \
    COUNTER(hello_done_sent, "HELLO_DONE packets sent.")                                                               \
    COUNTER(resets_sent, "RESET packets sent in answer to an unknown tag.")                                            \
    COUNTER(reset_unknown_address, "Packets with an unknown tag that got no RESET because the sender is not a peer.")  \
    COUNTER(reset_rate_limited, "RESET packets suppressed by the rate limit.")                                         \
    COUNTER(reset_obeyed, "RESET packets that started a new handshake.")                                               \
    COUNTER(reset_stale, "RESET packets for a tag that is no longer in use.")                                          \
    COUNTER(associations, "Associations established.")                                                                 \
    COUNTER(peers_restarted, "Times a peer came back as a new process.")                                               \
    COUNTER(peers_stopped, "Times a peer shut down cleanly.")                                                          \
    COUNTER(peers_silent, "Times a peer was declared down because it was silent.")                                     \
    COUNTER(peers_gave_up, "Times a peer did not acknowledge within `give_up`.")                                       \
    COUNTER(close_stale, "CLOSE packets for a tag that is no longer in use.")                                          \
    COUNTER(close_unsupported, "CLOSE packets that reached the control thread with a reason other than a stop.")       \
    COUNTER(rotations_asked, "Changes of connection id that a peer requested with NEED_FIRST.")                        \
    COUNTER(peers_forgotten,                                                                                           \
            "Times this node discarded its association with a peer and the state of the peer's stream.")               \
    COUNTER(heartbeats, "Heartbeats sent to idle peers.")                                                              \
    COUNTER(probes, "Probes sent to suspected peers.")                                                                 \
    COUNTER(suspicions, "Times a peer was silent for `suspect_after`.")                                                \
    COUNTER(suspicions_refuted, "Times a suspected peer answered.")                                                    \
    COUNTER(key_sessions, "Secure sessions established, one for each key exchange.")                                   \
    COUNTER(key_messages_sent, "Key exchange messages sent, including refusals.")                                      \
    COUNTER(key_stale,                                                                                                 \
            "Key exchange messages that had no effect: they were replayed or duplicated, crossed with this node's "    \
            "own, or needed a ticket.")                                                                                \
    COUNTER(                                                                                                           \
        key_forged_hello,                                                                                              \
        "Handshake packets that arrived with a key exchange, but failed authentication with its new encryption keys.") \
    COUNTER(key_refused,                                                                                               \
            "Key exchanges that failed because encryption keys or names do not match, or a public key is missing.")    \
    COUNTER(key_other_level, "Handshake attempts from a peer with a different `security` setting.")                    \
    COUNTER(key_unknown_address,                                                                                       \
            "Key exchange messages and unauthenticated packets from an address that belongs to no peer.")              \
    COUNTER(key_rate_limited, "Key exchange messages not sent or not processed because of a rate limit.")              \
    COUNTER(mld_reports_sent,                                                                                          \
            "MLD reports sent. They tell switches which IPv6 multicast groups this node has joined, such as the one "  \
            "for neighbour solicitations.")                                                                            \
    COUNTER(igmp_reports_sent,                                                                                         \
            "IGMP reports sent. They tell switches which IPv4 multicast groups this node has joined.")                 \
    COUNTER(warnings_suppressed, "Warnings left out of the diagnostic log because of its rate limit.")

#define BOWLINE_ENUMERATOR(name, meaning) name,
enum class Counter : std::uint8_t { BOWLINE_CONTROL_COUNTERS(BOWLINE_ENUMERATOR) };
#undef BOWLINE_ENUMERATOR

#define BOWLINE_NAME(name, meaning) #name,
inline constexpr std::array kCounterNames = {BOWLINE_CONTROL_COUNTERS(BOWLINE_NAME)};
#undef BOWLINE_NAME
inline constexpr std::size_t kCounters = kCounterNames.size();

/// The counter's name, such as "arp_learned"; static storage.
[[nodiscard]] inline const char* name_of(Counter counter) { return kCounterNames[static_cast<std::size_t>(counter)]; }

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
