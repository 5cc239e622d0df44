#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/check.hpp"
#include "topics/replicas/context.hpp"
#include "topics/replicas/figures.hpp"
#include "topics/replicas/log/record_reader.hpp"
#include "topics/replicas/services/service.hpp"
#include "topics/replicas/submit/access.hpp"
#include "topics/replicas/submit/backlog.hpp"
#include "topics/replicas/submit/reports.hpp"
#include "topics/replicas/submit/submit_timer.hpp"
#include "topics/replicas/submit/submitter_frames.hpp"
#include "topics/replicas/submit/terms.hpp"
#include "topics/subscribe/leader_watch.hpp"

namespace bowline::topics::replicas {

/// This node's end of submitting to one topic (R38). Its messages wait in a private topic until they are committed, and
/// each leader reads that from where its own log ends.
class Submitter {
public:
    /// `log` has timestamps unless the terms are plain.
    Submitter(Context& node, topics::Topic& log, Terms terms = {});

    [[nodiscard]] const topics::Topic& log() const { return log_; }
    [[nodiscard]] std::uint64_t key() const { return key_; }
    /// Each message up to this one is committed, or has been reported. Any thread.
    [[nodiscard]] std::uint64_t committed() const { return committed_; }
    /// The first number of this run; 0 until a leader has stated it. Any thread.
    [[nodiscard]] std::uint64_t first() const { return first_; }
    /// Whether the leader may have forgotten earlier runs. Valid once first() is not 0. Any thread.
    [[nodiscard]] bool is_first_uncertain() const { return is_first_uncertain_; }
    [[nodiscard]] const Terms& terms() const { return terms_; }
    /// nullptr unless it submits results.
    [[nodiscard]] const Service* service() const { return service_.get(); }
    [[nodiscard]] const Reports& reports() const { return reports_; }
    /// Whether it is of this run, committed and not reported.
    [[nodiscard]] bool is_committed(std::uint64_t number) const;
    [[nodiscard]] const CommitTimes& commit_times() const { return timer_->times(); }
    /// The one that it submits to, if that is up. Any thread.
    [[nodiscard]] std::optional<PeerIndex> leader() const;
    [[nodiscard]] bool is_drained() const { return committed_ + 1 == log_.writer.next_number(); }
    /// For a leader on this node.
    [[nodiscard]] RecordReader& local_reader() { return *local_; }
    /// That has read all, and wants to be served at the next message.
    void await_next(ReplicaMask leader) {
        log_.replica.own_leader = leader;
        log_.gate.mark_next_send();
    }

    /// These three return why they refuse, or an empty string.
    [[nodiscard]] std::string withdraw(std::uint64_t first, std::uint64_t last);
    [[nodiscard]] std::string set_input(std::string_view topic);
    [[nodiscard]] std::string set_cause(std::uint64_t cause);
    /// For a service: the stamp of the message that is being added to its log.
    [[nodiscard]] std::int64_t number_result();

    void serve(Time now);
    void on_hello(PeerIndex peer) const;
    void on_new_stream(PeerIndex peer);
    /// The node has new rules.
    void on_rules();
    void on_liveness(PeerIndex peer, bool is_up);
    /// False for a frame that no leader sends.
    bool on_frame(PeerIndex peer, const ResumeFrame& frame);
    bool on_frame(PeerIndex peer, const CommittedFrame& frame);
    bool on_frame(PeerIndex peer, const SubmitterDeniedFrame& frame);
    bool on_frame(PeerIndex peer, const ResignedFrame& frame);
    bool on_frame(PeerIndex peer, const ResultsDifferFrame& frame);
    /// Reports what is not committed, and takes no more messages.
    void give_up();
    /// Tells the replicas that it has ended.
    void leave();
    /// Call once its topic is closed. It leaves, and keeps only what the program and snapshots can still ask for.
    /// Their calls do not use the topic, which may then be discarded.
    void on_closed();

