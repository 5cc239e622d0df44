#pragma once

#include <deque>
#include <memory>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>

#include "tests/mixed/frame/payload.hpp"
#include "tests/mixed/frame/run.hpp"
#include "tests/mixed/frame/text.hpp"
#include "tests/mixed/oracle/flow.hpp"
#include "tests/mixed/oracle/times.hpp"

namespace bowline::mixed {

/// One use of the product, with what the oracle knows about it. Its constructor runs before any node has started, and
/// gives the nodes their roles and settings.
class Feature {
public:
    Feature(Run& its_run, std::string its_name)
        : run(its_run), name(std::move(its_name)), random(run.plan().seed, name) {}
    virtual ~Feature() = default;
    Feature(const Feature&) = delete;
    Feature& operator=(const Feature&) = delete;

    /// Whether nothing is owed any more, apart from what the flows wait for. Asked once the traffic has ended.
    [[nodiscard]] virtual bool is_done() const { return true; }
    /// Fails for whatever is still owed. Called once, outside the programs, while the nodes still run.
    virtual void check_end() {}

    Flow& add_flow(Path path) { return flows.emplace_back(*this, std::move(path)); }
    /// A count for the summary. Take it in the constructor: the test `mixed` then fails if no seed raises it.
    std::uint64_t& counter(const std::string& what) { return run.counter(name + ": " + what); }
    /// The call returns. The run ends soon afterwards.
    void fail(Rule rule, const std::string& cause, const std::string& details) {
        run.fail({rule, name, cause, details});
    }

    Run& run;
    const std::string name;
    Random random;
    std::deque<Flow> flows;
};

/// Returns the value of a call that must succeed. Otherwise it throws, which fails the run unless the calling process
/// has crashed inside this step.
template <typename T>
T must(Result<T> result) {
    if (!result) {
        throw std::runtime_error(result.error().message);
    }
    if constexpr (!std::is_void_v<T>) {
        return *std::move(result);
    }
}

}  // namespace bowline::mixed
