#include "tests/mixed/oracle/replica_set.hpp"

#include <algorithm>
#include <set>

#include <nlohmann/json.hpp>

namespace bowline::mixed {
namespace {

std::string with_commas(const std::vector<std::string>& names) {
    std::string all;
    for (const std::string& name : names) {
        all += all.empty() ? name : "," + name;
    }
    return all;
}

/// With `replicas_in_memory`, a topic stops once all its in-sync replicas have crashed.
bool may_crash_all_in_sync(std::uint64_t seed) {
    const Plan plan = Plan::draw(seed);  // the whole plan, so that shrinking does not change the setting
    const auto is_crash = [](const auto& named) {
        return named.second.is_any_of({Fault::Kind::crash, Fault::Kind::power_cut});
    };
    return plan.has("forced_leader") ||
           (plan.faults.size() > 1 && std::any_of(plan.faults.begin(), plan.faults.end(), is_crash));
}

}  // namespace

ReplicaSet::ReplicaSet(Feature& feature)
    : run(feature.run),
      members(run.plan().replicas.begin(), run.plan().replicas.end()),
      is_group(feature.random.percent(60)),
      feature_(feature),
      in_sync_min_(feature.random.percent(15) ? 2 : 0),
      is_in_memory_(feature.random.percent(25) && !may_crash_all_in_sync(run.plan().seed)),
      takeovers_(feature.counter("takeovers")) {
    run.at(kFaultsBegin, [this] { survey(); });
}

void ReplicaSet::add_topic(const std::string& topic) {
    topics_.push_back(topic);
    for (const std::string& member : members) {
        configure(run.node(member).config);
    }
}

void ReplicaSet::configure(Config& config, const std::string& spare) const {
    config.replicas.clear();
    for (const std::string& topic : topics_) {
        const bool has_spare = !spare.empty() && (is_group || topic == topics_.front());
        config.replicas.push_back(text(topic, "=", with_commas(run.plan().replicas), has_spare ? "," + spare : ""));
    }
    if (is_group && topics_.size() > 1) {
        config.replica_groups = {"desk=" + with_commas(topics_)};
    }
    if (is_in_memory_) {
        config.replicas_in_memory = topics_;
    }
    config.in_sync_min = in_sync_min_;
    config.replica_keys_max = 16;
}

std::size_t ReplicaSet::in_sync_min() const {
    const std::size_t count = run.plan().replicas.size();
    const std::size_t automatic = count == 2 ? 1 : count / 2 + 1;
    return in_sync_min_ != 0 ? in_sync_min_ : automatic;
}

void ReplicaSet::on_leadership_gained(const std::string& node, const Event& event) {
    std::map<std::uint64_t, Leadership>& leaders = leaders_[std::string(event.topic())];
    takeovers_ += leaders.empty() ? 0U : 1U;
    if (const auto [earlier, is_new] = leaders.insert({event.last, {node, run.now()}}); !is_new) {
        feature_.fail(Rule::delivery, "an epoch has two leaders",
                      text(event.topic(), ": ", earlier->second.node, " and ", node));
    }
}

std::string ReplicaSet::leader_at(const std::string& topic, Time time) const {
    std::string leader;
    if (leaders_.contains(topic)) {
        for (const auto& [epoch, leadership] : leaders_.at(topic)) {
            leader = leadership.since <= time ? leadership.node : leader;
        }
    }
    return leader;
}

bool ReplicaSet::has_led_during(const std::string& node, const Fault& fault) const {
    for (const auto& [topic, leaders] : leaders_) {
        for (const auto& [epoch, leadership] : leaders) {
            if (leadership.since <= fault.end && leader_at(topic, std::max(leadership.since, fault.begin)) == node) {
                return true;
            }
        }
    }
    return false;
}

ReplicaView ReplicaSet::view(const std::string& topic) const {
    return views_.contains(topic) ? views_.at(topic) : ReplicaView();
}

bool ReplicaSet::is_healthy(const std::string& node) const {
    return run.node(node).process != nullptr && run.faults().last_end([&](const Fault& fault) {
        return fault.node == node && fault.kind != Fault::Kind::operation;
    }) != kNever;
}

CommandAnswer ReplicaSet::ask(const std::string& node, const std::map<std::string, std::string>& request) {
    const std::string question = nlohmann::json(request).dump();
    const std::string reply = run.world().ctl(node, question);
    run.trace(text(node, " answers ", question, " with ", reply));
    const nlohmann::json answer = nlohmann::json::parse(reply);
    CommandAnswer parsed{.error = answer.value("error", "")};
    for (const nlohmann::json& topic : answer.value("topics", nlohmann::json::array())) {
        ReplicaView& row = parsed.topics[topic.at("name").get<std::string>()];
        row.leader = topic.at("leader").is_null() ? "" : topic.at("leader").get<std::string>();
        row.committed = topic.at("committed").get<std::uint64_t>();
        row.snapshot = topic.at("snapshot").get<std::uint64_t>();
        for (const nlohmann::json& replica : topic.at("replicas")) {
            if (replica.at("in_sync").get<bool>()) {
                row.in_sync.insert(replica.at("name").get<std::string>());
            }
        }
    }
    return parsed;
}

/// A follower stays out for at most as long as it has kept failing. A leader's faults may have made it fail too.
Time ReplicaSet::back_in_sync_at(const Fault& fault) const {
    Time first = fault.begin;
    std::size_t count = 0;
    for (const Fault& other : run.faults().all()) {
        const bool concerns_it = other.node == fault.node || other.other == fault.node || other.node == fault.other ||
                                 has_led_during(other.node, other) || has_led_during(fault.node, fault);
        if (has(other.node) && other.begin <= fault.begin && concerns_it) {
            first = std::min(first, other.begin);
            ++count;
        }
    }
    const bool fails_once =
        count == 1 &&
        (fault.ends_process() || fault.is_any_of({Fault::Kind::pause, Fault::Kind::isolation, Fault::Kind::data_cut}));
    return fault.end + kRejoinWithin + (fails_once ? Duration() : fault.end - first);
}

bool ReplicaSet::is_done() const {
    const std::deque<Fault>& all = run.faults().all();
    return std::all_of(all.begin(), all.end(), [this](const Fault& fault) {
        return !has(fault.node) || fault.end == kNever || back_in_sync_at(fault) <= run.now();
    });
}

void ReplicaSet::check_end() {
    const std::set<std::string> original(run.plan().replicas.begin(), run.plan().replicas.end());
    for (const std::string& topic : topics_) {
        const ReplicaView last = ask(leader_at(topic, run.now()), {{"command", "replicas"}}).topics.at(topic);
        if (last.in_sync != (is_group || topic == topics_.front() ? members : original)) {
            feature_.fail(Rule::progress, "the in-sync set does not recover",
                          text(topic, " has ", last.in_sync.size()));
        }
    }
}

void ReplicaSet::survey() {
    constexpr Duration kEvery = 100ms;
    if (run.faults().lasting().size() == 1 && run.now() > run.faults().last_change() + kGoOnWithin / 3) {
        // A replica that has just started may not have met the leader, so the next one is asked.
        const auto lacks_leader = [this](const std::string& topic) { return view(topic).leader.empty(); };
        views_.clear();
        for (const std::string& replica : run.plan().replicas) {
            if (is_healthy(replica) && std::any_of(topics_.begin(), topics_.end(), lacks_leader)) {
                views_ = ask(replica, {{"command", "replicas"}}).topics;
            }
        }
        for (const auto& [topic, seen] : views_) {
            if (!seen.in_sync.empty() && seen.in_sync.size() < in_sync_min() && !was_forced(topic)) {
                feature_.fail(Rule::delivery, "the in-sync set is smaller than in_sync_min", topic);
            }
        }
    }
    if (run.now() < kFaultsEnd) {
        run.at(run.now() + kEvery, [this] { survey(); });
    }
}

}  // namespace bowline::mixed
