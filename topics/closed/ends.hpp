#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string_view>

#include "topics/common/context.hpp"

namespace bowline::topics {

/// Where the topics that this process has closed have ended: the latest one of each name, for the latest names (R56).
class Ends {
public:
    static constexpr std::size_t kNamesMax = 4096;

    struct End {
        NameId name = 0;
        bool has_journal = false;  ///< that has not failed
        std::uint64_t epoch = 0;
        std::uint64_t end = 1;  ///< the number after its last
        Time opened_at = {};
        Time closed_at = {};
        std::uint64_t first = 1;  ///< the number with which it was opened
    };

    explicit Ends(TopicContext& node) : node_(node) {}

    void add(const End& end) {
        if (const auto earlier_one = by_name_.find(end.name); earlier_one != by_name_.end()) {
            all_.erase(earlier_one->second);
        }
        by_name_.insert_or_assign(end.name, all_.insert(all_.end(), end));
        if (all_.size() > kNamesMax) {
            (all_.front().has_journal ? journal_forgotten_at_ : forgotten_at_) = all_.front().closed_at;
            by_name_.erase(all_.front().name);
            all_.pop_front();
        }
        has_had_journal_ = has_had_journal_ || end.has_journal;
    }
    void on_journal_failed(NameId name) {
        if (const auto found = by_name_.find(name); found != by_name_.end()) {
            found->second->has_journal = false;
        }
    }

    /// Oldest first.
    [[nodiscard]] const std::pmr::list<End>& all() const { return all_; }
    /// nullptr if it knows none.
    [[nodiscard]] const End* find(std::string_view name) const {
        const auto found = by_name_.empty() ? by_name_.end() : by_name_.find(node_.names.find(name));
        return found != by_name_.end() ? &*found->second : nullptr;
    }
    /// When the last of the forgotten topics was closed, among those with or without a journal.
    [[nodiscard]] std::optional<Time> forgotten_at(bool has_journal) const {
        return has_journal ? journal_forgotten_at_ : forgotten_at_;
    }
    [[nodiscard]] bool has_had_journal() const { return has_had_journal_; }

private:
    TopicContext& node_;
    std::pmr::list<End> all_{node_.memory};
    std::pmr::map<NameId, std::pmr::list<End>::iterator> by_name_{node_.memory};
    std::optional<Time> forgotten_at_;
    std::optional<Time> journal_forgotten_at_;
    bool has_had_journal_ = false;
};

}  // namespace bowline::topics
