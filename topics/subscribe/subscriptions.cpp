#include "topics/subscribe/subscriptions.hpp"

#include <algorithm>

#include "protocol/check.hpp"
#include "protocol/topics/names.hpp"

namespace bowline::topics {

std::uint64_t Subscriptions::earliest_for(std::string_view name) const {
    const auto found = std::find_if(all_.upper_bound(last_of_ingest_), all_.end(), [&](const auto& entry) {
        return protocol::topics::matches(entry.second.pattern, name);
    });
    return found != all_.end() ? found->first : 0;
}

std::uint64_t Subscriptions::reader_of(std::string_view publisher, std::string_view name) const {
    for (auto it = all_.begin(); it != all_.end() && is_of_ingest(it->first) && !has_left_; ++it) {
        if (it->second.source == publisher && it->second.pattern == name) {
            return it->first;
        }
    }
    return reader_of(name);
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

const Interest& Subscriptions::add(std::uint64_t id, Interest interest) {
    if (!interest.source.empty()) {
        BOWLINE_CHECK(all_.upper_bound(last_of_ingest_) == all_.end());
        last_of_ingest_ = id;
    }
    for (Position& it : std::exchange(interest.positions, {})) {
        interest.resumes_with.insert(it.publisher);
        interest.given.try_emplace({std::move(it.publisher), std::move(it.topic)}, GivenPosition{it.epoch, it.next});
    }
    return all_[id] = std::move(interest);
}

GivenPosition* Subscriptions::given(std::uint64_t id, std::string_view publisher, std::string_view topic) {
    Interest* const interest = find(id);
    if (interest == nullptr) {
        return nullptr;
    }
    const auto found = interest->given.find(TopicOfPublisher(publisher, topic));
    return found != interest->given.end() ? &found->second : nullptr;
}

void Subscriptions::give(std::uint64_t id, const Position& position, Tail tail) {
    if (Interest* const interest = find(id)) {
        interest->given[{position.publisher, position.topic}] = {position.epoch, position.next, tail};
    }
}

void Subscriptions::replace_given(const Position& last) {
    for (const auto& [id, interest] : all_) {
        if (GivenPosition* const found = given(id, last.publisher, last.topic)) {
            *found = {last.epoch, last.next};
        }
    }
}

void Subscriptions::erase_given(std::string_view publisher, std::string_view topic) {
    for (auto& [id, interest] : all_) {
        if (const auto found = interest.given.find(TopicOfPublisher(publisher, topic)); found != interest.given.end()) {
            interest.given.erase(found);
        }
    }
}

/// Only a replicated topic has even epochs.
void Subscriptions::adopt_position(std::uint64_t id, std::string_view topic, std::string_view own_name) {
    GivenPositions& positions = all_.at(id).given;
    const auto is_of_topic = [&](const auto& it) { return it.first.second == topic && it.second.epoch % 2 == 0; };
    if (const auto found =
            given(id, own_name, topic) == nullptr ? std::ranges::find_if(positions, is_of_topic) : positions.end();
        found != positions.end()) {
        GivenPositions::node_type adopted = positions.extract(found);
        adopted.key().first = own_name;
        positions.insert(std::move(adopted));
    }
}

void Subscriptions::check_invariants() const {
    BOWLINE_CHECK(all_.size() <= kSubscriptionsMax);
    BOWLINE_CHECK(all_.empty() || (all_.begin()->first != 0 && all_.rbegin()->first <= last_serial_));
}

}  // namespace bowline::topics
