#pragma once

#include <string>
#include <vector>

#include "tests/mixed/oracle/replica_set.hpp"

namespace bowline::mixed {

/// The way from a submitter through replicated topics to a reader, or back to the submitter. It says what rule 2
/// demands there, by "Failovers" in docs/reference/details/REPLICAS.md.
struct ReplicatedRoute {
    const ReplicaSet* set = nullptr;
    std::vector<std::string> topics = {};  ///< the submitter's, and perhaps that of a service's results
    std::string submitter = {};
    std::string reader = {};  ///< empty if the submitter waits for its own commits
    bool is_only_gateway = false;
    std::vector<std::string> instances = {};  ///< of the service between the two topics

    [[nodiscard]] const std::string& end() const { return reader.empty() ? submitter : reader; }
    /// `is_told` says whether the receiving end has had `leader_down`, and no `leader_up` since.
    [[nodiscard]] Path path(std::function<bool()> is_told) const;
    /// Whether the manual lets messages wait while this fault lasts, although both ends are healthy.
    [[nodiscard]] bool is_excused_by(const Fault& fault) const;
    /// Whether the fault has hit a follower without which enough copies are left.
    [[nodiscard]] bool can_do_without(const Fault& fault) const;
};

}  // namespace bowline::mixed
