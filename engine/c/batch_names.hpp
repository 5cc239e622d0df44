#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace bowline::c_abi {

/// Numbers the names of topics and submitters in a batch, which may outlive an engine, or serve several. When the
/// numbers run out, a new name takes one that has not been used for a long time. The text of a name stays.
class BatchNames {
public:
    /// The highest that fits into bowline_batch_item::kind.
    static constexpr std::uint32_t kNumberMax = (1U << 23U) - 1;

    explicit BatchNames(std::uint32_t number_max = kNumberMax) : number_max_(number_max) {}

    /// Faster if it is the same name as last time. Messages come in runs.
    [[nodiscard]] std::uint32_t number_of_topic(std::string_view name) {
        if (latest_ == 0 || by_number_[latest_ - 1].name != name) {
            if (latest_ != 0) {
                by_number_[latest_ - 1].at = taken_;
            }
            latest_ = number_of(name);
        }
        return latest_;
    }
    [[nodiscard]] std::uint32_t number_of(std::string_view name) {
        auto found = numbers_.find(name);
        if (found == numbers_.end()) {
            found = numbers_.emplace(texts_.emplace_back(name), 0).first;
        }
        auto& [text, number] = *found;
        number = number != 0 ? number : take_number();
        by_number_[number - 1] = {text, taken_};
        return number;
    }
    /// nullptr if no name has that number.
    [[nodiscard]] const char* text_of(std::uint32_t number) const {
        return number - 1 < by_number_.size() ? by_number_[number - 1].name.data() : nullptr;
    }

private:
    struct Use {
        std::string_view name;
        std::uint64_t at = 0;  ///< `taken_` when the number was last asked for
    };

    [[nodiscard]] std::uint32_t take_number() {
        ++taken_;
        if (by_number_.size() < number_max_) {
            by_number_.emplace_back();
            return static_cast<std::uint32_t>(by_number_.size());
        }
        for (std::uint32_t tried = 0; tried != number_max_; ++tried) {
            reused_ = reused_ % number_max_ + 1;
            if (reused_ != latest_ && taken_ - by_number_[reused_ - 1].at > number_max_ / 2) {
                break;
            }
        }
        numbers_[by_number_[reused_ - 1].name] = 0;
        return reused_;
    }

    const std::uint32_t number_max_;
    std::deque<std::string> texts_;
    std::unordered_map<std::string_view, std::uint32_t> numbers_;  ///< 0: it has lost its number
    std::vector<Use> by_number_;
    std::uint64_t taken_ = 0;
    std::uint32_t reused_ = 0;
    std::uint32_t latest_ = 0;
};

}  // namespace bowline::c_abi
