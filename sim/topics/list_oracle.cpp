#include "sim/topics/list_oracle.hpp"

#include <algorithm>

#include "protocol/topics/names.hpp"
#include "sim/topics/topic_end.hpp"

namespace bowline::sim {

void ListOracle::on_request(const std::string& pattern) {
    expected_.clear();
    asked_at_ = world_.oracle.permissions().now();
    for (NodeId publisher = 0; publisher < world_.ends.size(); ++publisher) {
        if (world_.ends[publisher] == nullptr) {
            continue;
        }
        for (const topics::Topic* const topic : world_.ends[publisher]->manager().publishing().table.topics()) {
            if (protocol::topics::matches(pattern, topic->name)) {
                expected_.push_back({publisher, topic->id, topic->born(), topic->front().writer.next_number() - 1});
            }
        }
    }
}

const char* ListOracle::owed(NodeId publisher) const {
    using topics::ListAsking;
    if (!list_.has_request()) {
        return nullptr;
    }
    const dataplane::PeerIndex peer = world_.oracle.peer_of_node(node_, publisher);
    if (list_.state_of(peer) != ListAsking::State::answered) {
        return "the list of topics";
    }
    const PermissionOracle& permissions = world_.oracle.permissions();
    const auto is_forbidden = [&](const ListAsking::Entry& entry) {
        return !permissions.has_allowed(publisher, publisher, node_, entry.name, asked_at_) ||
               !permissions.has_allowed(node_, publisher, node_, entry.name, asked_at_);
    };
    if (std::ranges::any_of(list_.topics_of(peer), is_forbidden)) {
        return "a list without the topics that the rules forbid";
    }
    if (world_.ends[publisher] == nullptr) {
        return nullptr;
    }
    const topics::Publishing& publishing = world_.ends[publisher]->manager().publishing();
    const auto is_missing = [&](const Expected& it) {
        if (it.publisher != publisher || publishing.table.at(it.id) == nullptr ||
            publishing.table.at(it.id)->born() != it.born) {
            return false;
        }
        const topics::Topic& topic = *publishing.table.at(it.id);
        if (permissions.was_ever_denied(publisher, node_, topic.name)) {
            return false;
        }
        return std::ranges::none_of(list_.topics_of(peer), [&](const ListAsking::Entry& entry) {
            return entry.name == topic.name && entry.epoch == topic.epoch && entry.figures.sent >= it.sent &&
                   entry.figures.sent < topic.front().writer.next_number();
        });
    };
    return std::ranges::any_of(expected_, is_missing) ? "a topic that is missing from the list" : nullptr;
}

}  // namespace bowline::sim
