#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "topics/replicas/services/last_results.hpp"
#include "topics/replicas/services/service_input.hpp"

namespace bowline::topics::replicas {

/// What becomes of a result.
enum class Verdict : std::uint8_t {
    taken,     ///< the topic has it
    doubtful,  ///< the topic would take it for a repeat, but may not have it
    wanted,
    unknown,  ///< as yet
};

/// `input`: this node's log of the causes, or nullptr.
[[nodiscard]] Verdict judge(const LastResults& results, ResultId id, const ReplicaLog* input);

/// This node's instance of a service (R43). It numbers the results, decides which of them the topic needs, and tells
/// the program of those that are missing. Its Submitter sends them.
class Service {
public:
    /// `node` outlives this. Once `log` is discarded, only set_input() and the const functions may be called.
    Service(Context& node, topics::Topic& log, const std::string& name);

    /// Stands for the topic and the service's name.
    [[nodiscard]] std::uint64_t key() const { return key_; }
    [[nodiscard]] const ServiceInput& input() const { return input_; }
    /// Of the results' topic; 0 until a leader has answered for the present input.
    [[nodiscard]] std::uint64_t history() const { return history_; }
    /// Whether the leader knows only which results the topic cannot have.
    [[nodiscard]] bool has_upper_bound() const { return is_upper_bound_; }
    /// Whether that is a result of this service which a forced leader may lack. `input`: as for judge().
    [[nodiscard]] bool has_lost(const SentResult& sent, const ReplicaLog* input) const;
    /// The number of this process's last result; 0: none.
    [[nodiscard]] std::uint64_t last_sent() const { return last_sent_; }
    [[nodiscard]] std::optional<std::uint64_t> epoch_of(std::uint64_t result) const {
        return input_.epoch_of(result / kNumbersPerCause);
    }
    /// False if the topic is certain to lack this process's last result.
    [[nodiscard]] bool may_have_taken() const;
    /// How often the program has had each event. Any thread.
    [[nodiscard]] std::uint64_t times_missing() const { return times_missing_; }
    [[nodiscard]] std::uint64_t times_differing() const { return times_differing_; }

    /// These two return why they refuse, or an empty string.
    [[nodiscard]] std::string set_input(std::string_view topic);
    [[nodiscard]] std::string set_cause(std::uint64_t cause);
    /// The refusals of set_cause() that also apply to a closed topic.
    [[nodiscard]] std::string check_cause(std::uint64_t cause) const;
    /// Call before find_missing().
    void follow_input() { input_.serve(results_ ? history_of(results_->highest_epoch()) : 0); }
    /// Returns true once after each change of ServiceInput::id(). It has then forgotten what leaders have said.
    [[nodiscard]] bool take_new_input() {
        if (!input_.take_change()) [[likely]] {
            return false;
        }
        forget_results();
        return true;
    }
    /// For the message that is being added to the log.
    [[nodiscard]] std::uint64_t number_result();
    /// Call for each result in turn, until it is taken or doubtful. The instance then relies on one that is taken.
    [[nodiscard]] Verdict decide(std::uint64_t result);

    /// A leader's `resume` or `committed`. `latest`: the number of the last result. `results` is empty from a
    /// leader up to 0.5.0.
    void on_results(std::uint64_t epoch, std::uint64_t latest, Words results);
    void on_differing(std::uint64_t result);
    /// Tells the program of the doubtful ones since the last call.
    void report_doubtful();
    /// Returns whether it has just told the program that results which counted as committed may be missing.
    [[nodiscard]] bool find_missing();

private:
    void forget_results();
    void take_from_snapshot();
    /// The first cause that may lack results, if the topic lacks the one on which the instance relies.
    [[nodiscard]] std::uint64_t first_lost() const;
    /// Whether it has just found that the topic has a result whose cause is not in the input.
    [[nodiscard]] bool finds_foreign();
    void report_missing(std::uint64_t first, std::uint64_t last, const char* why);
    [[nodiscard]] bool may_log();

    Context& node_;
    topics::Topic& log_;
    const std::string name_;
    const std::uint64_t key_;
    ServiceInput input_{node_, log_.name};
    std::optional<std::uint64_t> cause_;
    std::uint64_t last_sent_ = 0;
    std::optional<LastResults> results_;  ///< the committed ones, once a leader has stated them
    bool is_upper_bound_ = false;         ///< the topic may lack any of those
    std::uint64_t history_ = 0;
    SentResult relied_on_;                         ///< the last that this instance is not going to send again
    const LocalReplica* loaded_from_ = nullptr;    ///< whose snapshot has named its first such result
    std::optional<std::uint64_t> first_doubtful_;  ///< causes that have yet to be reported
    std::uint64_t last_doubtful_ = 0;
    ResultId ahead_;  ///< a result in the topic whose cause the input's leader does not have
    Time ahead_since_;
    std::uint64_t foreign_ = 0;  ///< the number of one that has stayed so
    Time next_log_;
    std::atomic<std::uint64_t> times_missing_{0};
    std::atomic<std::uint64_t> times_differing_{0};
};

}  // namespace bowline::topics::replicas
