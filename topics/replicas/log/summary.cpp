#include "topics/replicas/log/summary.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics::replicas {

Summary::Latest Summary::latest(std::string_view submitter) const {
    const auto found = submitters_.find(submitter);
    return found != submitters_.end() ? found->second : Latest();
}

LastResults Summary::results_of(std::string_view service) const {
    const auto earlier = earlier_results_.find(service);
    LastResults results = earlier != earlier_results_.end() ? earlier->second : LastResults();
    if (const Latest last = latest(service); last.number != 0) {
        results.add({epoch_in_run(service, last.run), last.number});
    } else if (!has_forgotten_) {  // the whole log has been read, and has none
        return {};
    }
    return results;
}

std::string Summary::earlier_name(std::string_view service, std::uint64_t input) {
    return fmt::format("{} {:012x}", service, input);
}

void Summary::rename(const std::string& from, const std::string& to) {
    const auto entry = submitters_.extract(from);
    if (!entry) {
        return;
    }
    Latest& moved = submitters_[to] = entry.mapped();
    if (moved.number != 0 && moved.run % 2 == 0) {
        moved.run = run_for_epoch(to, epoch_in_run(from, moved.run));
    }
    const auto results = earlier_results_.extract(from);
    earlier_results_[to] = results ? results.mapped() : LastResults();
}

[[gnu::noinline]] Summary::Latest& Summary::entry_of(const std::byte* record, std::uint64_t number) {
    const protocol::topics::Submission submission = *protocol::topics::submission_of(record);
    const std::string_view submitter = submission.name;
    const std::uint64_t run = submission.run;
    const std::uint64_t input = protocol::topics::input_of(record);
    auto found = submitters_.find(submitter);
    if (input != 0 && found != submitters_.end() && found->second.input != 0 && found->second.input != input) {
        const std::string service(submitter);
        rename(service,
               earlier_name(service, protocol::mutated("r43_earlier_input_forgotten") ? 0 : found->second.input));
        rename(earlier_name(service, input), service);
        found = submitters_.find(submitter);
    }
    if (found != submitters_.end() && found->second.is_upper_bound() && number <= found->second.at) {
        earlier_results_.erase(found->first);
        submitters_.erase(std::exchange(found, submitters_.end()));
    }
    const bool is_new = found == submitters_.end();
    if (is_new && submitters_.size() == kSubmittersMax) {
        forget_oldest();
    }
    found = is_new ? submitters_.try_emplace(std::string(submitter)).first : found;
    if (found->second.run != run && submitter.starts_with(kServicePrefix)) {
        LastResults results = results_of(submitter);
        if (const ResultId first{.epoch = epoch_in_run(submitter, run)}; is_new && has_forgotten_ && first.is_exact()) {
            results.forget_up_to(first.epoch - 1);
        }
        earlier_results_[found->first] = results;
    }
    found->second.run = run;
    found->second.input = input != 0 ? input : found->second.input;
    return found->second;
}

std::uint64_t Summary::rank_of(std::string_view submitter, const Latest& latest) const {
    return latest.at + (live_.find(submitter) ? protocol::topics::kNumberLimit : 0);
}

void Summary::find_oldest() {
    constexpr std::ptrdiff_t kFoundAtOnce = 256;
    std::vector<std::pair<std::uint64_t, std::string_view>> all;
    all.reserve(submitters_.size());
    for (const auto& [name, latest] : submitters_) {
        all.emplace_back(rank_of(name, latest), name);
    }
    std::partial_sort(all.begin(), all.begin() + kFoundAtOnce, all.end());
    for (auto it = all.rend() - kFoundAtOnce; it != all.rend(); ++it) {
        if (it->first < protocol::topics::kNumberLimit || it + 1 == all.rend()) {  // a live one only if all are
            oldest_.emplace_back(it->first, it->second);
        }
    }
}

[[gnu::noinline]] void Summary::forget_oldest() {
    for (; submitters_.size() == kSubmittersMax; oldest_.pop_back()) {
        if (oldest_.empty()) {
            find_oldest();
        }
        const auto& [rank, name] = oldest_.back();
        if (const auto found = submitters_.find(name);
            found != submitters_.end() && rank_of(name, found->second) == rank) {
            has_forgotten_ = true;
            forgotten_up_to_ = std::max(forgotten_up_to_, found->second.at);
            live_.erase(name);
            earlier_results_.erase(name);
            submitters_.erase(found);
        }
    }
}

