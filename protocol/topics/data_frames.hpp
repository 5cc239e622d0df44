#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "protocol/multicast/packets.hpp"
#include "protocol/topics/frame_codec.hpp"

/// The frames that carry messages, and the others that a worker writes or reads. See frame_codec.hpp.
namespace bowline::protocol::topics {

/// Why the numbers before a `records` or `part` frame were left out. With neither, they are a gap.
inline constexpr std::uint8_t kPassedFiltered = 1;    ///< their keys are not in the subscriber's set
inline constexpr std::uint8_t kPassedSuperseded = 2;  ///< each has a key, and is unwanted or not the newest of it

/// Consecutive messages. Without any, it only says which number comes next.
struct RecordsFrame {
    TopicId topic = 0;
    std::uint8_t passed = 0;
    std::uint64_t number = 0;               ///< of the first
    std::span<const std::byte> bytes = {};  ///< whole records, which the reader checks while it counts them

    [[nodiscard]] static RecordsFrame decode(const Frame& frame) {
        return {.topic = frame.topic, .passed = frame.flags, .number = frame.a, .bytes = frame.bytes};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::records, .flags = passed, .topic = topic, .a = number};
    }
    void write_body(BodyWriter& out) const { out.add_bytes(bytes); }
};

/// A piece of a record that does not fit into a packet.
struct PartFrame {
    TopicId topic = 0;
    std::uint8_t passed = 0;
    std::uint64_t number = 0;
    std::uint32_t record_size = 0;
    std::uint32_t offset = 0;  ///< of `bytes` in the record
    std::span<const std::byte> bytes = {};

    [[nodiscard]] static PartFrame decode(const Frame& frame) {
        return {.topic = frame.topic,
                .passed = frame.flags,
                .number = frame.a,
                .record_size = static_cast<std::uint32_t>(frame.b >> 32U),
                .offset = static_cast<std::uint32_t>(frame.b),
                .bytes = frame.bytes};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::part,
                .flags = passed,
                .topic = topic,
                .a = number,
                .b = std::uint64_t{record_size} << 32U | offset};
    }
    void write_body(BodyWriter& out) const { out.add_bytes(bytes); }
    [[nodiscard]] bool is_valid() const {
        return record_size <= kRecordBytesMax && offset + bytes.size() <= record_size && number < kNumberLimit;
    }
    [[nodiscard]] bool is_last() const { return offset + bytes.size() == record_size; }
};

[[nodiscard]] constexpr bool is_data(FrameKind kind) { return kind == FrameKind::records || kind == FrameKind::part; }

/// What `records` and `part` have in common.
struct DataPosition {
    std::uint8_t passed = 0;
    std::uint64_t number = 0;

    [[nodiscard]] static DataPosition decode(const Frame& frame) { return {.passed = frame.flags, .number = frame.a}; }
};

/// A retransmission has this in place of `records` or `part` that a submitter has taken back. The worker fills their
/// body with zeros.
struct RecalledFrame {
    TopicId log = 0;  ///< the submitter's private topic

    [[nodiscard]] static RecalledFrame decode(const Frame& frame) { return {.log = frame.topic}; }
    [[nodiscard]] FrameHeader header() const { return {.kind = FrameKind::recalled, .topic = log}; }
};

/// What the topic of an ingest lacks at a stop, because it had no room (R46).
struct Unpublished {
    std::uint64_t first = 0;    ///< the exchange's first number that it lacks; 0: none
    std::uint64_t dropped = 0;  ///< datagrams that may have had no number
};

inline constexpr std::uint8_t kAskGoesOn = 1;

/// The publisher is stopping, and wants progress promptly.
struct AskFrame {
    TopicId topic = 0;
    std::uint64_t end = 0;      ///< the number after its last
    bool wants_answer = false;  ///< an `end_ack`, which a replica gets in any case
    bool goes_on = false;       ///< it is not stopping, and wants only that answer. Needs kHelloInquiries
    Unpublished unpublished = {};

    [[nodiscard]] static AskFrame decode(const Frame& frame) {
        return {.topic = frame.topic,
                .end = frame.a,
                .wants_answer = frame.b == 1,
                .goes_on = frame.has(kAskGoesOn),
                .unpublished = {word_in(frame, 0), word_in(frame, 1)}};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::ask,
                .flags = flag_if(goes_on, kAskGoesOn),
                .topic = topic,
                .a = end,
                .b = wants_answer ? 1U : 0U};
    }
    void write_body(BodyWriter& out) const {
        if (unpublished.first != 0 || unpublished.dropped != 0) {
            out.add_words(unpublished.first, unpublished.dropped);
        }
    }
};

/// The sender is copying a snapshot, and its replicas go on afterwards. It is sent outside the stream.
struct BusyFrame {
    [[nodiscard]] static BusyFrame decode(const Frame& /*frame*/) { return {}; }
    [[nodiscard]] static FrameHeader header() { return {.kind = FrameKind::busy}; }
};

/// It means nothing. Its acknowledgement shows the sender that packets pass in both directions.
struct PingFrame {
    [[nodiscard]] static PingFrame decode(const Frame& /*frame*/) { return {}; }
    [[nodiscard]] static FrameHeader header() { return {.kind = FrameKind::ping}; }
};

/// The topic's channel goes on from here.
struct CastFrame {
    TopicId topic = 0;
    std::uint64_t packet = 0;  ///< the first that the subscriber takes from the channel

    [[nodiscard]] static CastFrame decode(const Frame& frame) { return {.topic = frame.topic, .packet = frame.a}; }
    [[nodiscard]] FrameHeader header() const { return {.kind = FrameKind::cast, .topic = topic, .a = packet}; }
    [[nodiscard]] bool is_valid() const { return packet - 1 < multicast::kPacketNumberLimit; }
};

/// The stream goes on from here, in place of the topic's channel.
struct UncastFrame {
    TopicId topic = 0;

    [[nodiscard]] static UncastFrame decode(const Frame& frame) { return {.topic = frame.topic}; }
    [[nodiscard]] FrameHeader header() const { return {.kind = FrameKind::uncast, .topic = topic}; }
};

/// The publisher filters by a new version of the subscriber's key set.
struct KeysAppliedFrame {
    TopicId topic = 0;
    std::uint64_t first = 0;  ///< from this number on
    std::uint64_t version = 0;

    [[nodiscard]] static KeysAppliedFrame decode(const Frame& frame) {
        return {.topic = frame.topic, .first = frame.a, .version = frame.b};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::keys_applied, .topic = topic, .a = first, .b = version};
    }
    [[nodiscard]] bool is_valid() const { return first < kNumberLimit; }
    /// Only the worker knows that number, so it completes a header that has been encoded already.
    static void set_first(FrameHeader& encoded, std::uint64_t number) { encoded.a = number; }
};

}  // namespace bowline::protocol::topics
