#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory_resource>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/topics/frames.hpp"
#include "protocol/topics/names.hpp"

/// The frames in which a node lists its topics (PROTOCOL.md §12.8). In each of them, `a` is the serial of the request.
/// Pure; any thread. Decoders are safe on any input, and return nothing for a malformed frame.
namespace bowline::protocol::wire {

enum class JournalState : std::uint8_t { none, writing, full, failed };

/// The content of `list_figures`.
struct TopicFigures {
    std::uint64_t sent = 0;
    std::uint64_t age_ns = 0;  ///< by the publisher's clock, when it read `sent`
    std::uint64_t oldest = 1;
    std::uint64_t synced = 0;
    std::uint64_t journal_bytes = 0;
    JournalState journal = JournalState::none;
    bool is_replicated = false;
    bool leads = false;
    bool operator==(const TopicFigures&) const = default;
};
inline constexpr std::size_t kTopicFiguresBytes = 33;

/// The content of `list_subscriber`.
struct SubscriberFigures {
    std::pmr::string name = {};
    std::uint64_t handled = 0;
    std::uint64_t lag = 0;
    bool is_up = false;
    bool holds = false;
    bool blocks = false;
    bool replays = false;
    bool operator==(const SubscriberFigures&) const = default;
};

/// A frame that owns its bytes.
struct ListFrame {
    [[nodiscard]] std::string_view bytes() const { return {storage.data(), length}; }

    topics::Frame header;  ///< without bytes
    std::array<char, topics::kNameBytesMax> storage = {};
    std::size_t length = 0;
};

/// The pattern of `list`, and the name of `list_topic`. They point into the frame.
[[nodiscard]] std::optional<std::string_view> decode_list_pattern(const topics::Frame& frame);
[[nodiscard]] std::optional<std::string_view> decode_listed_name(const topics::Frame& frame);

[[nodiscard]] ListFrame encode_topic_figures(std::uint64_t serial, topics::TopicId topic, const TopicFigures& figures);
[[nodiscard]] std::optional<TopicFigures> decode_topic_figures(const topics::Frame& frame);

/// The subscriber's name must be a node's name.
[[nodiscard]] ListFrame encode_subscriber_figures(std::uint64_t serial, topics::TopicId topic,
                                                  const SubscriberFigures& figures);
[[nodiscard]] std::optional<SubscriberFigures> decode_subscriber_figures(const topics::Frame& frame);

}  // namespace bowline::protocol::wire
