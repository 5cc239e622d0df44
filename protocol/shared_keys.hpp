#pragma once

#include <array>

#include "protocol/key_rule.hpp"

namespace bowline::protocol {

namespace key_units {
inline constexpr std::int64_t kUs = 1'000;
inline constexpr std::int64_t kMs = 1'000'000;
inline constexpr std::int64_t kSecond = 1'000'000'000;
inline constexpr std::int64_t kMinute = 60 * kSecond;
inline constexpr std::int64_t kMiB = std::int64_t{1} << 20;
}  // namespace key_units

/// The keys that both an engine's configuration and a scenario can set.
namespace keys {

using namespace key_units;

inline constexpr std::array<std::string_view, 2> kExclusionWords = {"retain", "discard"};
inline constexpr std::array<std::string_view, 2> kOnUncertainWords = {"report", "resend"};
inline constexpr std::array<std::string_view, 2> kOnUndeliveredWords = {"proceed", "hold"};
inline constexpr std::array<std::string_view, 3> kCongestionWords = {"fixed", "swift", "auto"};

inline constexpr KeyRule kWindow{
    .name = "window", .kind = ValueKind::number, .min = 2, .max = 16384, .power_of_two = true};
inline constexpr KeyRule kSendQueue{.name = "send_queue", .kind = ValueKind::number, .min = 2, .max = 65536};
inline constexpr KeyRule kActivePeers{.name = "active_peers", .kind = ValueKind::number, .min = 1, .max = 32767};
inline constexpr KeyRule kMessageMax{.name = "message_max", .kind = ValueKind::size, .min = 1, .max = 1024 * kMiB};
inline constexpr KeyRule kAckEvery{.name = "ack_every", .kind = ValueKind::number, .min = 1, .max = 8192};
inline constexpr KeyRule kAckDelay{.name = "ack_delay", .kind = ValueKind::duration, .min = 0, .max = kSecond};
inline constexpr KeyRule kRtoMin{.name = "rto_min", .kind = ValueKind::duration, .min = 10 * kUs, .max = 10 * kSecond};
inline constexpr KeyRule kRtoMax{.name = "rto_max", .kind = ValueKind::duration, .min = kMs, .max = 2 * kMinute};
inline constexpr KeyRule kGiveUp{
    .name = "give_up", .kind = ValueKind::duration, .min = 10 * kMs, .max = 1440 * kMinute};
inline constexpr KeyRule kExpireAfter{
    .name = "expire_after", .kind = ValueKind::duration, .min = 10 * kUs, .max = 1440 * kMinute, .zero_allowed = true};
inline constexpr KeyRule kHeartbeat{.name = "heartbeat", .kind = ValueKind::duration, .min = kMs, .max = kMinute};
inline constexpr KeyRule kSuspectAfter{
    .name = "suspect_after", .kind = ValueKind::duration, .min = 2 * kMs, .max = 10 * kMinute};
inline constexpr KeyRule kExclusion{.name = "exclusion", .kind = ValueKind::choice, .choices = kExclusionWords};
inline constexpr KeyRule kRetainTime{
    .name = "retain_time", .kind = ValueKind::duration, .min = 0, .max = 1440 * kMinute};
inline constexpr KeyRule kOnUncertain{.name = "on_uncertain", .kind = ValueKind::choice, .choices = kOnUncertainWords};
inline constexpr KeyRule kOnUndelivered{
    .name = "on_undelivered", .kind = ValueKind::choice, .choices = kOnUndeliveredWords};
inline constexpr KeyRule kConnExpiry{
    .name = "conn_expiry", .kind = ValueKind::duration, .min = 0, .max = 1440 * kMinute};
inline constexpr KeyRule kCongestion{.name = "congestion", .kind = ValueKind::choice, .choices = kCongestionWords};
inline constexpr KeyRule kSwiftBaseTarget{
    .name = "swift_base_target", .kind = ValueKind::duration, .min = kUs, .max = 10 * kSecond};
inline constexpr KeyRule kSwiftQueueDelay{
    .name = "swift_queue_delay", .kind = ValueKind::duration, .min = kUs, .max = kSecond};
inline constexpr KeyRule kSwiftFsRange{
    .name = "swift_fs_range", .kind = ValueKind::duration, .min = 0, .max = 10 * kSecond};
inline constexpr KeyRule kSwiftFsMinCwnd{
    .name = "swift_fs_min_cwnd", .kind = ValueKind::decimal, .min = 10, .max = 8'192'000};
inline constexpr KeyRule kSwiftFsMaxCwnd{
    .name = "swift_fs_max_cwnd", .kind = ValueKind::decimal, .min = 20, .max = 16'384'000};
inline constexpr KeyRule kSwiftAi{.name = "swift_ai", .kind = ValueKind::decimal, .min = 1, .max = 100'000};
inline constexpr KeyRule kSwiftBeta{.name = "swift_beta", .kind = ValueKind::decimal, .min = 1, .max = 1000};
inline constexpr KeyRule kSwiftMaxMdf{.name = "swift_max_mdf", .kind = ValueKind::decimal, .min = 1, .max = 999};
inline constexpr KeyRule kSwiftMinCwnd{.name = "swift_min_cwnd", .kind = ValueKind::decimal, .min = 1, .max = 1000};
inline constexpr KeyRule kRekeyAfter{
    .name = "rekey_after", .kind = ValueKind::duration, .min = 100 * kMs, .max = 1440 * kMinute};
inline constexpr KeyRule kPacketPool{
    .name = "packet_pool", .kind = ValueKind::number, .min = 512, .max = 16777216, .zero_allowed = true};
inline constexpr KeyRule kHeldMax{.name = "held_max", .kind = ValueKind::number, .min = 0, .max = 65536};
inline constexpr KeyRule kMtu{.name = "mtu", .kind = ValueKind::size, .min = 576, .max = 16000};

}  // namespace keys

}  // namespace bowline::protocol
