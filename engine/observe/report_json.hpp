#pragma once

#include <span>
#include <string>

#include <nlohmann/json.hpp>

#include "engine/observe/report.hpp"
#include "engine/observe/topics_report.hpp"

// Operator reports as JSON, for `bowline ctl` and DPDK telemetry; see docs/operate/OPERATING.md. Incarnations and
// epochs are strings because they do not fit the number type of most JSON parsers.

namespace bowline::engine {

nlohmann::ordered_json peers_answer(const Report& report);
nlohmann::ordered_json bond_answer(const Report& report);
nlohmann::ordered_json connections_answer(const Report& report);
nlohmann::ordered_json view_answer(const Report& report);
nlohmann::ordered_json members_answer(const Report& report);
nlohmann::ordered_json topics_answer(const TopicsReport& report);
nlohmann::ordered_json replicas_answer(const TopicsReport& report);
nlohmann::ordered_json ingests_answer(const TopicsReport& report);
nlohmann::ordered_json limits_answer(const TopicsReport& report);
nlohmann::ordered_json events_answer(const EventPage& page);
nlohmann::ordered_json timings_answer(std::span<const Timing> timings, std::uint64_t stalls);
nlohmann::ordered_json counters_answer(std::span<const Counter> counters);

/// `40ns`, `21.3us`, `1.5ms`, `2.0s`.
std::string duration_text(std::int64_t ns);

/// Formats one of a reply's `events` as a readable line: `12:50:55.890749 b lost packets=3 snd_una=400`.
std::string event_text(const nlohmann::ordered_json& event);

}  // namespace bowline::engine
