// Bowline's tick to trade as a peer program. `serve` is the exchange, and `ping` the node that is measured, which
// prints the result. --provider is the device.
#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>

#include "bench/peers/options.hpp"
#include "bench/peers/peer.hpp"
#include "bench/tick_to_trade/exchange_node.hpp"
#include "bench/tick_to_trade/trader.hpp"
#include "bench/tick_to_trade/trader_config.hpp"
#include "bowline/engine.hpp"
#include "tools/process/temporary_folder.hpp"
#include "tools/traffic/turns.hpp"

namespace bowline::bench {
namespace {

constexpr std::uint16_t kDeskVlan = 7;

bool is_stopped() { return peer_stopped != 0; }

std::int64_t to_ns(double seconds) { return static_cast<std::int64_t>(seconds * 1e9); }

Config config_of(const PeerOptions& options) {
    const bool is_server = options.role == PeerOptions::Role::serve;
    Config config;
    config.name = is_server ? "b" : "a";
    config.device = options.provider;
    config.address = is_server ? "10.77.0.2/16" : "10.77.0.1/16";
    config.peers = {{is_server ? "a" : "b", is_server ? "10.77.0.1" : "10.77.0.2"}};
    config.vlan = options.desk.empty() ? 0 : kDeskVlan;
    return config;
}

Result<Engine> start(const Config& config) {
    const AnyCpu for_background_threads;
    return Engine::start(config);
}

Result<void> be_exchange(const PeerOptions& options) {
    Result<Engine> engine = start(config_of(options));
    if (!engine) {
        return engine.error();
    }
    while (!is_stopped()) {
        std::optional<TradingPlan> plan;
        engine->poll([&](const Message& message) { plan = read_tagged<TradingPlan>(message.bytes()); });
        if (plan) {
            play_exchange(*engine, *plan, is_stopped, AfterPlan::take_turns);
        }
    }
    engine->stop([](const Message& /*message*/) {}, {});
    return {};
}

/// A failure shows in the trader's report.
void trade_in_turns(const TradeTurn& trade, const PeerOptions& options) {
    const auto run = [&](tools::Turn turn) {
        const Result<ExchangeReport> counts = trade(TradingTurn::of(turn.lead_seconds, turn.seconds));
        return counts && counts->failure_or_loss().empty();
    };
    const auto report = [&] {
        const Result<ExchangeReport> times = trade({.reports = 1});
        return times && std::printf("{%s,\"setting\":\"%s\"}\n", times->json_fields().c_str(),
                                    options.desk.empty() ? "plain" : "desk") > 0;
    };
    // A turn without ticks polls, and is not noticed otherwise.
    tools::take_turns({.seconds = options.seconds}, run, report, [&] { static_cast<void>(trade({})); });
}

Result<void> be_trader(const PeerOptions& options) {
    const TradingPlan plan{.setup = options.desk.empty() ? options.trading : TradingSetup::desk,
                           .time_ns = to_ns(options.seconds),
                           .first_wait_ns = to_ns(options.wait_seconds),
                           .wait_ns = to_ns(options.wait_seconds)};
    const tools::TemporaryFolder journal("bowline-bench", options.desk);
    if (plan.setup == TradingSetup::desk && journal.path().empty()) {
        return Error{Error::Kind::configuration, "--desk: must be a directory that this user may write to"};
    }
    const Config config = trader_config(config_of(options), plan.setup, journal.path());
    Result<Engine> engine = start(config);
    const auto more = [&](const TradeTurn& trade) {
        if (tools::is_asked_for_turns()) {
            trade_in_turns(trade, options);
        }
    };
    const Result<TraderReport> report = engine ? run_trader(*engine, config, plan, is_stopped, more) : engine.error();
    if (!report) {
        return report.error();
    }
    for (const std::string& failure : {report->exchange.failure_or_loss(), report->idle_feature(plan.setup)}) {
        if (!failure.empty()) {
            return Error{Error::Kind::system, failure};
        }
    }
    std::puts(report->json(plan.setup).c_str());
    return {};
}

}  // namespace
}  // namespace bowline::bench

int main(int argc, char** argv) {
    namespace bench = bowline::bench;
    const std::optional<bench::PeerOptions> options = bench::peer_options(argc, argv, "Bowline's tick to trade");
    if (!options) {
        return 2;
    }
    const bowline::Result<void> done =
        options->role == bench::PeerOptions::Role::serve ? bench::be_exchange(*options) : bench::be_trader(*options);
    if (!done) {
        std::fprintf(stderr, "%s\n", done.error().message.c_str());
    }
    return done ? 0 : 1;
}
