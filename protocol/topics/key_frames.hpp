#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "protocol/topics/frame_codec.hpp"

/// The frames of key sets and initial values. See frame_codec.hpp.
namespace bowline::protocol::topics {

inline constexpr std::uint8_t kKeysRemove = 1;
inline constexpr std::uint8_t kKeysDrop = 2;
inline constexpr std::uint8_t kKeysLast = 4;  ///< also of `value_request`

enum class KeyAction : std::uint8_t { add, remove, drop_set };

/// A subscriber changes one of its key sets. A change may take several frames.
struct KeysFrame {
    std::uint64_t set = 0;
    KeyAction action = {};
    bool is_last = false;
    std::uint64_t version = 0;    ///< in the last frame: of the set after the change
    std::uint64_t keys_left = 0;  ///< in the others: of the change, including these
    Words keys = {};

    [[nodiscard]] static KeysFrame decode(const Frame& frame) {
        return {.set = frame.a,
                .action = frame.has(kKeysDrop)     ? KeyAction::drop_set
                          : frame.has(kKeysRemove) ? KeyAction::remove
                                                   : KeyAction::add,
                .is_last = frame.has(kKeysLast),
                .version = frame.has(kKeysLast) ? frame.b : 0,
                .keys_left = frame.has(kKeysLast) ? 0 : frame.b,
                .keys = Words(frame.bytes)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::keys,
                .flags = static_cast<std::uint8_t>(flag_if(is_last, kKeysLast) |
                                                   flag_if(action == KeyAction::remove, kKeysRemove) |
                                                   flag_if(action == KeyAction::drop_set, kKeysDrop)),
                .a = set,
                .b = is_last ? version : keys_left};
    }
    void write_body(BodyWriter& out) const { out.add_bytes(keys.bytes()); }
    [[nodiscard]] bool is_valid() const { return action == KeyAction::drop_set || (set != 0 && keys.is_whole()); }
};

/// A subscriber asks for the newest message of some keys. A request may take several frames.
struct ValueRequestFrame {
    TopicId topic = 0;
    std::uint64_t token = 0;   ///< which `values_end` repeats
    std::uint64_t before = 0;  ///< only values below this number are wanted
    bool is_last = false;
    Words keys = {};  ///< none: it asks only where the values of all keys end

    [[nodiscard]] static ValueRequestFrame decode(const Frame& frame) {
        return {.topic = frame.topic,
                .token = frame.a,
                .before = frame.b,
                .is_last = frame.has(kKeysLast),
                .keys = Words(frame.bytes)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::value_request,
                .flags = flag_if(is_last, kKeysLast),
                .topic = topic,
                .a = token,
                .b = before};
    }
    void write_body(BodyWriter& out) const { out.add_bytes(keys.bytes()); }
    [[nodiscard]] bool is_valid() const { return keys.is_whole() && keys.size() <= kBodyWordsMax; }
};

/// The newest record of a key, or a piece of it.
struct ValueFrame {
    TopicId topic = 0;
    std::uint64_t number = 0;
    std::uint32_t record_size = 0;
    std::uint32_t offset = 0;  ///< of `bytes` in the record
    std::span<const std::byte> bytes = {};

    [[nodiscard]] static ValueFrame decode(const Frame& frame) {
        return {.topic = frame.topic,
                .number = frame.a,
                .record_size = static_cast<std::uint32_t>(frame.b >> 32U),
                .offset = static_cast<std::uint32_t>(frame.b),
                .bytes = frame.bytes};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::value, .topic = topic, .a = number, .b = std::uint64_t{record_size} << 32U | offset};
    }
    void write_body(BodyWriter& out) const { out.add_bytes(bytes); }
    [[nodiscard]] bool is_valid() const { return offset + bytes.size() <= record_size; }
};

inline constexpr std::uint8_t kValuesUncertain = 1;

/// The end of the answer to a `value_request`.
struct ValuesEndFrame {
    TopicId topic = 0;
    std::uint64_t token = 0;
    std::uint64_t end = 0;      ///< the keys that were left out have a message below this number; 0 from 0.4.0
    bool is_uncertain = false;  ///< the publisher may lack the newest message of a key that was asked for

    [[nodiscard]] static ValuesEndFrame decode(const Frame& frame) {
        return {.topic = frame.topic, .token = frame.a, .end = frame.b, .is_uncertain = frame.has(kValuesUncertain)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::values_end,
                .flags = flag_if(is_uncertain, kValuesUncertain),
                .topic = topic,
                .a = token,
                .b = end};
    }
};

}  // namespace bowline::protocol::topics
