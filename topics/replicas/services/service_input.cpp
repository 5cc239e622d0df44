#include "topics/replicas/services/service_input.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/mutant.hpp"
#include "topics/replicas/services/last_results.hpp"

namespace bowline::topics::replicas {
namespace {

std::uint64_t next_of(const Feed& feed) { return feed.has_started() ? feed.next() : feed.position.next(); }

}  // namespace

ServiceInput::ServiceInput(const Context& node, const std::string& results)
    : node_(node), results_(results), is_published_again_(!node.common->service_topics.insert(results).second) {
    node.feeds.keeps_replicated = true;
    for (const Feed& feed : node_.feeds.all()) {
        if (feed.is_replicated) {
            next_at_start_.emplace(feed.name, next_of(feed));
        }
    }
}

std::optional<std::uint64_t> ServiceInput::epoch_of(std::uint64_t cause) const {
    if (protocol::mutated("r43_cause_without_epoch")) {
        return 0;
    }
    if (replica_ == nullptr) {
        return history_;
    }
    const ReplicaLog& log = replica_->log();
    if (cause > log.committed() || log.epochs().empty() || !survives(log.summary().histories(), history_, cause)) {
        return replica_->standing().takes_part ? std::nullopt : std::optional(history_);
    }
    return protocol::mutated("r43_cause_by_history") ? history_ + 1
           : cause < log.epochs().front().first      ? history_
                                                     : epoch_at(log.epochs(), cause).epoch;
}

/// A program may cancel its subscription until its results have found room, and would then never hear of a rewind.
void ServiceInput::serve(std::uint64_t known) {
    if (first_cause_ == UINT64_MAX && feeds_at_guess_ != node_.feeds.replicated_count()) {
        feeds_at_guess_ = node_.feeds.replicated_count();
        update_id(candidates(std::nullopt).only());  // so that the first result need not wait for the leader's answer
    }
    if (feed_ == nullptr || is_rewound()) {
        return;
    }
    if (feed_->subscription() != 0) {
        history_ = feed_->has_started() ? feed_->epoch() : history_;
    } else if (replica_ == nullptr || !replica_->standing().takes_part) {
        is_left_behind_ = known > history_;
    } else if (const Summary& summary = replica_->log().summary(); summary.history() > history_) {
        is_left_behind_ = !survives(summary.histories(), history_, last_cause_);
        history_ = is_left_behind_ ? history_ : summary.history();
    }
}

std::optional<std::uint64_t> ServiceInput::take_reused() {
    for (const LocalReplica* const replica : node_.common->replicas) {
        const Epochs& histories = replica->log().summary().histories();
        if ((replica == replica_ || (is_ambiguous_ && replica->settings().topic != results_)) && histories.size() > 1 &&
            histories.back().epoch > taken_history_ && histories.back().first >= first_cause_) {
            taken_history_ = histories.back().epoch;
            return histories.back().first;
        }
    }
    return std::nullopt;
}

void ServiceInput::set_name(std::string_view name) {
    given_ = name;
    update_id(nullptr);
}

void ServiceInput::update_id(const Feed* feed) {
    const std::uint64_t id = !given_.empty() ? input_id(given_) : feed != nullptr ? input_id(feed->name) : 0;
    has_changed_ = std::exchange(id_, id) != id || has_changed_;
}

bool ServiceInput::is_among(Among among, const Feed& feed, std::optional<std::uint64_t> cause) const {
    const bool is_subscribed = feed.subscription() != 0;
    const std::uint64_t next = next_of(feed);
    const auto known = next_at_start_.find(std::string_view(feed.name));
    const std::uint64_t start = known != next_at_start_.end() ? known->second : 0;
    switch (among) {
        case Among::recent:
            return (is_subscribed && !is_published_again_) ||
                   (cause ? start <= *cause && *cause < next : is_subscribed && (start == 0 || start != next));
        case Among::at_cause:
            return is_subscribed && cause && *cause + 1 == next;
        case Among::subscribed:
            return is_subscribed;
        case Among::all:
            break;
    }
    return true;
}

/// Once the program has loaded any snapshot, only such topics count. Of those, the subscribed ones come first.
ServiceInput::Candidates ServiceInput::candidates(Among among, std::optional<std::uint64_t> cause) const {
    const auto counts = [&](std::string_view topic) {
        const Feed* const feed = node_.feeds.find_replicated(topic);
        return feed != nullptr ? is_among(among, *feed, cause) : among == Among::all;
    };
    const auto has_loaded = [&](std::string_view topic) {
        return std::ranges::any_of(node_.common->replicas, [&](const LocalReplica* it) {
            return it->loaded_results() && (topic.empty() || it->settings().topic == topic) &&
                   counts(it->settings().topic);
        });
    };
    const bool has_loaded_any = has_loaded({});
    Candidates found;
    Candidates subscribed;
    for (const Feed& feed : node_.feeds.all()) {
        if (feed.is_replicated && std::string_view(feed.name) != results_ && counts(feed.name) &&
            has_loaded(feed.name) == has_loaded_any) {
            found = {&feed, found.count + 1};
            subscribed = feed.subscription() != 0 ? Candidates{&feed, subscribed.count + 1} : subscribed;
        }
    }
    return subscribed.count != 0 ? subscribed : found;
}

ServiceInput::Candidates ServiceInput::candidates(std::optional<std::uint64_t> cause) const {
    for (const Among among : {Among::recent, Among::at_cause, Among::subscribed}) {
        if (const Candidates found = candidates(among, cause); found.count != 0) {
            return found;
        }
    }
    return candidates(Among::all, cause);
}

const Feed* ServiceInput::infer(std::uint64_t cause) {
    const Candidates found = candidates(cause);
    if (found.count > 1 && !std::exchange(is_ambiguous_, true)) {
        node_.warn(results_,
                   "this node reads several replicated topics, so its service may lose results after a forced "
                   "leader or a change of input; name the topic of its causes with set_input");
    }
    if (const Feed* const input = found.only(); input != nullptr && cause < next_of(*input)) {
        warn_if_in_doubt(*input, cause);
    }
    return found.only();
}

void ServiceInput::warn_if_in_doubt(const Feed& input, std::uint64_t cause) const {
    if (input.subscription() != 0 && is_among(Among::recent, input, cause)) {
        return;
    }
    for (const Feed& other : node_.feeds.all()) {
        if (other.is_replicated && &other != &input && std::string_view(other.name) != results_ &&
            other.subscription() != 0 && cause < next_of(other)) {
            return node_.warn(results_, fmt::format("its service takes '{}' for its input, but this node has also read "
                                                    "message {} of '{}'; if that is the cause, results may be lost, so "
                                                    "name the topic of the causes with set_input",
                                                    std::string_view(input.name), cause, std::string_view(other.name)));
        }
    }
}

bool ServiceInput::on_cause(std::uint64_t cause) {
    first_cause_ = std::min(first_cause_, cause);
    const Feed* feed = feed_;
    if (feed == nullptr && !given_.empty()) {
        feed = node_.feeds.find_replicated(given_);
    } else if (feed == nullptr && feeds_seen_ != node_.feeds.replicated_count()) {
        feed = infer(cause);
    }
    const std::uint64_t next = feed == nullptr ? 0 : next_of(*feed);
    if (cause >= next && (feed_ == nullptr || (feed_->has_started() && cause != last_cause_))) {
        if (given_.empty()) {  // its causes are other numbers
            feeds_seen_ = feed == nullptr || next != 0 ? node_.feeds.replicated_count() : 0;
            feed_ = nullptr;
            replica_ = nullptr;
            history_ = 0;
            update_id(nullptr);
        }
        return given_.empty() || feed_ == nullptr;
    }
    if (std::exchange(feed_, feed) == nullptr) {
        const auto own = std::ranges::find_if(node_.common->replicas,
                                              [this](const auto* it) { return it->settings().topic == name(); });
        replica_ = own != node_.common->replicas.end() ? *own : nullptr;
        history_ = feed->has_started() ? feed->epoch() : feed->position.epoch();
        rewinds_ = feed->counts().rewinds;
        update_id(feed);
    }
    last_cause_ = cause;
    serve();
    return true;
}

}  // namespace bowline::topics::replicas
