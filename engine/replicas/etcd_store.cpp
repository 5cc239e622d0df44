#include "engine/replicas/etcd_store.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "engine/config/etcd.hpp"
#include "engine/errors.hpp"
#include "engine/etcd/endpoints.hpp"
#include "engine/replicas/etcd_requests.hpp"
#include "engine/replicas/kept_records.hpp"
#include "engine/replicas/record_home.hpp"
#include "engine/replicas/record_json.hpp"
#include "engine/replicas/record_origin.hpp"

namespace bowline::engine {

namespace {

/// Each record names the etcd cluster for which it was written. In any other it is a copy, which replicas take for a
/// lost record. So neither a backup nor a swap that reaches a stray member makes a record there.
class EtcdRecordStore final : public RecordStore {
public:
    EtcdRecordStore(const Config& config, const std::atomic<bool>& has_history, protocol::LogSink log)
        : has_history_(has_history),
          log_(std::move(log)),
          kept_(config.journal, log_),
          timeout_(config.etcd_timeout_ns),
          endpoints_(etcd_endpoints(config)),
          http_(config),
          gateway_(config, http_),
          requests_(http_, gateway_, endpoints_.all(),
                    [this](const std::string& endpoint, const etcd::ClusterId& id) { return on_stray(endpoint, id); }) {
    }

    Outcomes read(std::span<const std::string> topics) override {
        for (const std::string& topic : topics) {
            topics_.try_emplace(topic);
        }
        if (!topics.empty() && is_search_due()) {
            search();
        }
        if (!home_) {
            return refuse(topics.size());
        }
        Outcomes outcomes = requests_.read(topics);
        for (std::size_t at = 0; at != topics.size(); ++at) {
            take(topics[at], outcomes[at]);
        }
        name_home(topics, outcomes);
        kept_.keep(topics, outcomes);
        return outcomes;
    }
    Outcomes swap(std::span<const Swap> swaps) override {
        // A replica whose swaps fail may never read.
        if (!topics_.empty() && !is_home_working() && is_search_due()) {
            search();
        }
        return home_ ? swap_at_home(swaps) : refuse(swaps.size());
    }
    Outcomes try_write(std::span<const std::string> topics) override {
        return home_ ? requests_.try_write(topics) : refuse(topics.size());
    }
    [[nodiscard]] std::string place_of(const std::string& topic) const override {
        return "etcd's key " + gateway_.record_key(topic);
    }
    void interrupt() override { http_.interrupt(); }

private:
    using Steady = std::chrono::steady_clock;

    struct Home {
        etcd::ClusterId id;
        bool has_records = false;   ///< this process has read one there
        bool has_majority = false;  ///< of the endpoints, at some time
        bool has_copies = false;
        etcd::ClusterId noted = {};  ///< by Gateway::note_home()
    };
    struct Topic {
        RecordOrigin origin;
        std::uint64_t named_revision = 0;  ///< at which name_home() has tried
    };

    [[nodiscard]] Outcomes refuse(std::size_t count) const {
        Outcomes outcomes(count, refusal_);
        return outcomes;
    }

    [[nodiscard]] std::string advice() const {
        const std::string restored = "if all of etcd was restored, delete its keys below " + gateway_.record_key("");
        return endpoints_.size() == 1 ? restored
                                      : restored +
                                            "; start the other members or, if they are gone for good, take them out of "
                                            "the setting `etcd`, and restart all replicas";
    }

    Error on_stray(const std::string& endpoint, const etcd::ClusterId& id) {
        has_met_stray_ = true;
        const std::string text =
            fmt::format("{} belongs to another etcd cluster ({}) than the replicas' records ({}); {}; {}", endpoint,
                        id.text, requests_.cluster().text, etcd::kAdviceOnStray, advice());
        if (std::exchange(reported_[endpoint], id) != id) {
            log_(protocol::LogLevel::warning, text);
        }
        return system_error(text);
    }

    /// Notes an answer of the home, and turns a copy into no record.
    void take(const std::string& name, Result<Stored>& stored) {
        if (!stored) {
            return;
        }
        home_->id = requests_.cluster();
        if (topics_[name].origin.on_answer(home_->id, {etcd_cluster_in(stored->text)}, stored->revision)) {
            home_->has_records = true;
        } else if (stored->revision != 0) {
            stored = Stored();
            if (!std::exchange(home_->has_copies, true)) {
                log_(protocol::LogLevel::warning,
                     fmt::format("{} has records that were written in another etcd cluster, so they count as lost; if "
                                 "all of etcd was restored, start all replicas; {}",
                                 gateway_.endpoint(), etcd::kAdviceOnStray));
            }
        }
        has_met_stray_ = false;
        answered_at_ = home_->has_records ? Steady::now() : answered_at_;
    }

