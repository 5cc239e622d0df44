#pragma once

#include <string>

#include "bench/command/contestant.hpp"
#include "bowline/config.hpp"
#include "bowline/result.hpp"
#include "protocol/time.hpp"

namespace bowline::tools {

// `bowline bench --trial` (docs/operate/NIC_TRIAL.md). Every engine runs in a child process, so that a driver that
// crashes or hangs still leaves a report:
//
//   measuring machine    trial-node check    bowline ping ...    bowline flood ...    trial-node finish
//   responder            trial-node respond -----------------------------------------------------------
//
// Unlike the benchmark of two_hosts.hpp, the trial sends only the engine's own packets. It therefore also works through
// routers, on a VLAN and in clouds. The exception is the feed for tick to trade (trial_trader.hpp), which need not
// arrive.

/// One machine's part in a trial.
struct TrialSetup {
    BenchDevice device;
    Config config;
    bool is_responder = false;
    std::string bowline;      ///< the path of the command
    std::string scratch;      ///< an existing directory for the children's output
    std::string output;       ///< the directory for the report
    protocol::Duration time;  ///< of each step
};

/// Runs this machine's part and writes the report. Returns an error if the trial has failed or was interrupted.
Result<void> run_trial(const TrialSetup& setup);

}  // namespace bowline::tools
