#include "bench/command/trial_trader.hpp"

#include <algorithm>
#include <string>

#include <fmt/format.h>

#include "bench/tick_to_trade/engine_port.hpp"
#include "bench/tick_to_trade/trader.hpp"
#include "bench/tick_to_trade/trader_config.hpp"
#include "tools/output/json_object.hpp"
#include "tools/session/session.hpp"

namespace bowline::tools {

namespace {

/// The wait is in vain on a network without multicast, such as a cloud's.
constexpr Duration kFirstOrderWaitMax = Duration::s(10);

struct TrialTraderOptions {
    CommonOptions common;
    std::string desk;
    Duration time;
    Duration wait;
};

Result<void> print_not_measured(std::string_view reason) {
    fmt::print("{}\n", JsonObject({{"not_measured", reason}}).as_summary());
    return {};
}

Result<void> print_trading(const bench::TraderReport& report, bench::TradingSetup setup) {
    using End = bench::ExchangeReport::End;
    const bench::ExchangeReport& exchange = report.exchange;
    if (exchange.end == End::no_raw_frames || exchange.end == End::no_first_order) {
        return print_not_measured(exchange.failure());
    }
    if (exchange.end != End::finished) {
        return system_error(exchange.failure());
    }
    if (exchange.orders != report.orders) {
        return system_error(fmt::format("{} orders were sent, but {} have arrived", report.orders, exchange.orders));
    }
    if (const std::string idle = report.idle_feature(setup); !idle.empty()) {
        return print_not_measured(idle);
    }
    fmt::print("{}\n", report.json(setup));
    return {};
}

Result<void> run_trial_trader(const TrialTraderOptions& options) {
    const Result<Config> config = options.common.config();
    if (!config) {
        return config.error();
    }
    if (!bench::can_carry_feeds(*config)) {
        return print_not_measured("it needs a DPDK device and an IPv4 address");
    }
    const bench::TradingPlan plan{
        .setup = options.desk.empty() ? bench::TradingSetup::plain : bench::TradingSetup::desk,
        .time_ns = options.time.ns(),
        .first_wait_ns = std::min(options.wait, kFirstOrderWaitMax).ns(),
        .wait_ns = options.wait.ns()};
    Result<Session> session = start_session(options.common, bench::trader_config(*config, plan.setup, options.desk),
                                            CtlSocket::only_if_named);
    if (!session) {  // the user's own settings have worked in the earlier steps
        return print_not_measured(session.error().message);
    }
    const Result<bench::TraderReport> report =
        bench::run_trader(session->engine, session->config, plan, stop_requested);
    return report ? print_trading(*report, plan.setup) : report.error();
}

void bind_trial_trader(Command& command, TrialTraderOptions& options) {
    command.add_option("--desk", options.desk, "run as a desk does, with the journal in this directory");
    add_duration(command, "--time", options.time, "how long to measure");
    add_duration(command, "--wait", options.wait, "how long to wait for the peer and for an answer");
    bind_common(command, options.common);
}

}  // namespace

void add_trial_trader(Command& root, Run& chosen) {
    add_command<TrialTraderOptions>(root, chosen, "trial-trader", "internal: tick to trade in `bowline bench --trial`",
                                    bind_trial_trader, run_trial_trader);
}

}  // namespace bowline::tools
