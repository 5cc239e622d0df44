#pragma once

#include <cstdint>
#include <string>

#include "engine/replicas/record_origin.hpp"

namespace bowline::engine::test {

/// An etcd cluster with one record.
struct EtcdWithRecord {
    etcd::ClusterId id;
    etcd::ClusterId named;
    std::uint64_t revision = 7;

    bool read(RecordOrigin& replica) const { return replica.on_answer(id, named, revision); }
    /// Whether a replica that knows that revision wins the next epoch.
    bool claim(RecordOrigin& replica, std::uint64_t known) {
        if (replica.revision_to_swap(id, known) != revision) {
            return false;
        }
        named = id;
        ++revision;
        return read(replica);
    }
};

/// One replica takes over in the home, and two others try to at a stray member that has a backup. Returns the failure,
/// or an empty string, so that the tests of mutants can run it too.
inline std::string drill_stray_member() {
    // The first was restored alone, and the second was forced to be a new cluster.
    for (const std::string id : {"b/4", "a/1"}) {
        EtcdWithRecord home{.id = {"a/1,2,3"}, .named = {"a/1,2,3"}};
        EtcdWithRecord stray{.id = {id}, .named = home.named};
        const std::uint64_t known = home.revision;
        RecordOrigin winner;
        RecordOrigin diverted;
        RecordOrigin restarted;
        if (!home.read(winner) || !home.read(diverted) || !home.claim(winner, known)) {
            return "nobody takes over in the home";
        }
        if (stray.claim(diverted, known)) {
            return "a replica that has read in the home becomes a second leader in " + id;
        }
        if (stray.read(restarted) && stray.claim(restarted, known)) {
            return "a restarted replica becomes a second leader in " + id;
        }
    }
    return {};
}

}  // namespace bowline::engine::test
