#pragma once

#include <cstddef>

/// The limits that the documentation of Engine::publish() and PublishOptions states.
namespace bowline::tools {

inline constexpr std::size_t kTopicsPerNode = 1024;
inline constexpr std::size_t kTopicHistoryMin = std::size_t{64} << 10U;
inline constexpr std::size_t kTopicHistoryMax = std::size_t{1} << 30U;
inline constexpr std::size_t kTopicKeysMax = 2'097'152;  ///< of a topic, and of a subscription
inline constexpr std::size_t kTopicKeyedMessageMax = 65'536;
inline constexpr std::size_t kTopicTimestampBytes = 8;
inline constexpr std::size_t kIngestEventsBytes = 96;
inline constexpr std::size_t kRetirementBytes = 112;
inline constexpr std::size_t kSubmissionMax = 262'016;
inline constexpr std::size_t kKeyedSubmissionMax = 61'440;

constexpr std::size_t topic_message_max(std::size_t history_bytes) { return history_bytes / 64 - 16; }

}  // namespace bowline::tools
