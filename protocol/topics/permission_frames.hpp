#pragma once

#include <cstdint>
#include <string_view>

#include "protocol/topics/frame_codec.hpp"
#include "protocol/topics/names.hpp"

/// The frame `permission`, which has a struct for each of its notices. See frame_codec.hpp.
namespace bowline::protocol::topics {

enum class PermissionNotice : std::uint8_t {
    has_rules = 1,
    pattern_denied = 2,
    withdrawn = 3,
    pattern = 4,
    declined = 5
};
/// A later release may send others.
[[nodiscard]] inline PermissionNotice notice_in(const FrameHeader& frame) {
    return static_cast<PermissionNotice>(frame.flags);
}

/// Which end lacks the permission.
enum class Denial : std::uint8_t { none = 0, subscriber = 1, publisher = 2 };
[[nodiscard]] inline Denial denial_in(const Frame& frame) {
    return frame.b == static_cast<std::uint64_t>(Denial::publisher) ? Denial::publisher : Denial::subscriber;
}

/// A publisher asks for the peer's patterns.
struct HasRulesFrame {
    [[nodiscard]] static HasRulesFrame decode(const Frame& /*frame*/) { return {}; }
    [[nodiscard]] static FrameHeader header() {
        return {.kind = FrameKind::permission, .flags = static_cast<std::uint8_t>(PermissionNotice::has_rules)};
    }
};

/// A publisher lets a subscription read none of the topics that it matches.
struct PatternDeniedFrame {
    std::uint64_t subscription = 0;

    [[nodiscard]] static PatternDeniedFrame decode(const Frame& frame) { return {.subscription = frame.a}; }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::permission,
                .flags = static_cast<std::uint8_t>(PermissionNotice::pattern_denied),
                .a = subscription};
    }
};

/// A publisher's offer is void.
struct WithdrawnFrame {
    TopicId topic = 0;
    std::uint64_t epoch = 0;
    Denial denial = {};

    [[nodiscard]] static WithdrawnFrame decode(const Frame& frame) {
        return {.topic = frame.topic, .epoch = frame.a, .denial = denial_in(frame)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::permission,
                .flags = static_cast<std::uint8_t>(PermissionNotice::withdrawn),
                .topic = topic,
                .a = epoch,
                .b = static_cast<std::uint64_t>(denial)};
    }
};

/// A subscriber tells of a subscription.
struct PatternFrame {
    std::uint64_t subscription = 0;
    std::string_view pattern = {};  ///< empty: it has been cancelled

    [[nodiscard]] static PatternFrame decode(const Frame& frame) {
        return {.subscription = frame.a, .pattern = text_in(frame)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::permission,
                .flags = static_cast<std::uint8_t>(PermissionNotice::pattern),
                .a = subscription};
    }
    void write_body(BodyWriter& out) const { out.add_text(pattern); }
    [[nodiscard]] bool is_valid() const { return pattern.empty() || fault_of_pattern(pattern) == nullptr; }
};

/// A subscriber does not take an offer.
struct DeclinedFrame {
    TopicId topic = 0;
    bool is_replicated = false;  ///< the name is that of a replicated topic
    Denial denial = {};

    [[nodiscard]] static DeclinedFrame decode(const Frame& frame) {
        return {.topic = frame.topic, .is_replicated = frame.a == 1, .denial = denial_in(frame)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::permission,
                .flags = static_cast<std::uint8_t>(PermissionNotice::declined),
                .topic = topic,
                .a = is_replicated ? 1U : 0U,
                .b = static_cast<std::uint64_t>(denial)};
    }
};

}  // namespace bowline::protocol::topics
