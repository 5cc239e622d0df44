#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <memory_resource>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "topics/replicas/leader/commit.hpp"
#include "topics/replicas/services/taken_results.hpp"
#include "topics/replicas/submit/submitter.hpp"

namespace bowline::topics::replicas {

/// What a leader does for submitters: it tells each where to go on, appends its messages to the log, and tells it how
/// far they are committed (R38). Followers keep the submitters too, so that a new leader can resume them at once.
/// It serves only the *busy* ones, which are owed an answer or have messages that are not committed.
class Submissions {
public:
    /// The node's own submitter to this topic, or nullptr.
    using FindSubmitter = std::function<Submitter*()>;

    Submissions(LocalReplica& self, const ReplicaSet& set, Commit& commit, FindSubmitter own)
        : self_(self), set_(set), commit_(commit), own_submitter_(std::move(own)) {}

    [[nodiscard]] std::uint64_t submitters_up() const { return up_; }
    [[nodiscard]] bool has_submitters() const { return up_ != 0; }

    /// Whether one of them is neither a service nor on a replica. Those others would reach any leader that can commit.
    [[nodiscard]] bool has_gateways() const;
    [[nodiscard]] bool reads(PeerIndex peer, TopicId log) const {
        const auto found = clients_.find(peer);
        return found != clients_.end() && found->second.reads(log);
    }

    /// These return false for a frame that is malformed.
    bool on_frame(PeerIndex peer, const SubmitterJoinFrame& frame);
    bool on_frame(PeerIndex peer, const SubmitterLeaveFrame& frame);
    bool on_frame(PeerIndex peer, const SubmitterSkipFrame& frame);
    bool on_frame(PeerIndex peer, const SubmitterStartFrame& frame);
    bool on_frame(PeerIndex peer, const SubmitterStopFrame& frame);
    bool on_frame(PeerIndex peer, const RecalledFrame& frame);
    /// `records` and `part`. It drops those of a log that it no longer reads.
    bool on_records(PeerIndex peer, const Frame& frame);
    void on_new_stream(PeerIndex peer) { remove(peer); }
    void on_rules();
    /// One that is down keeps its state, since its stream may go on. No commit looks at it meanwhile.
    void on_liveness(PeerIndex peer);
    void on_heartbeat();
    /// Has the next serve() look at all submitters, since the replicas may have changed.
    void review() { must_review_ = true; }
    /// Needs LocalReplica::is_leading_log().
    void serve();
    /// Whether serve() has work although nothing more has been committed.
    [[nodiscard]] bool follows_each_message() const { return has_terms_; }
    void end_leading();

    void check_invariants() const;

private:
    enum class Step : std::uint8_t { take, pass_over, resume, refuse };

    /// What a submitter has been told is committed.
    struct Told {
        std::uint64_t number = 0;    ///< for a service, the number of its last result in the topic
        std::uint64_t at = 0;        ///< the summary's number when there was nothing more to tell
        std::uint64_t final_at = 0;  ///< no message of it lies further on in the log
        Time blocked_since = Time::never();
    };
    /// A submitter is told where to go on once this round is confirmed, and this number is committed.
    struct Wait {
        std::uint64_t round = 0;
        std::uint64_t mark = 0;
    };
    /// The Submission in each record since a submitter's last start, apart from its number.
    struct Origin {
        /// For the last message of a key (R48).
        [[nodiscard, gnu::cold, gnu::noinline]] Origin retiring() const;
        void store_input();

        std::array<std::byte, protocol::topics::Submission::kBytesMax> bytes{};
        std::uint32_t size = 0;
        std::uint32_t timed_size = 0;  ///< with room for the submitter's time; 0 for a service, which gives none
        std::uint64_t input = 0;
    };
    /// What a service's results are derived from.
    struct Causes {
        std::uint64_t input = 0;        ///< see input_id()
        std::string earlier_name = {};  ///< see Summary::earlier_name()
        std::uint64_t epoch = 0;        ///< since its last start
        std::uint64_t known_epoch = 0;  ///< the highest of which it knew at that start
    };
    /// A submitter that has joined.
    struct Client {
        enum class Phase : std::uint8_t { joined, waiting, resumed, reading, denied };

        Client(std::uint64_t its_run, Terms its_terms, std::pmr::memory_resource* memory)
            : run(its_run),
              terms(std::move(its_terms)),
              service(terms.is_service() ? std::string(kServicePrefix) + terms.service : ""),
              reader(memory),
              skipped(memory) {}

