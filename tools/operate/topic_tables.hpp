#pragma once

#include <string>

#include <nlohmann/json.hpp>

// What `bowline ctl topics` and `bowline stat` make of a node's answer to `topics`. Pure; any thread.

namespace bowline::tools {

/// The answer as tables, or a line that says that there are no topics.
std::string topics_text(const nlohmann::ordered_json& answer);

/// The same for the answer to `replicas`.
std::string replicas_text(const nlohmann::ordered_json& answer);

/// The lists `published`, `feeds` and `journals` of `after`, each entry with its rates since `before`. A log that is
/// new, or has another epoch, has rates of 0. A list without entries is left out. Likewise `multicast`.
nlohmann::ordered_json topic_rates(const nlohmann::ordered_json& before, const nlohmann::ordered_json& after,
                                   double seconds);
/// The same of two NodeSample::answers, with the lists `replicas`, `submitting`, `ingests` and `bond` too.
nlohmann::ordered_json node_rates(const nlohmann::ordered_json& before, const nlohmann::ordered_json& after,
                                  double seconds);
/// Those as tables, each after an empty line; empty without topics.
std::string topic_rates_text(const nlohmann::ordered_json& rates);

}  // namespace bowline::tools
