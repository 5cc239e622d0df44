#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/mixed/frame/fault.hpp"

namespace bowline::mixed {

/// All that a seed has drawn before its run. Each feature draws its own details from a stream with its name.
struct Plan {
    std::uint64_t seed = 1;
    std::map<std::string, std::string> settings = {};  ///< of every node, as for Config::set()
    Duration link_delay = {};                          ///< in one direction, between any two nodes
    /// `r1` and so on: two, three or five if the seed has drawn the feature `replicas`, and otherwise none.
    std::vector<std::string> replicas = {};
    /// `a`, `b`, `c` and the replicas. Features share these nodes, and faults hit them. Only those that are used run.
    std::vector<std::string> nodes = {};
    std::vector<std::string> features = {};
    std::map<std::string, Fault> faults = {};  ///< by their names, `fault1` and so on
    /// When programs send additional bursts, so that the faults meet messages on their way.
    std::set<Time> busy_moments = {};

    static Plan draw(std::uint64_t seed);

    [[nodiscard]] bool has(std::string_view feature) const;
    [[nodiscard]] bool has_etcd() const { return settings.at("views") == "etcd"; }
    /// The names of the features and faults.
    [[nodiscard]] std::vector<std::string> parts() const;
    /// Removes a fault, or a feature with those that need it. Everything else stays as it is.
    [[nodiscard]] Plan without(const std::string& part) const;
    [[nodiscard]] std::string describe() const;
};

}  // namespace bowline::mixed
