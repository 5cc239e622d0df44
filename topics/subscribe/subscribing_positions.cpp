// Part of Subscribing: the application's positions, and which of them it has stored.
#include <algorithm>
#include <utility>

#include "protocol/mutant.hpp"
#include "protocol/topics/names.hpp"
#include "topics/subscribe/subscribing.hpp"

namespace bowline::topics {

std::optional<Position> Subscribing::position_of(const Feed& feed) const {
    if (feed.known_next != 0 && !protocol::mutated(protocol::Mutant::r15_position_forgotten)) {
        return Position{std::string(name_of_(feed.publisher)), std::string(feed.name), feed.known_epoch,
                        feed.known_next};
    }
    if (feed.has_started()) {
        return Position{std::string(name_of_(feed.publisher)), std::string(feed.name), feed.epoch, feed.handled + 1};
    }
    return std::nullopt;
}

std::vector<Position> Subscribing::positions(std::uint64_t id) const {
    const auto found = subscriptions_.find(id);
    if (found == subscriptions_.end()) {
        return {};
    }
    const Interest& interest = found->second.first;
    std::map<std::pair<std::string_view, std::string_view>, Position> known;
    for (const Position& given : interest.positions) {  // a publisher that has not been met yet keeps its place
        known.try_emplace({given.publisher, given.topic}, given);
    }
    for (const Feed& feed : feeds_) {
        // A program may give one list to all its subscriptions. None of them may return an outdated entry of it.
        const std::pair<std::string_view, std::string_view> log(name_of_(feed.publisher), feed.name);
        if (feed.subscription != 0 && (protocol::topics::matches(interest.pattern, feed.name) || known.contains(log))) {
            if (std::optional<Position> position = position_of(feed)) {
                known[log] = *std::move(position);
            }
        }
    }
    std::vector<Position> positions;
    positions.reserve(known.size());
    for (auto& [log, position] : known) {
        positions.push_back(std::move(position));
    }
    return positions;
}

void Subscribing::update_given_positions(const Feed& feed) {
    const std::optional<Position> last = position_of(feed);
    if (!last) {
        return;
    }
    const auto is_same_log = [&](const Position& given) {
        return given.topic == last->topic && given.publisher == last->publisher;
    };
    for (auto& [id, subscription] : subscriptions_) {
        std::ranges::replace_if(subscription.first.positions, is_same_log, *last);
    }
}

void Subscribing::hold_until_stored(std::uint64_t id) {
    if (const auto found = subscriptions_.find(id); found != subscriptions_.end()) {
        found->second.first.holds_until_stored = true;
        for (Feed& feed : feeds_) {
            if (protocol::topics::matches(found->second.first.pattern, feed.name)) {
                choose_progress(feed);
            }
        }
    }
}

void Subscribing::choose_progress(Feed& feed) {
    const auto wants_it = [&](const auto& entry) {
        const Interest& interest = entry.second.first;
        return interest.holds_until_stored && protocol::topics::matches(interest.pattern, feed.name);
    };
    const bool reports_stored =
        std::ranges::any_of(subscriptions_, wants_it) && !protocol::mutated(protocol::Mutant::r17_unstored_released);
    if (std::exchange(feed.reports_stored, reports_stored) != reports_stored) {
        feed.stored = feed.handled;
        owe_progress(feed);
    }
}

bool Subscribing::mark_stored(std::uint64_t id, const Position& position) {
    const auto found = subscriptions_.find(id);
    if (found == subscriptions_.end() || !protocol::topics::matches(found->second.first.pattern, position.topic)) {
        return false;
    }
    const auto mark = [&](const std::pmr::map<std::string_view, Feed*>& feeds) {
        const auto named = feeds.find(position.topic);
        if (named == feeds.end() || name_of_(named->second->publisher) != position.publisher) {
            return false;
        }
        // A position from before a restart or a rollback says nothing about the messages that are being read now.
        Feed& feed = *named->second;
        if (position.epoch != feed.epoch || position.next > feed.next || position.next <= feed.stored + 1) {
            return false;
        }
        feed.stored = position.next - 1;
        owe_progress(feed);
        return true;
    };
    return mark(replicated_) || std::ranges::any_of(sources_, mark, &Source::by_name);
}

}  // namespace bowline::topics