void Summary::forget_submitters(std::uint64_t end) {
    live_ = {};
    std::erase_if(submitters_, [end](const auto& it) { return !it.second.is_upper_bound() || it.second.at + 1 < end; });
    std::erase_if(earlier_results_, [this](const auto& it) { return !submitters_.contains(it.first); });
    recent_ = nullptr;
}

[[gnu::noinline]] void Summary::skip_to(std::uint64_t end) {
    if (end > number_ + 1) {
        forgotten_up_to_ = number_ = end - 1;
        forget_submitters(end);
        has_forgotten_ = true;
    }
}

void Summary::begin_history(std::uint64_t history, std::uint64_t first, std::uint64_t end, std::uint64_t whole_from) {
    constexpr std::size_t kHistoriesMax = 1024;
    if (number_ >= end) {  // it has come from a leader whose messages this log lacks, so it is derived again
        for (auto& [name, latest] : submitters_) {
            if (name.starts_with(kServicePrefix) && !protocol::mutated("r43_forced_forgets")) {
                earlier_results_[name] = results_of(name);
                latest = {.at = end - 1, .input = latest.input};
            }
        }
        number_ = 0;
        forget_submitters(end);
        skip_to(std::min(whole_from, end));
    }
    if (histories_.size() == kHistoriesMax) {
        histories_.erase(histories_.begin());
    }
    histories_.push_back({history, histories_.empty() ? 1 : first});
}

void Summary::write(WordWriter& out) const {
    out.add(number_);
    out.add(has_forgotten_ ? 1U : 0U);
    out.add(histories_);
    out.add(submitters_.size());
    for (const auto& [name, latest] : submitters_) {
        out.add(name);
        out.add(latest.run);
        out.add(latest.number);
        out.add(latest.at);
    }
    out.add(may_have_keys_ ? 0U : 1U);
}

Summary Summary::read(WordReader& in) {
    Summary summary;
    summary.number_ = in.number();
    summary.has_forgotten_ = in.word() != 0;
    summary.forgotten_up_to_ = summary.has_forgotten_ ? summary.number_ : 0;
    summary.histories_ = in.epochs();
    std::uint64_t left = in.word();
    for (in.require(left <= kSubmittersMax); left != 0 && in.is_sound(); --left) {
        Latest& latest = summary.submitters_[in.name()];
        latest = {in.word(), in.number(), in.number()};
    }
    summary.may_have_keys_ = in.word_if_any() == 0;
    return summary;
}

void Summary::write_results(WordWriter& out) const {
    out.add(earlier_results_.size());
    for (const auto& [name, results] : earlier_results_) {
        out.add(name);
        for (const std::uint64_t word : results.words()) {
            out.add(word);
        }
    }
    const auto has_input = [](const auto& entry) { return entry.second.input != 0; };
    const auto inputs = static_cast<std::uint64_t>(std::ranges::count_if(submitters_, has_input));
    if (has_forgotten_ || !live_.is_empty() || inputs != 0) {
        out.add(forgotten_up_to_ + 1);
        live_.write(out);
    }
    if (inputs == 0) {
        return;
    }
    out.add(inputs);
    for (const auto& [name, latest] : submitters_) {
        if (latest.input != 0) {
            out.add(name);
            out.add(latest.input);
        }
    }
}

void Summary::read_results(WordReader& in) {
    for (std::uint64_t left = in.word_if_any(); left != 0 && in.is_sound(); --left) {
        const std::string name = in.name();
        in.require(submitters_.contains(name));
        earlier_results_[name] = LastResults::read([&in] { return in.number(); });
    }
    if (const std::uint64_t known = in.word_if_any(); known != 0) {
        forgotten_up_to_ = known - 1;
        live_.read(in);
    }
    for (std::uint64_t left = in.word_if_any(); left != 0 && in.is_sound(); --left) {
        const auto found = submitters_.find(in.name());
        const std::uint64_t input = in.word();
        in.require(found != submitters_.end() && input <= kInputIdMax);
        if (in.is_sound()) {
            found->second.input = input;
        }
    }
}

void Summary::check_invariants() const {
    BOWLINE_CHECK(earlier_results_.size() <= submitters_.size());
    BOWLINE_CHECK(submitters_.size() <= kSubmittersMax);
    BOWLINE_CHECK(recent_ == nullptr ||
                  std::ranges::any_of(submitters_, [this](const auto& entry) { return &entry.second == recent_; }));
}

}  // namespace bowline::topics::replicas
