#include "bench/command/runner.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "bench/command/sampler.hpp"
#include "tools/cli/errors.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/process/stop_flag.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;

// Keeps a failing case from using up the other cases' time.
constexpr std::size_t kFailuresMax = 3;

/// A user's program may print anything.
Result<void> check_figures(const Json& figures, const BenchCase& bench_case) {
    const auto missing = [](const char* what) {
        return Error{Error::Kind::system, fmt::format("its output has no valid '{}'", what)};
    };
    const bool one_way = bench_case.kind == BenchCase::Kind::one_way;
    std::vector<const char*> numbers = {"/rtt_ns/p50", "/rtt_ns/p90", "/rtt_ns/p99", "/rtt_ns/p99.9", "/rtt_ns/max"};
    if (one_way) {
        numbers = {"/msgs_per_s", "/payload_bits_per_s"};
    }
    numbers.push_back("/lost");
    for (const char* path : numbers) {
        if (const Json::json_pointer pointer(path); !figures.contains(pointer) || !figures.at(pointer).is_number()) {
            return missing(path + 1);
        }
    }
    if (!figures.value("setting", Json()).is_string()) {
        return missing("setting");
    }
    if (const Json most = figures.value("samples_max", Json(1U)); !most.is_number_unsigned() || most == 0) {
        return missing("samples_max");
    }
    const auto is_bucket = [](const Json& one) {
        return one.is_array() && one.size() == 2 && one.at(0).is_number_unsigned() && one.at(1).is_number_unsigned() &&
               one.at(1).get<std::uint64_t>() <= UINT32_MAX;
    };
    const Json histogram = figures.value("histogram_ns", Json());
    const bool has_histogram = histogram.is_array() && std::all_of(histogram.begin(), histogram.end(), is_bucket);
    return has_histogram || bench_case.suite != BenchCase::Suite::cold_start ? Result<void>() : missing("histogram_ns");
}

/// Adds what a client has printed at its exit to one of its samples, without replacing anything.
void complete(Sample& sample, const Json& last_words) {
    for (const auto& [key, value] : last_words.items()) {
        if (!sample.figures.contains(key)) {
            sample.figures[key] = value;
        }
    }
}

/// The contestants of one case, from its first round to its last.
class Contest {
public:
    Contest(BenchSeries& series, const BenchSetup& setup, const std::function<void(const std::string&)>& note)
        : series_(series), case_(series.bench_case), setup_(setup), note_(note) {
        std::size_t place = 0;
        for (const auto commands : {raw_commands, engine_commands, topic_commands}) {
            if (commands != topic_commands || (case_.has_topic() && !setup.topics.empty())) {
                own_.emplace_back([this, commands](const BenchSetup& own) { return commands(case_, own); }, setup,
                                  place++);
            }
        }
        for (const PeerSeries& one : series.peers) {
            peers_.emplace_back([this, &one](const BenchSetup& own) { return peer_commands(one.peer, case_, own); },
                                setup, place++);
        }
    }

    Result<BenchPair> run_round(const std::string& round, bool with_peers) {
        std::vector<Sampler*> playing;
        const auto begin = [&](Sampler& sampler, const std::string& name) {
            note_(sampler.is_alive() ? round : fmt::format("{}: starting {}", round, name));
            sampler.begin(case_.takes_turns());
            playing.push_back(&sampler);
        };
        for (std::size_t i = 0; i < own_.size(); ++i) {
            begin(own_[i], kOwnNames.at(i));
            if (!own_[i].sample()) {
                return because(i, own_[i].sample().error());
            }
        }
        std::vector<std::size_t> due;
        for (std::size_t i = 0; with_peers && i < peers_.size(); ++i) {
            if (const PeerSeries& one = series_.peers[i];
                !one.is_given_up && !series_.has_enough_of(one, series_.main_class())) {
                begin(peers_[i], one.peer.name);
                due.push_back(i);
            }
        }
        alternate(playing, turn_plan(case_, setup_), setup_);
        return stop_requested() ? Result<BenchPair>(system_error("interrupted")) : collect(due);
    }

