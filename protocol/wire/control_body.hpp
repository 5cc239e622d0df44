#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "protocol/wire/decoded.hpp"
#include "protocol/wire/header.hpp"

/// Control packet bodies, which follow the header and its extensions. Pure; any thread; no allocation. Encoders write
/// at most the stated number of bytes and return the count. Decoders take a Segment's content and are safe on any
/// input.
namespace bowline::protocol::wire {

inline constexpr std::size_t kNodeNameBytesMax = 63;
inline constexpr std::size_t kHelloFixedBytes = 98;
inline constexpr std::size_t kHelloBytesMax = kHelloFixedBytes + 2 * kNodeNameBytesMax;
inline constexpr std::size_t kHelloDoneBytes = 16;
inline constexpr std::size_t kNeedFirstBytes = 8;
inline constexpr std::size_t kCloseBytes = 20;

/// A node's configured name: 1 to 63 bytes of printable ASCII, no spaces. Empty only when default-constructed.
class NodeName {
public:
    constexpr NodeName() = default;
    /// Returns nullopt if `text` is not a valid name.
    [[nodiscard]] static std::optional<NodeName> make(std::string_view text);

    [[nodiscard]] constexpr std::string_view view() const { return {bytes_.data(), length_}; }
    bool operator==(const NodeName& other) const { return view() == other.view(); }

private:
    std::array<char, kNodeNameBytesMax> bytes_{};
    std::uint8_t length_ = 0;
};

inline constexpr std::uint32_t kMemoryPresent = 1;       ///< the memory_* fields are valid
inline constexpr std::uint32_t kMemoryDroppedDirty = 2;  ///< memory was dropped with its end unknown (rule R5)
inline constexpr std::uint32_t kStreamNew = 4;           ///< the whole stream is for this incarnation
inline constexpr std::uint32_t kMemoryFlagsKnown = kMemoryPresent | kMemoryDroppedDirty | kStreamNew;

inline constexpr std::uint32_t kFeatureAckDelay = 1;  ///< accepts ACKs with an ack_delay in the header
inline constexpr std::uint32_t kFeatureHandled = 2;   ///< accepts kFlagUnhandled and kFlagHandled
inline constexpr std::uint32_t kFeatureTopics = 4;    ///< accepts the stream of topics
inline constexpr std::uint32_t kFeatureAllDrops = 8;  ///< sets kMemoryDroppedDirty after every such drop
inline constexpr std::uint32_t kFeatureDeaf = 16;     ///< accepts kFlagDeaf
inline constexpr std::uint32_t kFeatures =
    kFeatureAckDelay | kFeatureHandled | kFeatureTopics | kFeatureAllDrops | kFeatureDeaf;
/// Accepts zeros in front of a packet. It depends on the device, so it is not in kFeatures.
inline constexpr std::uint32_t kFeaturePadding = 32;
/// The sender has dropped the recipient's stream because another process had taken the recipient's name (R8). This bit
/// is in `features` because older releases ignore unknown bits only there.
inline constexpr std::uint32_t kGreetsReturned = 0x8000'0000;
/// The sender has the setting `advertise`, so the source address of its packets does not identify it.
inline constexpr std::uint32_t kAdvertises = 0x4000'0000;

/// The parameters that a HELLO or HELLO_ACK sets for the life of the association: how to address its sender, and what
/// the sender remembers.
struct HelloTerms {
    std::uint64_t incarnation = 0;  ///< identifies the sender's process
    std::uint64_t nonce = 0;        ///< the sender's fresh nonce
    std::uint32_t features = 0;     ///< kFeature* bits the sender supports; unknown bits are ignored
    std::uint32_t tag = 0;          ///< tag to use in packets to the sender
    std::uint16_t slot = 0;         ///< slot to use in packets to the sender
    std::uint16_t max_packet = 0;   ///< largest UDP payload the sender accepts, bytes
    std::uint32_t window = 0;       ///< free space in the sender's ring, packets
    std::uint32_t ack_delay_us = 0;
    std::uint64_t stream_id = 0;  ///< the sender's stream to the recipient; 0: none yet
    std::uint64_t memory_incarnation = 0;
    std::uint64_t memory_stream_id = 0;
    std::uint64_t memory_rcv_nxt = 0;
    std::uint32_t message_max = 0;   ///< longest message the sender accepts, bytes
    std::uint32_t memory_flags = 0;  ///< kMemoryPresent, kMemoryDroppedDirty, kStreamNew
    bool operator==(const HelloTerms&) const = default;
};

/// The body of HELLO and HELLO_ACK: sender, recipient and parameters.
struct Hello : HelloTerms {
    std::uint64_t echo_nonce = 0;  ///< HELLO: 0; HELLO_ACK: the nonce of the HELLO being answered
    NodeName from;
    NodeName to;
    bool operator==(const Hello&) const = default;
};

/// Body size of this Hello.
[[nodiscard]] std::size_t hello_bytes(const Hello& hello);
/// Writes at most kHelloBytesMax bytes. Both names must be set.
std::size_t encode_hello(const Hello& hello, std::byte* out);
/// The Hello fields known only to the worker that owns the streams.
struct HelloState {
    std::uint32_t window = 0;
    std::uint64_t stream_id = 0;
    std::uint64_t memory_incarnation = 0;
    std::uint64_t memory_stream_id = 0;
    std::uint64_t memory_rcv_nxt = 0;
    std::uint32_t memory_flags = 0;
};
/// Writes `state` into the encoded Hello at `body`. A Hello with kGreetsReturned also gets kMemoryDroppedDirty.
void fill_hello(const HelloState& state, std::byte* body);
/// `type` is the packet type, hello or hello_ack. Errors: bad_body, reserved_set, bad_name.
[[nodiscard]] Decoded<Hello> decode_hello(Type type, std::span<const std::byte> content);

/// The body of HELLO_DONE, which proves to the responder that the initiator is alive and party to this handshake.
struct HelloDone {
    std::uint64_t nonce = 0;       ///< the initiator's nonce
    std::uint64_t echo_nonce = 0;  ///< the responder's nonce
    bool operator==(const HelloDone&) const = default;
};
std::size_t encode_hello_done(const HelloDone& body, std::byte* out);
[[nodiscard]] Decoded<HelloDone> decode_hello_done(std::span<const std::byte> content);

/// The body of NEED_FIRST: data arrived for connection header.ack_conn_id, which has no window (rule R6).
struct NeedFirst {
    std::uint64_t rcv_nxt = 0;
    bool operator==(const NeedFirst&) const = default;
};
std::size_t encode_need_first(const NeedFirst& body, std::byte* out);
[[nodiscard]] Decoded<NeedFirst> decode_need_first(std::span<const std::byte> content);

enum class CloseReason : std::uint32_t {
    idle = 1,          ///< idle timeout; the stream is kept as a tombstone
    orderly_stop = 2,  ///< the process is stopping
    excluded = 3,      ///< the recipient is not in the sender's view
};

/// The body of CLOSE.
struct Close {
    CloseReason reason = CloseReason::idle;
    std::uint64_t rcv_nxt = 0;
    std::uint64_t next_message = 0;
    bool operator==(const Close&) const = default;
};
std::size_t encode_close(const Close& body, std::byte* out);
/// Errors: bad_body, including for an unknown reason.
[[nodiscard]] Decoded<Close> decode_close(std::span<const std::byte> content);

}  // namespace bowline::protocol::wire