    Outcomes swap_at_home(std::span<const Swap> swaps) {
        std::vector<Swap> named;
        for (const Swap& it : swaps) {
            const std::uint64_t revision = topics_[it.topic].origin.revision_to_swap(home_->id, it.revision);
            named.push_back({it.topic, revision, with_etcd_cluster(it.wanted, home_->id.text)});
        }
        Outcomes outcomes = requests_.swap(named);
        for (std::size_t at = 0; at != swaps.size(); ++at) {
            take(swaps[at].topic, outcomes[at]);
        }
        return outcomes;
    }

    /// Writes the home's present id into the records that lack it, so that later backups have it.
    void name_home(std::span<const std::string> topics, Outcomes& outcomes) {
        std::vector<Swap> swaps;
        std::vector<std::size_t> places;
        bool has_noted = home_->noted == home_->id;
        for (std::size_t at = 0; at != topics.size(); ++at) {
            const Result<Stored>& stored = outcomes[at];
            if (!stored || stored->revision == 0) {
                continue;
            }
            if (!std::exchange(has_noted, true)) {
                // A user who may not write the note does without it.
                const Result<void> noted = gateway_.note_home(home_->id, topics[at]);
                home_->noted = noted || noted.error().kind == Error::Kind::configuration ? home_->id : home_->noted;
            }
            const std::string named = etcd_cluster_in(stored->text);
            if (named != home_->id.text && (named.empty() || home_->id.has_members()) && read_record(stored->text) &&
                std::exchange(topics_[topics[at]].named_revision, stored->revision) != stored->revision) {
                swaps.push_back({topics[at], stored->revision, stored->text});
                places.push_back(at);
            }
        }
        const Outcomes swapped = swap_at_home(swaps);
        for (std::size_t at = 0; at != places.size(); ++at) {
            if (swapped[at]) {
                outcomes[places[at]] = swapped[at];
            }
        }
    }

    [[nodiscard]] bool is_home_working() const { return home_ && home_->has_records && !has_met_stray_; }
    [[nodiscard]] bool is_search_due() const {
        const Steady::duration since = Steady::now() - searched_at_;
        return is_home_working() ? !home_->has_majority && since >= std::chrono::seconds(5)
                                 : since >= std::chrono::milliseconds(250);
    }

    void use(const etcd::ClusterId& id) {
        const auto& clusters = endpoints_.clusters();
        const auto own = std::ranges::find(clusters, id, &etcd::Endpoints::Cluster::id);
        requests_.use(id, own != clusters.end() ? own->endpoints.front() : endpoints_.all().front());
        for (const etcd::Endpoints::Cluster& other : clusters) {
            if (!other.id.continues(id)) {
                std::ranges::for_each(other.endpoints, [this](const std::string& it) { requests_.avoid(it); });
            }
        }
    }

    [[nodiscard]] std::vector<std::string> topic_names() const {
        std::vector<std::string> names;
        for (const auto& topic : topics_) {
            names.push_back(topic.first);
        }
        return names;
    }

    Result<HomeCandidate> examine(const etcd::Endpoints::Cluster& cluster) {
        const std::vector<std::string> names = topic_names();
        use(cluster.id);
        const Outcomes outcomes = requests_.read(names);
        if (std::ranges::none_of(outcomes, [](const Result<Stored>& it) { return it.has_value(); })) {
            return outcomes.front().error();
        }
        HomeCandidate found{.id = cluster.id,
                            .endpoints = cluster.endpoints.size(),
                            .is_largest = endpoints_.disagreement(cluster.endpoints.front()).empty()};
        for (std::size_t at = 0; at != names.size(); ++at) {
            const Result<Stored>& stored = outcomes[at];
            found.versions.emplace_back();
            if (!stored || stored->revision == 0) {
                continue;
            }
            const etcd::ClusterId named{etcd_cluster_in(stored->text)};
            if (!named.text.empty() && !cluster.id.continues(named)) {
                found.has_copy = true;
                continue;
            }
            (named.text.empty() ? found.has_unnamed : found.has_own) = true;
            found.is_former = found.is_former || kept_.has_moved(names[at], stored->text, cluster.id);
            if (const auto record = read_record(stored->text)) {
                found.versions.back() = {record->epoch, record->version};
            }
        }
        if (!found.has_own && !endpoints_.has_majority()) {
            gateway_.repeat_among(cluster.endpoints);
            const Result<etcd::Gateway::HomeNote> note = gateway_.home_note();
            found.is_prepared = note && note->home && (cluster.id.continues(*note->home) || !note->has_records);
        }
        return found;
    }

