#include "topics/replicas/services/service.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/mutant.hpp"

namespace bowline::topics::replicas {
namespace {

/// Whether the topic cannot have got to `other` without having had `id`, which is exact.
bool implies(ResultId other, ResultId id, const ReplicaLog* input) {
    if (other.epoch == id.epoch || other.epoch == 0) {
        return other.number >= id.number;
    }
    if (input == nullptr) {
        return false;
    }
    if (!other.is_exact()) {
        return other.number >= id.number && survives(input->summary().histories(), other.epoch, id.cause());
    }
    return other.epoch > id.epoch && (history_of(other.epoch) == input->summary().history() ||
                                      std::ranges::binary_search(input->epochs(), other.epoch, {}, &Epoch::epoch));
}

const ReplicaLog* log_of(const LocalReplica* replica) { return replica != nullptr ? &replica->log() : nullptr; }

}  // namespace

Verdict judge(const LastResults& results, ResultId id, const ReplicaLog* input) {
    const bool is_new = id.number > results.new_above(id.epoch);
    const auto proves_it = [&](ResultId other) {
        return id.is_exact() ? implies(other, id, input)
                             : !is_new && (id.epoch == 0 || other.epoch == 0 || history_of(other.epoch) == id.epoch);
    };
    if (std::ranges::any_of(results.all(), proves_it)) {
        return Verdict::taken;
    }
    return is_new ? Verdict::wanted : Verdict::doubtful;
}

Service::Service(Context& node, topics::Topic& log, const std::string& name)
    : node_(node), log_(log), name_(name), key_(hash_of(log.name + ' ' + name)) {}

// — the program's calls —

std::string Service::set_input(std::string_view topic) {
    if (cause_) {
        return "the service has had a cause already; call set_input before set_cause, and for another input, close the "
               "publisher and publish the service again";
    }
    input_.set_name(topic);
    return {};
}

std::string Service::check_cause(std::uint64_t cause) const {
    if (input_.is_rewound()) {
        return fmt::format("'{}' has been rewound; publish the service again, and continue from load_snapshot",
                           input_.name());
    }
    if (cause < cause_.value_or(0) || cause > kCauseMax) {
        return fmt::format(
            "the cause is {}, but must be from {} to {}: causes never decrease; for another input, close the "
            "publisher and publish the service again",
            cause, cause_.value_or(0), kCauseMax);
    }
    return {};
}

std::string Service::set_cause(std::uint64_t cause) {
    if (std::string refusal = check_cause(cause); !refusal.empty()) {
        return refusal;
    }
    if (!input_.on_cause(cause)) {
        return fmt::format("this node has not read message {} of the input '{}'; give the number of a message", cause,
                           input_.name());
    }
    take_from_snapshot();
    if (std::exchange(cause_, cause) != cause) {
        log_.replica.is_withheld = false;
    }
    return {};
}

std::uint64_t Service::number_result() {
    last_sent_ = std::max(last_sent_, *cause_ * kNumbersPerCause) + 1;
    if (last_sent_ % kNumbersPerCause == kNumbersPerCause - 1) [[unlikely]] {
        log_.replica.is_withheld = true;
        log_.writer.end_segment();
    }
    return last_sent_;
}

// — what the topic has —

bool Service::may_have_taken() const {
    const std::optional<std::uint64_t> epoch = results_ ? epoch_of(last_sent_) : std::nullopt;
    return epoch && (results_->highest_epoch() > *epoch || last_sent_ <= results_->new_above(*epoch));
}

Verdict Service::decide(std::uint64_t result) {
    const std::optional<std::uint64_t> epoch = epoch_of(result);
    if (!epoch || !results_ || input_.is_rewound()) {
        return Verdict::unknown;
    }
    const ResultId id{*epoch, result};
    const bool is_own = id.is_exact() && result <= results_->last_in(id.epoch);
    if (!is_own && id.epoch != 0 && history_of(results_->highest_epoch()) > input_.history()) {
        if (may_log()) {  // the cause may be a message that a forced leader lacks
            node_.warn(log_.name, fmt::format("the service '{}' has results from a later epoch of '{}' than this node "
                                              "reads, so this instance waits for that topic's leader",
                                              name_, input_.name()));
        }
        return Verdict::unknown;
    }
    Verdict verdict = is_own ? Verdict::taken : judge(*results_, id, log_of(input_.replica()));
    if (verdict == Verdict::taken && (is_upper_bound_ || (!is_own && result <= foreign_))) {
        verdict = Verdict::doubtful;
    }
    if (verdict == Verdict::taken) {
        relied_on_ = {key_, id, history_};
    } else if (verdict == Verdict::doubtful) {
        first_doubtful_ = first_doubtful_.value_or(id.cause());
        last_doubtful_ = id.cause();
    }
    return verdict;
}

void Service::on_results(std::uint64_t epoch, std::uint64_t latest, Words results) {
    history_ = history_of(epoch);
    std::size_t index = 0;
    results_ = LastResults::read([&] { return results[index++]; });
    is_upper_bound_ = latest == 0 && !results_->all().empty();
    if (results_->all().empty() && latest != 0) {
        results_->add({.number = latest});
    }
}

void Service::forget_results() {
    results_.reset();
    is_upper_bound_ = false;
    history_ = 0;
    ahead_ = {};
    foreign_ = 0;
}

bool Service::has_lost(const SentResult& sent, const ReplicaLog* input) const {
    return sent.service == key_ && sent.history < history_ &&
           (is_upper_bound_ || judge(*results_, sent.id, input) == Verdict::wanted);
}

void Service::take_from_snapshot() {
    if (cause_) {
        return;
    }
    const auto is_input = [this](const LocalReplica& it) {
        return input_.id() == 0 || input_.id() == input_id(it.settings().topic);
    };
    if (loaded_from_ != nullptr && !is_input(*loaded_from_)) {
        loaded_from_ = nullptr;
        relied_on_ = {};
    }
    for (const LocalReplica* const replica : node_.common->replicas) {
        if (const auto& sent = replica->loaded_results(); sent && loaded_from_ == nullptr && is_input(*replica)) {
            if (const auto own = std::ranges::find(*sent, key_, &SentResult::service); own != sent->end()) {
                relied_on_ = *own;
                loaded_from_ = replica;
            }
        }
    }
}

std::uint64_t Service::first_lost() const {
    const ReplicaLog* const input = log_of(input_.replica() != nullptr ? input_.replica() : loaded_from_);
    std::uint64_t first = 1;
    for (const ResultId it : results_->all()) {
        if (it.epoch == relied_on_.id.epoch ||
            (input != nullptr && contains(input->epochs(), input->next(), {.number = it.cause(), .epoch = it.epoch}))) {
            first = std::max(first, it.cause());
        }
    }
    return is_upper_bound_ ? 1 : std::min(first, relied_on_.id.cause());
}

/// The results' leader may be quicker than the input's, so one look proves nothing.
bool Service::finds_foreign() {
    const LocalReplica* const replica = input_.replica();
    const std::uint64_t last = replica != nullptr ? replica->standing().leaders_last.value_or(UINT64_MAX) : UINT64_MAX;
    if (ahead_.cause() <= last || replica == nullptr) {
        ahead_ = {.number = std::max(results_->last_in(0), results_->last_in(input_.history()))};
        ahead_since_ = replica != nullptr ? replica->now() : Time::never();
        return false;
    }
    ahead_since_ = earlier(ahead_since_, replica->now());
    return replica->now() >= ahead_since_ + replica->failover_after() &&
           std::exchange(foreign_, ahead_.number) != ahead_.number;
}

bool Service::find_missing() {
    take_from_snapshot();
    if (!results_ || input_.is_rewound() || protocol::mutated("r43_hole_untold")) {
        return false;
    }
    const bool doubts_numbers = !protocol::mutated("r43_cause_without_epoch");
    if (const std::uint64_t last = results_->last_in(0) / kNumbersPerCause; last != 0 && doubts_numbers) {
        if (const std::optional<std::uint64_t> first = input_.take_reused(); first && *first <= last) {
            report_missing(*first, last,
                           "a forced leader may have used their numbers again before the service had an input");
        }
    }
    if (doubts_numbers && finds_foreign()) {
        report_missing(1, ahead_.cause(),
                       "the topic has a result under this name whose cause the input has not reached; see who has sent "
                       "it with `bowline journal cat --lines --submitters`, and give the service another name");
        return true;
    }
    if (!has_lost(relied_on_, log_of(input_.replica() != nullptr ? input_.replica() : loaded_from_))) {
        return false;
    }
    next_log_ = {};
    report_missing(first_lost(), relied_on_.id.cause(), "a leader was forced that lacks them");
    relied_on_ = {};
    return true;
}

// — what the program is told —

bool Service::may_log() {
    const Time now = node_.clock.now();
    const bool may = next_log_ <= now;
    next_log_ = may ? now + Duration::s(10) : next_log_;
    return may;
}

void Service::report_doubtful() {
    if (const std::optional<std::uint64_t> first = std::exchange(first_doubtful_, std::nullopt)) {
        report_missing(*first, last_doubtful_, "the topic cannot tell them from earlier results with those numbers");
    }
}

void Service::report_missing(std::uint64_t first, std::uint64_t last, const char* why) {
    ++times_missing_;
    node_.tell(topics::Item::Kind::results_missing, log_.label, first, last);
    if (may_log()) {
        node_.warn(log_.name,
                   fmt::format("results of the service '{}' for the causes {} to {} may be missing, because {}", name_,
                               first, last, why));
    }
}

void Service::on_differing(std::uint64_t result) {
    const std::uint64_t cause = result / kNumbersPerCause;
    ++times_differing_;
    node_.tell(topics::Item::Kind::results_differ, log_.label, cause, cause);
    if (may_log()) {
        node_.warn(log_.name, fmt::format("two instances of the service '{}' have sent different results for cause {}; "
                                          "run one version of the program, which depends on nothing but its input",
                                          name_, cause));
    }
}

}  // namespace bowline::topics::replicas