    void check_invariants() const {
        BOWLINE_CHECK(committed_ < log_.writer.next_number() && (!source_ || first_ != 0));
        reports_.check_invariants();
    }

private:
    /// The leader that has resumed it last.
    struct Source {
        PeerIndex peer = 0;
        std::uint64_t serial = 0;
        bool has_started = false;  ///< a service starts only once it has a result that the topic wants
        std::uint64_t end = 0;     ///< not 0: the leader takes no message from this one on before another `resume`
        std::uint64_t epoch = 0;   ///< of a service's causes
    };

    [[nodiscard]] bool is_closed() const { return local_ == nullptr; }
    [[nodiscard]] bool is_source(PeerIndex peer) const { return source_ && source_->peer == peer; }
    /// Whether a leader's frame is for this process, and not from before the epoch of its last `resume`.
    template <typename Typed>
    [[nodiscard]] bool is_current(const Typed& frame) const {
        return frame.run == run_ && frame.epoch >= epoch_ && !has_given_up_;
    }
    /// A leader's answers hold for one input, so a service joins again if that has changed.
    void join_for_input();
    /// What a `resume` means for a service.
    void resume_service(const ResumeFrame& resume, bool may_be_forgotten);
    /// Counts the results as committed that the topic has from any instance, and has the leader read the rest.
    void serve_service();
    /// The last of the next results that have that verdict.
    [[nodiscard]] std::uint64_t last_with(Verdict verdict);
    /// Reports what has expired or is withdrawn, and has the leader read the rest.
    void start_messages(std::uint64_t expired_ns);
    void start(std::uint64_t end);
    /// No message that the leader has not got yet reaches it before its next `resume`.
    void join_again();
    void report_dropped(std::uint64_t first, std::uint64_t last);
    /// Reports the skipped ranges up to that message and just behind it. Returns the last message that is decided.
    std::uint64_t pass_skipped(std::uint64_t number);
    /// Opens the private topic behind the last message of this node's earlier processes.
    void begin(std::uint64_t last, bool may_be_forgotten);
    /// Compares the leader's latest message under this node's name with what this process knows. Returns false if
    /// another process has taken its place.
    bool reconcile(std::uint64_t run, std::uint64_t last, bool may_be_forgotten, bool is_forced);
    /// `why`: for the diagnostic log; nullptr if the service has written that.
    void report(std::uint64_t first, std::uint64_t last, const char* why);
    void advance(std::uint64_t number);
    void set_source(std::optional<Source> source);

    Context& node_;
    topics::Topic& log_;
    const std::uint64_t key_;
    std::uint64_t run_;  ///< a service takes another for each input
    std::atomic<std::uint64_t> committed_{0};
    std::atomic<std::uint64_t> first_{0};
    std::atomic<bool> is_first_uncertain_{false};
    const Terms terms_;
    /// What it knows of the messages under its name.
    struct {
        std::uint64_t last = 0;    ///< the last number that is in the log
        std::uint64_t before = 0;  ///< the same, among those of earlier runs
        std::uint64_t resumed_at =
            0;                       ///< what it has sent since the last `resume` lies behind this message of the topic
        bool was_forgotten = false;  ///< by its first leader
    } logged_;
    const std::unique_ptr<Service> service_ =
        terms_.is_service() ? std::make_unique<Service>(node_, log_, terms_.service) : nullptr;
    std::uint64_t epoch_ = 0;
    std::optional<Source> source_;
    std::atomic<std::int32_t> shown_source_{-1};
    SubmitterAccess access_{node_, log_, terms_};
    bool has_given_up_ = false;
    std::unique_ptr<RecordReader> local_ = std::make_unique<RecordReader>();
    Backlog backlog_{log_};
    Reports reports_;
    std::unique_ptr<SubmitTimer> timer_ = std::make_unique<SubmitTimer>();
    topics::LeaderWatch watch_;
};

}  // namespace bowline::topics::replicas
