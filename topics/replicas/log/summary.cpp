#include "topics/replicas/log/summary.hpp"

#include <algorithm>

#include "protocol/check.hpp"

namespace bowline::topics::replicas {

Summary::Latest Summary::latest(std::string_view submitter) const {
    const auto found = submitters_.find(submitter);
    return found != submitters_.end() ? found->second : Latest();
}

Summary::Latest& Summary::entry_of(std::string_view submitter) {
    if (const auto found = submitters_.find(submitter); found != submitters_.end()) {
        return found->second;
    }
    if (submitters_.size() == kSubmittersMax) {
        submitters_.erase(std::ranges::min_element(submitters_, {}, [](const auto& entry) { return entry.second.at; }));
        has_forgotten_ = true;
    }
    return submitters_[std::string(submitter)];
}

void Summary::skip_to(std::uint64_t end) {
    if (end > number_ + 1) {
        number_ = end - 1;
        submitters_.clear();
        recent_ = nullptr;
        has_forgotten_ = true;
    }
}

void Summary::begin_history(std::uint64_t history, std::uint64_t first, std::uint64_t end) {
    constexpr std::size_t kHistoriesMax = 1024;
    if (number_ >= end) {  // it has come from a leader whose messages this log lacks, so it is derived again
        number_ = 0;
        submitters_.clear();
        recent_ = nullptr;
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
    summary.histories_ = in.epochs();
    std::uint64_t left = in.word();
    for (in.require(left <= kSubmittersMax); left != 0 && in.is_sound(); --left) {
        Latest& latest = summary.submitters_[in.name()];
        latest = {in.word(), in.number(), in.number()};
    }
    summary.may_have_keys_ = in.word_if_any() == 0;
    return summary;
}

void Summary::check_invariants() const {
    BOWLINE_CHECK(submitters_.size() <= kSubmittersMax);
    BOWLINE_CHECK(recent_ == nullptr ||
                  std::ranges::any_of(submitters_, [this](const auto& entry) { return &entry.second == recent_; }));
}

}  // namespace bowline::topics::replicas
