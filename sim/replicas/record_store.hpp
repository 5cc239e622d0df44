#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "sim/clock.hpp"
#include "sim/replicas/deed.hpp"
#include "topics/replicas/record.hpp"

namespace bowline::sim {

/// The record store of all nodes. A request takes effect at its own time, even if its process has ended by then.
class SimRecordStore {
public:
    struct Pending {
        Time answered_at;
        std::shared_ptr<topics::replicas::StoreAnswer> answer;  ///< complete once advance() has reached that time
    };

    /// `deed` is of a kind from `store_up` on.
    void suffer(Time now, NodeId node, const std::string& topic, const ReplicaDeed& deed) {
        advance(now);
        if (deed.kind == ReplicaDeed::Kind::store_loses) {
            stored_.erase(topic);
        } else if (deed.kind == ReplicaDeed::Kind::store_saves) {
            saved_[topic] = stored_[topic];
        } else if (deed.kind == ReplicaDeed::Kind::store_restores) {
            stored_[topic] = saved_[topic];
        } else {
            ways_[node] = deed;
        }
    }
    Pending ask(Time now, NodeId node, topics::replicas::StoreRequest request) {
        const ReplicaDeed& way =
            ways_.try_emplace(node, ReplicaDeed{.kind = ReplicaDeed::Kind::store_up}).first->second;
        const bool is_up = way.kind == ReplicaDeed::Kind::store_up;
        const auto answer = std::make_shared<topics::replicas::StoreAnswer>(
            topics::replicas::StoreAnswer{.topic = request.topic, .error = is_up ? "" : "no answer"});
        if (way.kind != ReplicaDeed::Kind::store_down) {
            requests_.emplace(now + (is_up ? way.delay / 2 : way.delay * 8), std::pair(std::move(request), answer));
        }
        return {now + way.delay, answer};
    }
    void advance(Time now) {
        for (; !requests_.empty() && requests_.begin()->first <= now; requests_.erase(requests_.begin())) {
            auto& [request, answer] = requests_.begin()->second;
            const topics::replicas::StoreAnswer stored = apply(request);
            answer->record = stored.record;
            answer->revision = stored.revision;
        }
    }
    /// Has a request take effect at once.
    topics::replicas::StoreAnswer apply(const topics::replicas::StoreRequest& request) {
        auto& [record, revision] = stored_[request.topic];
        if (request.wanted && request.revision == revision) {
            record = request.wanted;
            revision = ++last_revision_;
        }
        return {request.topic, record, revision};
    }
    /// As of the last advance(); nullptr if there is none.
    [[nodiscard]] const topics::replicas::Record* record_of(const std::string& topic) const {
        const auto found = stored_.find(topic);
        return found != stored_.end() && found->second.first ? &*found->second.first : nullptr;
    }

private:
    std::map<std::string, std::pair<std::optional<topics::replicas::Record>, std::uint64_t>> stored_;
    decltype(stored_) saved_;
    std::uint64_t last_revision_ = 0;
    std::map<NodeId, ReplicaDeed> ways_;
    std::multimap<Time, std::pair<topics::replicas::StoreRequest, std::shared_ptr<topics::replicas::StoreAnswer>>>
        requests_;
};

}  // namespace bowline::sim
