#include "topics/publish/topic_table.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "protocol/check.hpp"

namespace bowline::topics {

const Topic* TopicTable::find(std::string_view name) const {
    const auto is_it = [name](const Topic* topic) {
        return topic->name == name && topic->settings.role == Role::plain && !topic->is_served();
    };
    for (const std::pmr::vector<Topic*>* const topics : {&topics_, &closing_}) {
        if (const auto found = std::ranges::find_if(*topics, is_it); found != topics->end()) {
            return *found;
        }
    }
    return nullptr;
}

std::optional<TopicId> TopicTable::next_id() const {
    if (slots_.size() < protocol::topics::kTopicsMax && (has_met_old_peer_ || free_ids_.empty())) {
        return static_cast<TopicId>(slots_.size());
    }
    return free_ids_.empty() ? std::nullopt : std::optional(free_ids_.front());
}

Topic& TopicTable::add(Time now, std::string name, TopicSettings settings, std::span<std::byte> memory,
                       std::uint64_t epoch, const Journaling& journaling) {
    for (std::pmr::vector<Topic*>* const topics : {&topics_, &slots_}) {
        topics->reserve(protocol::topics::kTopicsMax);
    }
    first_born_ = names_.empty() ? now : first_born_;
    const auto label = static_cast<Label>(kOwnLabel + names_.size());
    names_.push_back(node_.names.add(name));
    Topic& topic = made_
                       .try_emplace(label, next_id().value(), label, std::move(name), std::move(settings), memory,
                                    epoch, now, journaling.link, node_.memory)
                       .first->second;
    topic.writer.defer_keys_from(node_.shared.defers_keys_from);
    node_.shared.ready.keep_readers_in(topic.id, topic.gate.awaiting());
    const bool is_new_id = topic.id == slots_.size();
    is_new_id ? slots_.push_back(nullptr) : free_ids_.pop_front();
    claimed_ += topic.is_of_program() ? 1U : 0U;
    topic.replica.is_withheld = topic.settings.role == Role::replicated || topic.settings.role == Role::submissions;
    if (!topic.is_private()) {
        topics_.push_back(slots_[topic.id] = &topic);
    }
    if (topic.settings.role == Role::plain) {
        topic.early_times.reserve();
    }
    if (journaling.link != nullptr) {
        journaled_.resize(protocol::topics::kTopicsMax);
        journaled_[topic.id] = &topic;
        journaling.link->user.topic = topic.id;
        journaling.link->bells.topics->ring(topic.id);  // it may have rung before it had that id
        if (journaling.stage.empty()) {
            topic.taken = &journaling.link->taken;
        } else {
            topic.stage = std::make_unique<Stage>(topic, journaling.stage);
        }
    }
    return topic;
}

void TopicTable::close(Topic& topic) {
    if (topic.phase == Topic::Phase::open) {
        topic.phase = Topic::Phase::draining;
        topic.front().gate.seal();
        topic.closing.last = topic.front().writer.next_number() - 1;
        topic.front().writer.end_segment();  // so that the next send looks at that
        topic.closing.keep_journal = topic.journal != nullptr ? topic.journal->weak_from_this().lock() : nullptr;
        if (topic.journal != nullptr) {
            topic.journal->requests.has_failed = (topic.closing.flags & protocol::topics::kEndFailed) != 0;
            topic.journal->requests.is_closed = true;
        }
        closing_.push_back(&topic);
        look_soon();
    }
}

void TopicTable::withdraw(Topic& topic) {
    std::erase(topics_, &topic);
    slots_[topic.id] = nullptr;
}

bool TopicTable::free(Topic& topic) {
    if (topic.journal != nullptr) {
        journaled_[topic.id] = nullptr;
    }
    node_.shared.ready.keep_readers_in(topic.id, awaiting_[topic.id]);
    topic.early_times.release();
    topic.phase = Topic::Phase::closed;
    claimed_ -= topic.is_of_program() ? 1U : 0U;
    free_ids_.push_back(topic.id);
    return true;
}

void TopicTable::check_invariants() const {
    for (const auto& [label, topic] : made_) {
        const bool is_readable = !topic.is_private() && topic.phase < Topic::Phase::gone;
        const bool is_closing = topic.phase != Topic::Phase::open && topic.phase != Topic::Phase::closed;
        BOWLINE_CHECK((at(topic.id) == &topic) == is_readable);
        BOWLINE_CHECK(std::ranges::count(topics_, &topic) == (is_readable ? 1 : 0));
        BOWLINE_CHECK(std::ranges::count(closing_, &topic) == (is_closing ? 1 : 0));
        BOWLINE_CHECK(topic.phase == Topic::Phase::closed || std::ranges::count(free_ids_, topic.id) == 0);
    }
}

}  // namespace bowline::topics
