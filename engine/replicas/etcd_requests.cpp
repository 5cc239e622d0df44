#include "engine/replicas/etcd_requests.hpp"

#include <algorithm>
#include <utility>

#include "engine/errors.hpp"
#include "engine/replicas/record_json.hpp"

namespace bowline::engine {

EtcdRequests::EtcdRequests(etcd::Http& http, etcd::Gateway& gateway, std::vector<std::string> endpoints,
                           OnStray on_stray)
    : http_(http), gateway_(gateway), endpoints_(std::move(endpoints)), on_stray_(std::move(on_stray)) {}

void EtcdRequests::use(const etcd::ClusterId& cluster, const std::string& endpoint) {
    cluster_ = cluster;
    avoided_until_.clear();
    gateway_.use(endpoint);
}

void EtcdRequests::avoid(const std::string& endpoint) {
    avoided_until_[endpoint] = std::chrono::steady_clock::now() + std::chrono::seconds(10);
}

std::vector<std::string> EtcdRequests::usable_endpoints() const {
    std::vector<std::string> usable = endpoints_;
    std::erase_if(usable, [this](const std::string& it) {
        return avoided_until_.contains(it) && std::chrono::steady_clock::now() < avoided_until_.at(it);
    });
    return usable.empty() ? endpoints_ : usable;
}

std::vector<std::string> EtcdRequests::keys_of(std::span<const std::string> topics) const {
    std::vector<std::string> keys;
    for (const std::string& topic : topics) {
        keys.push_back(gateway_.record_key(topic));
    }
    return keys;
}

Result<EtcdRequests::Values> EtcdRequests::checked(Result<Values> values) {
    BOWLINE_TRY(values);
    // Another replica may have noticed first that the cluster's members have changed.
    const bool may_have_changed =
        cluster_.has_members() && std::ranges::any_of(*values, [this](const etcd::Gateway::Value& it) {
            const etcd::ClusterId named{etcd_cluster_in(it.text)};
            return named != cluster_ && named.continues(cluster_);
        });
    const Result<etcd::ClusterId> origin = gateway_.origin(may_have_changed);
    BOWLINE_TRY(origin);
    if (!origin->continues(cluster_)) {
        avoid(gateway_.endpoint());
        return on_stray_(gateway_.endpoint(), *origin);
    }
    if (origin->has_members()) {
        cluster_ = *origin;
    }
    return values;
}

/// A transaction fails as a whole. So it is repeated without the keys that have another revision.
Result<EtcdRequests::Values> EtcdRequests::swap_each(std::span<const RecordStore::Swap> swaps) {
    Values values;
    for (const RecordStore::Swap& it : swaps) {
        values.push_back({"", it.revision});
    }
    for (std::size_t open_before = SIZE_MAX;;) {
        std::vector<etcd::Gateway::Swap> open;
        std::vector<std::size_t> places;
        for (std::size_t at = 0; at != swaps.size(); ++at) {
            if (values[at].revision == swaps[at].revision) {
                open.push_back({gateway_.record_key(swaps[at].topic), swaps[at].revision, swaps[at].wanted});
                places.push_back(at);
            }
        }
        if (open.empty() || std::exchange(open_before, open.size()) == open.size()) {
            return values;
        }
        const Result<Values> found = checked(gateway_.swap(open));
        BOWLINE_TRY(found);
        for (std::size_t at = 0; at != places.size(); ++at) {
            values[places[at]] = (*found)[at];
        }
    }
}

template <typename Item, typename Call>
EtcdRequests::Outcomes EtcdRequests::in_batches(std::span<const Item> items, Call call) {
    Outcomes outcomes;
    for (std::size_t most = batch_max_; outcomes.size() != items.size();) {
        const auto batch = items.subspan(outcomes.size(), std::min(most, items.size() - outcomes.size()));
        const Result<Values> values = at_any_endpoint([&] { return call(batch); });
        const auto says = [&](const char* words) { return values.error().message.contains(words); };
        if (values) {
            for (const etcd::Gateway::Value& value : *values) {
                outcomes.emplace_back(RecordStore::Stored{value.text, value.revision});
            }
        } else if (batch.size() > 1 && says("too many operations")) {
            most = batch_max_ = batch.size() / 2;
        } else if (!says("permission denied") && !says("database space exceeded")) {
            outcomes.resize(items.size(), values.error());
        } else if (batch.size() > 1) {  // some of them may succeed alone
            most = 1;
        } else {
            outcomes.emplace_back(values.error());
        }
    }
    return outcomes;
}

Result<EtcdRequests::Values> EtcdRequests::at_any_endpoint(const std::function<Result<Values>()>& call) {
    const std::size_t tries_max = usable_endpoints().size();
    for (std::size_t tries = 1;; ++tries) {
        const std::vector<std::string> usable = usable_endpoints();
        auto at = static_cast<std::size_t>(std::ranges::find(endpoints_, gateway_.endpoint()) - endpoints_.begin());
        at += tries == 1 ? 0U : 1U;
        while (std::ranges::count(usable, endpoints_[at % endpoints_.size()]) == 0) {
            ++at;
        }
        gateway_.use(endpoints_[at % endpoints_.size()]);
        gateway_.repeat_among(usable);  // a swap may be repeated, since it succeeds at most once
        Result<Values> result = call();
        if (result) {
            return result;
        }
        http_.hang_up();
        if (tries == tries_max || http_.interrupted()) {
            Error error{result.error().kind, "etcd: " + result.error().message};
            for (const std::string& it : endpoints_) {
                error.message +=
                    std::ranges::count(usable, it) == 0 ? "; " + it + " belongs to another etcd cluster" : "";
            }
            return error;
        }
    }
}

EtcdRequests::Outcomes EtcdRequests::read(std::span<const std::string> topics) {
    return in_batches(topics,
                      [this](std::span<const std::string> batch) { return checked(gateway_.get(keys_of(batch))); });
}

EtcdRequests::Outcomes EtcdRequests::swap(std::span<const RecordStore::Swap> swaps) {
    return in_batches(swaps, [this](std::span<const RecordStore::Swap> batch) { return swap_each(batch); });
}

EtcdRequests::Outcomes EtcdRequests::try_write(std::span<const std::string> topics) {
    return in_batches(topics, [this](std::span<const std::string> batch) -> Result<Values> {
        BOWLINE_TRY(gateway_.try_put(keys_of(batch)));
        return checked(Values(batch.size()));
    });
}

}  // namespace bowline::engine
