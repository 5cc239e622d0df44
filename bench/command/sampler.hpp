#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include <nlohmann/json.hpp>

#include "bench/command/contestant.hpp"
#include "bench/command/core_distance.hpp"
#include "bench/command/ends.hpp"
#include "bowline/result.hpp"

namespace bowline::tools {

/// What one contestant has measured in one round.
struct Sample {
    nlohmann::ordered_json figures;        ///< the client's results
    std::vector<double> core_distance_ns;  ///< right before and after; empty: the other end was on another host
    std::size_t discarded = 0;             ///< earlier runs during which the core distance changed

    [[nodiscard]] CoreClass cores() const { return core_class(core_distance_ns); }
    [[nodiscard]] bool is_valid() const { return cores() != CoreClass::unsteady; }
    /// Whether a user's program has said that it takes no part in the case.
    [[nodiscard]] bool is_skipped() const { return figures.contains("skip") && figures.at("skip") == true; }
};

/// Takes the samples of one contestant in one case. A round is begin(), and then alternate() for all contestants.
class Sampler {
public:
    /// `place` differs among the contestants of a case.
    Sampler(MakeCommands make, BenchSetup setup, std::size_t place);

    /// Starts the contestant, unless it is alive. One that takes no turns measures its whole sample now. That is tried
    /// a few times if the core distance changes meanwhile, and may still be invalid.
    void begin(bool offers_turns);
    /// These two do nothing unless it is alive. A failure ends it.
    void take(Turn turn);
    void end(const std::vector<double>& core_distance_ns);
    /// Of the latest round.
    [[nodiscard]] const Result<Sample>& sample() const { return sample_; }
    [[nodiscard]] bool is_alive() const { return ends_ != nullptr; }
    /// After the last round: see Ends::finish().
    Result<nlohmann::ordered_json> finish();

private:
    Result<nlohmann::ordered_json> start(bool offers_turns);
    void fail(const Error& error);

    MakeCommands make_;
    BenchSetup setup_;
    std::unique_ptr<Ends> ends_;
    Result<Sample> sample_ = Sample();
};

/// Lets those that are alive take turns until each has its sample, so that whatever drifts affects them alike.
void alternate(const std::vector<Sampler*>& samplers, const TurnPlan& plan, const BenchSetup& setup);

}  // namespace bowline::tools
