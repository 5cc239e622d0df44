#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <string>

/// The samples of `bowline bench --only durable`. Each prints JSON, and throws on errors. Messages are sent when they
/// are due, whether or not the earlier ones are back, and are timed from then.
namespace bowline::bench {

struct DurableTask {
    std::string folder;
    std::array<int, 2> cpus{};
    std::size_t size = 64;  ///< of a message
    std::chrono::milliseconds time{0};
    std::string etcd = {};  ///< for commits: a client URL, with which the nodes use `udp`; empty: they use `host`
};

/// Round trips between two nodes on `host`, with a journal at both ends and then without. Each node polls on one of the
/// CPUs, and the background threads may run on any.
void measure_journaled_trip(const DurableTask& task);

/// Commits of a replicated topic, and then the same four hops as unicast. A submitter and three replicas run on `host`,
/// or on `udp` over loopback. One thread polls the four in turn on the first CPU, so that the figures show the
/// software's cost and not the scheduler's. The background threads have the second.
void measure_commit(const DurableTask& task, bool is_synced);

}  // namespace bowline::bench