    /// Some faults show only when a contestant exits. None of its samples counts then.
    void finish() {
        for (std::size_t i = 0; i < own_.size() && !stop_requested(); ++i) {
            const Result<Json> last_words = own_[i].finish();
            if (!last_words && !stop_requested()) {
                series_.failure = because(i, last_words.error()).message;
                series_.pairs.clear();
            }
            for (BenchPair& pair : series_.pairs) {
                if (last_words && i == kEngine) {
                    complete(pair.engine, *last_words);
                }
            }
        }
        for (std::size_t i = 0; i < peers_.size() && !stop_requested(); ++i) {
            const Result<Json> last_words = peers_[i].finish();
            if (!stop_requested()) {
                finish_peer(i, last_words);
            }
        }
    }

private:
    static constexpr std::array kOwnNames = {"raw device", "engine", "topic"};
    static constexpr std::size_t kRaw = 0;
    static constexpr std::size_t kEngine = 1;
    static constexpr std::size_t kTopic = 2;

    static Error because(std::size_t own, const Error& error) {
        return {error.kind, fmt::format("{}: {}", kOwnNames.at(own), error.message)};
    }

    Result<BenchPair> collect(const std::vector<std::size_t>& due) {
        BenchPair pair;
        pair.peers.resize(peers_.size());
        for (const std::size_t i : due) {
            pair.peers[i] = accept(series_.peers[i], peers_[i].sample());
        }
        for (std::size_t i = 0; i < own_.size(); ++i) {
            if (!own_[i].sample()) {
                return because(i, own_[i].sample().error());
            }
        }
        pair.raw = *own_[kRaw].sample();
        if (pair.raw.figures.contains("msgs_per_s")) {  // the bare log and socket report as other transports do
            pair.raw.figures["packets_per_s"] = pair.raw.figures.value("msgs_per_s", 0.0);
            pair.raw.figures["bits_per_s"] = pair.raw.figures.value("payload_bits_per_s", 0.0);
        }
        pair.engine = *own_[kEngine].sample();
        if (own_.size() > kTopic) {
            pair.topic = *own_[kTopic].sample();
        }
        return pair;
    }

    std::optional<Sample> accept(PeerSeries& peer, const Result<Sample>& sample) const {
        if (sample && sample->is_skipped()) {
            peer.skips = peer.is_given_up = true;
            return std::nullopt;
        }
        if (const Result<void> usable = sample ? check_figures(sample->figures, case_) : sample.error(); !usable) {
            peer.failure = usable.error().message;
            peer.is_given_up = !case_.is_side_by_side() || ++peer.failures >= kFailuresMax;
            return std::nullopt;
        }
        peer.samples_max = sample->figures.value("samples_max", peer.samples_max);
        return *sample;
    }

    void finish_peer(std::size_t index, const Result<Json>& last_words) {
        if (!last_words) {
            series_.peers[index].failure = last_words.error().message;
            series_.peers[index].is_given_up = true;
        }
        for (BenchPair& pair : series_.pairs) {
            if (std::optional<Sample>& sample = pair.peers[index]; sample && last_words) {
                complete(*sample, *last_words);
            } else {
                sample.reset();
            }
        }
    }

    BenchSeries& series_;
    const BenchCase& case_;
    const BenchSetup& setup_;
    const std::function<void(const std::string&)>& note_;
    std::vector<Sampler> own_;    ///< in the order of kOwnNames
    std::vector<Sampler> peers_;  ///< parallel to BenchSeries::peers
};

}  // namespace

Result<void> run_case(BenchSeries& series, const BenchSetup& setup, const BenchBudget& budget,
                      const std::function<void(const std::string&)>& note) {
    const BenchCase& bench_case = series.bench_case;
    // For when the cores move. A round that starts new processes takes much longer, and repeats samples by itself.
    const std::size_t spare_rounds = bench_case.takes_turns() ? budget.pairs + 1 : budget.pairs / 4;
    Contest contest(series, setup, note);
    for (std::size_t round = 0; series.pairs.size() < budget.pairs + spare_rounds &&
                                series.comparable() < budget.pairs && series.failures < kFailuresMax;
         ++round) {
        Result<BenchPair> pair = contest.run_round(fmt::format("round {}", round + 1),
                                                   bench_case.is_side_by_side() || round < budget.peer_rounds);
        if (pair) {
            pair->round = round;
            series.pairs.push_back(std::move(*pair));
            continue;
        }
        if (stop_requested()) {
            break;
        }
        ++series.failures;
        series.failure = pair.error().message;
        say("bowline bench: {}: {}\n", bench_case.name(), series.failure);
        if (bench_case.medium == BenchCase::Medium::device) {
            return system_error(
                "the other host is lost: does `bowline bench --responder` run there, with this one as its peer?");
        }
    }
    contest.finish();
    return stop_requested() ? system_error("interrupted before the end of the measurement") : Result<void>();
}

}  // namespace bowline::tools
