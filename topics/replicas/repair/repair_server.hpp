#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "journal/patch.hpp"
#include "topics/replicas/log/file_job.hpp"
#include "topics/replicas/repair/repair_frames.hpp"

namespace bowline::topics::replicas {

/// What a replica says about the first messages of a hole.
struct RepairAnswer {
    enum class Kind : std::uint8_t { messages, lacks, retired, damaged };

    [[nodiscard]] std::vector<std::byte> encode() const;
    /// Nothing if it is malformed. `epoch` and `first` are those of the request.
    [[nodiscard]] static std::optional<RepairAnswer> decode(std::span<const std::byte> bytes, std::uint64_t epoch,
                                                            std::uint64_t first);

    Kind kind = Kind::lacks;
    journal::Patch patch;  ///< has records only with Kind::messages
};

/// Answers other replicas that ask for messages of this one's files. An epoch and a number name one message, so that
/// needs no leader.
class RepairServer {
public:
    /// `key`: of the topic. An answer is about `bytes_wanted` long. `files` outlives this.
    RepairServer(const ReplicaFiles& files, std::uint64_t key, std::size_t bytes_wanted)
        : files_(files), key_(key), bytes_wanted_(bytes_wanted) {}

    /// It replaces the peer's earlier one. False if it is malformed.
    bool on_request(PeerIndex peer, const RepairRequestFrame& frame);
    void forget(PeerIndex peer) { requests_.erase(peer); }
    void serve() {
        if (!requests_.empty()) [[unlikely]] {
            answer();
        }
    }
    [[nodiscard]] bool is_idle() const { return requests_.empty(); }

private:
    struct Request {
        std::uint64_t serial = 0;
        FileJob<RepairAnswer> job;
    };

    void answer();

    const ReplicaFiles& files_;
    const std::uint64_t key_;
    const std::size_t bytes_wanted_;
    std::map<PeerIndex, Request> requests_;
};

}  // namespace bowline::topics::replicas
