#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "bowline/testing.hpp"
#include "tests/mixed/frame/fault.hpp"

namespace bowline::mixed {

class Run;
struct Node;

/// Causes faults in the world, and starts each node that no fault keeps down.
class Injector {
public:
    explicit Injector(Run& run) : run_(run) {}

    Fault& begin(Fault planned);
    /// Does nothing if the fault has ended.
    void end(Fault& fault);
    void end_all(Fault::Kind kind, const std::string& node);
    void start_due_nodes();

    [[nodiscard]] const FaultHistory& history() const { return history_; }

private:
    void cause(Fault& fault);
    void kill(const Fault& fault, Random random);
    void pause_again(const Fault& fault, Random random);
    void open(const Fault& fault, const testing::FaultSpec& in_world);
    void close(const Fault& fault);
    void start(Node& node);

    Run& run_;
    FaultHistory history_;
    std::multimap<const Fault*, std::uint64_t> open_;  ///< the ids of the world's faults
};

}  // namespace bowline::mixed
