#include "tools/bench/runner.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "tools/bench/sampler.hpp"
#include "tools/standard_error.hpp"
#include "tools/stop_flag.hpp"

namespace bowline::tools {

namespace {

using Clock = std::chrono::steady_clock;

// Keeps a failing case from using up the other cases' time.
constexpr std::size_t kFailuresMax = 3;

Error because(const char* whose, const Error& error) {
    return {error.kind, fmt::format("{}: {}", whose, error.message)};
}

Result<BenchPair> run_pair(const BenchSeries& series, const BenchSetup& setup) {
    const BenchCase& bench_case = series.bench_case;
    Result<Sample> raw = take_sample(raw_commands(bench_case, setup), setup);
    if (!raw) {
        return because("raw device", raw.error());
    }
    Result<Sample> engine = take_sample(engine_commands(bench_case, setup), setup);
    if (!engine) {
        return because("engine", engine.error());
    }
    BenchPair pair;
    pair.raw = std::move(*raw);
    if (pair.raw.figures.contains("msgs_per_s")) {  // the bare log and socket report as other transports do
        pair.raw.figures["packets_per_s"] = pair.raw.figures.value("msgs_per_s", 0.0);
        pair.raw.figures["bits_per_s"] = pair.raw.figures.value("payload_bits_per_s", 0.0);
    }
    pair.engine = std::move(*engine);
    if (bench_case.has_topic() && !setup.topics.empty()) {
        Result<Sample> topic = take_sample(topic_commands(bench_case, setup), setup);
        if (!topic) {
            return because("topic", topic.error());
        }
        pair.topic = std::move(*topic);
    }
    return pair;
}

void run_peers(BenchSeries& series, const BenchSetup& setup, BenchPair& pair, Clock::time_point end) {
    pair.peers.resize(series.peers.size());
    for (std::size_t i = 0; i < series.peers.size() && !stop_requested() && Clock::now() < end; ++i) {
        PeerSeries& peer = series.peers[i];
        if (!peer.failure.empty()) {
            continue;
        }
        Result<Sample> sample = take_sample(peer_commands(peer.peer, series.bench_case, setup), setup);
        if (sample) {
            pair.peers[i] = std::move(*sample);
        } else {
            peer.failure = sample.error().message;
        }
    }
}

}  // namespace

Result<void> run_bench(std::vector<BenchSeries>& series, const BenchSetup& setup, const BenchBudget& budget,
                       const Prepare& prepare) {
    const auto begin = Clock::now();
    const auto end = begin + budget.time;
    const auto peers_end = begin + budget.time * 3 / 4;
    const auto is_done = [&](const BenchSeries& one) {
        return one.comparable() >= budget.pairs || one.failures >= kFailuresMax;
    };
    for (std::size_t round = 0; !std::all_of(series.begin(), series.end(), is_done); ++round) {
        for (BenchSeries& one : series) {
            if (is_done(one)) {
                continue;
            }
            if (round > 0 && Clock::now() >= end) {  // however slow the machine, each case is tried
                return {};
            }
            const Result<void> ready = prepare(one.bench_case);
            Result<BenchPair> pair = ready ? run_pair(one, setup) : Result<BenchPair>(ready.error());
            if (pair && round < budget.peer_rounds) {
                run_peers(one, setup, *pair, peers_end);
            }
            if (stop_requested()) {
                return Error{Error::Kind::system, "interrupted before the end of the measurement"};
            }
            if (pair) {
                pair->round = round;
                one.pairs.push_back(std::move(*pair));
                continue;
            }
            ++one.failures;
            one.failure = pair.error().message;
            say("bowline bench: {}: {}\n", one.bench_case.name(), one.failure);
            if (one.bench_case.medium == BenchCase::Medium::device) {
                return Error{Error::Kind::system,
                             "the other host is lost: does `bowline bench --responder` run there, with this one as its "
                             "peer?"};
            }
        }
    }
    return {};
}

}  // namespace bowline::tools
