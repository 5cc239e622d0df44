#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory_resource>
#include <optional>
#include <utility>

#include "topics/replicas/leader/commit.hpp"
#include "topics/replicas/submit/submitter.hpp"

namespace bowline::topics::replicas {

/// What a leader does for submitters: it tells each where to go on, appends its messages to the log, and tells it how
/// far they are committed (R38). Followers keep the submitters too, so that a new leader can resume them at once.
class Submissions {
public:
    /// The node's own submitter to this topic, or nullptr.
    using FindSubmitter = std::function<Submitter*()>;

    Submissions(LocalReplica& self, Commit& commit, FindSubmitter own)
        : self_(self), commit_(commit), own_submitter_(std::move(own)) {}

    [[nodiscard]] std::uint64_t submitters_up() const;

    /// A submitter's `join`, `leave` or `start`. False if it is malformed.
    bool on_frame(PeerIndex peer, const Frame& frame);
    /// Nothing if they are not a submitter's, and otherwise whether they are well-formed.
    std::optional<bool> on_records(PeerIndex peer, const Frame& frame);
    void on_new_stream(PeerIndex peer) { clients_.erase(peer); }
    /// Needs LocalReplica::is_leading_log().
    void serve();
    void end_leading();

    void check_invariants() const;

private:
    /// A submitter that has joined.
    struct Client {
        enum class Phase : std::uint8_t { joined, waiting, resumed, reading, denied };

        Client(std::uint64_t its_run, std::pmr::memory_resource* memory) : run(its_run), reader(memory) {}

        const std::uint64_t run;
        Phase phase = Phase::joined;
        std::uint64_t round = 0;  ///< it is told where to go on once this round is confirmed,
        std::uint64_t mark = 0;   ///< and this number is committed
        std::uint64_t serial = 0;
        std::uint64_t told = 0;     ///< as committed
        std::uint64_t told_at = 0;  ///< the summary's number when there was nothing more to tell
        Time blocked_since = Time::never();
        protocol::topics::TopicId log = 0;
        RecordReader reader;
    };

    void serve_client(PeerIndex peer, Client& client);
    /// Returns false if a record is not what a submitter sends.
    bool append(PeerIndex peer, Client& client, RecordReader& reader, std::size_t bytes_max);

    LocalReplica& self_;
    Commit& commit_;
    Context& node_ = self_.node();
    ReplicaLog& log_ = self_.log();
    const FindSubmitter own_submitter_;
    std::map<PeerIndex, Client> clients_;
};

}  // namespace bowline::topics::replicas
