#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

/// Replicated topics (docs/PROTOCOL.md §15). Pure. Thread: the application's, unless noted.
namespace bowline::topics::replicas {

inline constexpr std::size_t kReplicasMin = 2;
inline constexpr std::size_t kReplicasMax = 5;
inline constexpr std::size_t kObserversMax = 16;
/// Of which one node can be a replica.
inline constexpr std::size_t kReplicatedTopicsMax = 256;
/// Of the node's topics: the stage and the shown topic.
inline constexpr std::size_t kLogsPerReplica = 2;

/// A replica together with the id of its copy of the log, which changes whenever it may have lost messages.
struct Member {
    std::string name;
    std::uint64_t copy = 0;
    bool operator==(const Member&) const = default;
};

/// Who leads a topic. It is changed only by compare-and-swap.
struct Record {
    std::uint64_t epoch = 0;
    std::uint64_t version = 0;  ///< grows with every swap
    std::string leader;
    std::uint64_t process = 0;  ///< the leader's, which has won this epoch
    std::vector<std::string> replicas;
    std::vector<Member> in_sync;

    [[nodiscard]] bool is_in_sync(const std::string& name, std::uint64_t copy) const {
        return std::ranges::any_of(in_sync, [&](const Member& it) { return it.copy == copy && it.name == name; });
    }
    [[nodiscard]] bool is_in_sync(const Member& member) const { return is_in_sync(member.name, member.copy); }
    [[nodiscard]] bool is_before(const Record& other) const {
        return std::tie(epoch, version) < std::tie(other.epoch, other.version);
    }
    bool operator==(const Record&) const = default;
};

/// For the record store. A replica has one at a time.
struct StoreRequest {
    std::string topic;
    std::optional<Record> wanted = {};  ///< nothing: only read
    std::uint64_t revision = 0;         ///< the swap succeeds only if that is still the stored one
};

/// What the store has after a request.
struct StoreAnswer {
    std::string topic;
    std::optional<Record> record = {};
    std::uint64_t revision = 0;  ///< 0 if there is no record
    std::string error = {};      ///< not empty: nothing is known, and a swap may still take effect
};

}  // namespace bowline::topics::replicas
