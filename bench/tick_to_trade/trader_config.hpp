#pragma once

#include <string>

#include "bench/tick_to_trade/plan.hpp"
#include "bowline/config.hpp"

namespace bowline::bench {

inline constexpr const char* kFeedTopics = "feed.*";
/// A topic that a desk's permissions forbid.
inline constexpr const char* kForbiddenTopic = "venue1.orders";

/// `config` with the ingests, permissions and journal of `setup` in place of its own. A desk stores the traded feed in
/// the empty directory `journal`. The VLAN is left to the caller, because the other end must have it too.
[[nodiscard]] Config trader_config(Config config, TradingSetup setup, const std::string& journal);

}  // namespace bowline::bench
