#include "bench/command/sampler.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include <sched.h>

#include "bench/command/wires.hpp"
#include "tools/cli/errors.hpp"
#include "tools/process/cpu.hpp"
#include "tools/process/stop_flag.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;

constexpr std::size_t kRuns = 3;
constexpr std::uint16_t kFirstPort = 7900;

/// Pins the calling thread while it exists.
class Pinned {
public:
    explicit Pinned(int cpu) {
        sched_getaffinity(0, sizeof(before_), &before_);
        static_cast<void>(pin_this_thread(cpu));
    }
    Pinned(const Pinned&) = delete;
    Pinned& operator=(const Pinned&) = delete;
    ~Pinned() { sched_setaffinity(0, sizeof(before_), &before_); }

private:
    cpu_set_t before_{};
};

}  // namespace

Sampler::Sampler(MakeCommands make, BenchSetup setup, std::size_t place)
    : make_(std::move(make)), setup_(std::move(setup)) {
    setup_.udp_port = static_cast<std::uint16_t>(kFirstPort + place);
}

void Sampler::begin(bool offers_turns) {
    if (ends_) {
        return;
    }
    const std::pair cpus(setup_.cpus[0], setup_.cpus[1]);
    const bool both_here = !make_(setup_).server.empty();
    for (std::size_t run = 0; run < kRuns; ++run) {
        Sample sample{.figures = {}, .core_distance_ns = {}, .discarded = run};
        if (both_here) {
            sample.core_distance_ns.push_back(core_distance_ns(cpus));
        }
        Result<Json> figures = start(offers_turns);
        if (!figures) {
            return fail(figures.error());
        }
        if (figures->is_null()) {
            sample_ = Sample();
            return;
        }
        ends_.reset();
        sample.figures = std::move(*figures);
        if (both_here) {
            sample.core_distance_ns.push_back(core_distance_ns(cpus));
        }
        sample_ = std::move(sample);
        if (sample_->is_valid() || sample_->is_skipped()) {
            return;
        }
    }
}

void Sampler::take(Turn turn) {
    if (const Result<void> taken = ends_ ? ends_->take(turn) : Result<void>(); !taken) {
        fail(taken.error());
    }
}

void Sampler::end(const std::vector<double>& core_distance_ns) {
    if (!ends_) {
        return;
    }
    if (Result<Json> figures = ends_->figures()) {
        sample_ = Sample{std::move(*figures), core_distance_ns};
    } else {
        fail(figures.error());
    }
}

Result<Json> Sampler::finish() {
    const std::unique_ptr<Ends> ends = std::move(ends_);
    return ends ? ends->finish() : Json();
}

Result<Json> Sampler::start(bool offers_turns) {
    if (stop_requested()) {
        return system_error("interrupted");
    }
    if (setup_.namespaces.empty()) {
        const Result<std::uint16_t> port = free_udp_port();
        if (!port) {
            return port.error();
        }
        setup_.udp_port = *port;
    }
    ends_ = std::make_unique<Ends>(setup_);
    return ends_->start(make_, offers_turns);
}

void Sampler::fail(const Error& error) {
    sample_ = error;
    ends_.reset();
}

void alternate(const std::vector<Sampler*>& samplers, const TurnPlan& plan, const BenchSetup& setup) {
    if (std::ranges::none_of(samplers, &Sampler::is_alive)) {
        return;
    }
    const std::pair cpus(setup.cpus[0], setup.cpus[1]);
    std::vector<double> distances = {core_distance_ns(cpus)};
    {
        // A client's CPU is free whenever this process has work. On the other one, a server would keep it waiting.
        const Pinned beside_the_clients(cpus.first);
        for (std::int64_t turn = 0; turn < plan.count && !stop_requested(); ++turn) {
            for (Sampler* const sampler : samplers) {
                sampler->take(plan.turn);
            }
        }
    }
    distances.push_back(core_distance_ns(cpus));
    for (Sampler* const sampler : samplers) {
        sampler->end(distances);
    }
}

}  // namespace bowline::tools
