#include "topics/subscribe/subscriptions.hpp"

#include <algorithm>

#include "protocol/check.hpp"
#include "protocol/topics/names.hpp"

namespace bowline::topics {

std::uint64_t Subscriptions::earliest_for(std::string_view name) const {
    const auto found = std::ranges::find_if(
        all_, [&](const auto& entry) { return protocol::topics::matches(entry.second.pattern, name); });
    return found != all_.end() ? found->first : 0;
}

bool Subscriptions::holds_until_stored(std::string_view name) const {
    return std::ranges::any_of(all_, [&](const auto& entry) {
        return entry.second.holds_until_stored && protocol::topics::matches(entry.second.pattern, name);
    });
}

bool Subscriptions::reports_values(std::uint64_t id) const {
    const auto found = all_.find(id);
    return !has_left_ && found != all_.end() && found->second.reports_values;
}

void Subscriptions::replace_given(const Position& last) {
    const auto is_same_log = [&](const Position& given) {
        return given.topic == last.topic && given.publisher == last.publisher;
    };
    for (auto& [id, interest] : all_) {
        std::ranges::replace_if(interest.positions, is_same_log, last);
    }
}

void Subscriptions::erase_given(std::string_view publisher, std::string_view topic) {
    for (auto& [id, interest] : all_) {
        std::erase_if(interest.positions,
                      [&](const Position& given) { return given.topic == topic && given.publisher == publisher; });
    }
}

/// Only a replicated topic has even epochs.
void Subscriptions::adopt_position(std::uint64_t id, std::string_view topic, std::string_view own_name) {
    std::vector<Position>& positions = all_.at(id).positions;
    const auto is_of_topic = [&](const Position& it) { return it.topic == topic && it.epoch % 2 == 0; };
    const auto is_own = [&](const Position& it) { return it.topic == topic && it.publisher == own_name; };
    if (const auto found = std::ranges::find_if(positions, is_of_topic);
        found != positions.end() && std::ranges::none_of(positions, is_own)) {
        found->publisher = own_name;
    }
}

void Subscriptions::check_invariants() const {
    BOWLINE_CHECK(all_.size() <= kSubscriptionsMax);
    BOWLINE_CHECK(all_.empty() || (all_.begin()->first != 0 && all_.rbegin()->first <= last_serial_));
}

}  // namespace bowline::topics