        [[nodiscard]] bool is_in(Phase expected, std::uint64_t resume_serial) const {
            return phase == expected && serial == resume_serial;
        }
        [[nodiscard]] bool reads(TopicId its_log) const { return phase == Phase::reading && log == its_log; }

        const std::uint64_t run;
        const Terms terms;
        const std::string service;  ///< the name under which it submits, unless that is its node's
        const bool is_plain = terms.is_plain();
        Phase phase = Phase::joined;
        std::optional<bool> is_permitted;  ///< nothing until the present rules have been asked
        bool is_busy = false;
        Wait wait;
        Origin origin;
        std::uint64_t serial = 0;
        Told told;
        protocol::topics::TopicId log = 0;
        RecordReader reader;
        std::uint64_t first = 0;   ///< as it has said in its last start
        std::uint64_t end = 0;     ///< likewise, or lowered since: not 0 if the leader is to stop there
        std::int64_t late_ns = 0;  ///< by how much the message `first` had expired
        /// The first and last numbers of the withdrawn ranges that it has named for that start, the lowest last.
        std::pmr::vector<std::pair<std::uint64_t, std::uint64_t>> skipped;

        // — for a service —
        std::shared_ptr<TakenResults> results;  ///< its instances share this from before their `mark` is taken
        Causes causes;
    };

    /// That of its entry in the summary.
    [[nodiscard]] std::string_view name_of(PeerIndex peer, const Client& client) const {
        if (client.service.empty()) {
            return node_.name_of(peer);
        }
        return log_.summary().is_latest(client.service, client.causes.input) ? client.service
                                                                             : client.causes.earlier_name;
    }
    using Entry = std::pair<const PeerIndex, Client>;
    void remove(PeerIndex peer);
    void count_up();
    void mark_busy(Entry& entry) {
        if (!std::exchange(entry.second.is_busy, true)) {
            busy_.push_back(&entry);
        }
    }
    void mark_all_busy();
    /// A service's instances are told of each other's results.
    void mark_instances_busy(const TakenResults& results);
    /// Returns whether it stays busy.
    bool serve(PeerIndex peer, Client& client);
    /// Makes this poll serve the peer's submitter, and returns it. nullptr if it has not joined.
    Client* wake(PeerIndex peer);
    [[nodiscard]] Origin origin_of(PeerIndex peer, const Client& client) const;
    /// Sends a `resume` or `committed` with a service's committed results.
    template <typename Typed>
    void send_with_results(PeerIndex peer, const Client& client, Typed frame) const;
    /// `old`: the replica that cannot keep the client's terms; nullptr if the rules forbid it.
    void deny(PeerIndex peer, Client& client, const Other* old);
    void serve_client(PeerIndex peer, Client& client);
    void begin_waiting(PeerIndex peer, Client& client);
    void resume(PeerIndex peer, Client& client);
    /// Returns false if a record is not what a submitter sends.
    bool append(PeerIndex peer, Client& client, RecordReader& reader, std::size_t bytes_max) {
        return !reader.has_next() || (client.is_plain && client.end == 0 && client.skipped.empty()
                                          ? append_run<false>(peer, client, reader, bytes_max)
                                          : append_run<true>(peer, client, reader, bytes_max));
    }
    template <bool kHasTerms>
    [[gnu::flatten, gnu::noinline]] bool append_run(PeerIndex peer, Client& client, RecordReader& reader,
                                                    std::size_t bytes_max);
    /// What a client's terms say about its next message at `now_ns` (R42, R43).
    [[nodiscard]] Step step_for(Client& client, const RecordReader& reader, std::int64_t now_ns);
    [[nodiscard]] Step step_for_result(Client& client, const std::byte* record);
    [[nodiscard]] bool holds_back(const Client& client) const;

    LocalReplica& self_;
    const ReplicaSet& set_;
    Commit& commit_;
    Context& node_ = self_.node();
    ReplicaLog& log_ = self_.log();
    const FindSubmitter own_submitter_;
    std::map<PeerIndex, Client> clients_;
    std::pmr::vector<Entry*> busy_{node_.memory};
    const std::size_t message_max_ =
        std::min(kMessageMax, self_.settings().history_bytes / dataplane::topics::kSegments - 128);
    std::uint64_t up_ = 0;
    bool must_review_ = false;
    bool has_terms_ = false;  ///< some client has, as of the last review
};

}  // namespace bowline::topics::replicas