    /// Asks all endpoints, and chooses the home anew.
    void search() {
        http_.hang_up();  // one endpoint may stand for several members
        // A failover may be waiting for this thread.
        const auto answers = gateway_.ask_clusters(endpoints_.all(), !is_home_working());
        endpoints_.update(answers);
        if (!answers.back()) {
            refusal_ = Error{answers.back().error().kind, "etcd: " + answers.back().error().message};
        }
        std::erase_if(unreadable_until_, [](const auto& it) { return it.second <= Steady::now(); });
        std::vector<HomeCandidate> candidates;
        for (const etcd::Endpoints::Cluster& cluster : endpoints_.clusters()) {
            if (is_home_working() && unreadable_until_.contains(cluster.id.text) && !cluster.id.continues(home_->id) &&
                cluster.endpoints.size() == 1) {
                continue;  // a member without a quorum takes the whole timeout each time
            }
            if (Result<HomeCandidate> candidate = examine(cluster)) {
                candidates.push_back(*std::move(candidate));
            } else {
                refusal_ = candidate.error();
                unreadable_until_[cluster.id.text] = Steady::now() + std::chrono::minutes(1);
            }
            if (candidates.size() == 1 && &cluster == &endpoints_.clusters().front()) {
                refusal_ = system_error(
                    fmt::format("etcd: {} may belong to another etcd cluster than the replicas' records; {}",
                                cluster.endpoints.front(), advice()));
            }
        }
        searched_at_ = Steady::now();
        const bool has_read =
            std::ranges::any_of(topics_, [](const auto& it) { return it.second.origin.has_had_record(); });
        const HomeCandidate* const chosen =
            choose_home(candidates, {.endpoints = endpoints_.size(),
                                     .home = home_ && home_->has_records ? std::optional(home_->id) : std::nullopt,
                                     .has_history = has_history_ || has_read,
                                     .has_waited = searched_at_ - answered_at_ >= timeout_});
        const Result<void> trusted = chosen != nullptr ? rule_out_former_home(*chosen) : Result<void>();
        if (!trusted) {
            refusal_ = trusted.error();
        }
        settle(trusted ? chosen : nullptr);
    }

    /// Unless most endpoints speak for a cluster, only the kept records show that it is not a former home.
    Result<void> rule_out_former_home(const HomeCandidate& chosen) {
        if (2 * chosen.endpoints > endpoints_.size() || (home_ && chosen.id.continues(home_->id))) {
            return {};
        }
        if (const Result<void> checked = kept_.check(topic_names()); !checked) {
            return system_error(fmt::format(
                "etcd: this node waits for more of etcd's members, because it cannot tell whether the records have "
                "left {} for another etcd cluster: {}",
                chosen.id.text, checked.error().message));
        }
        return {};
    }

    void settle(const HomeCandidate* chosen) {
        if (chosen != nullptr) {
            if (!home_ || !chosen->id.continues(home_->id)) {
                if (home_ && home_->has_records) {
                    log_(protocol::LogLevel::warning,
                         fmt::format("the replicas' records were in the etcd cluster {}, which {} has replaced",
                                     home_->id.text, chosen->id.text));
                }
                home_ = Home{.id = chosen->id};
            }
            home_->id = chosen->id.has_members() ? chosen->id : home_->id;
            home_->has_majority = home_->has_majority || 2 * chosen->endpoints > endpoints_.size();
        } else if (home_ && !home_->has_records) {
            home_.reset();
        }
        if (home_) {
            use(home_->id);
        }
    }

    const std::atomic<bool>& has_history_;
    const protocol::LogSink log_;
    KeptRecords kept_;
    const std::chrono::nanoseconds timeout_;
    etcd::Endpoints endpoints_;
    etcd::Http http_;
    etcd::Gateway gateway_;
    EtcdRequests requests_;
    std::optional<Home> home_;
    Error refusal_ = system_error("etcd has not answered yet");  ///< why there is no home
    std::map<std::string, Topic> topics_;
    std::map<std::string, etcd::ClusterId> reported_;  ///< by endpoint
    /// The clusters that a search could not read. One of them may come back with later records.
    std::map<std::string, Steady::time_point> unreadable_until_;
    bool has_met_stray_ = false;                      ///< since the home's last answer
    Steady::time_point answered_at_ = Steady::now();  ///< by a home that has records
    Steady::time_point searched_at_;
};

}  // namespace

std::unique_ptr<RecordStore> make_etcd_store(const Config& config, const std::atomic<bool>& has_history,
                                             protocol::LogSink log) {
    return std::make_unique<EtcdRecordStore>(config, has_history, std::move(log));
}

}  // namespace bowline::engine
