#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "topics/replicas/local_replica.hpp"

namespace bowline::topics::replicas {

/// The replicated topic whose messages are a service's causes. It tells the epoch of a cause (R43).
class ServiceInput {
public:
    /// `results`: the name of the topic to which the service submits. Only take_reused() and on_cause() use it.
    ServiceInput(const Context& node, const std::string& results) : node_(node), results_(results) {
        node.feeds.keeps_replicated = true;
    }

    /// Empty while it is not known.
    [[nodiscard]] std::string_view name() const { return feed_ != nullptr ? feed_->name : std::string_view(); }
    /// This node's, or nullptr.
    [[nodiscard]] const LocalReplica* replica() const { return replica_; }
    /// In which the program reads it; 0 while it is not known.
    [[nodiscard]] std::uint64_t history() const { return history_; }
    /// Whether messages have been taken back since the first cause.
    [[nodiscard]] bool is_rewound() const {
        return feed_ != nullptr && (feed_->counts().rewinds != rewinds_ || is_left_behind_);
    }
    /// See ResultId::epoch. Nothing until this node's replica has that message.
    [[nodiscard]] std::optional<std::uint64_t> epoch_of(std::uint64_t cause) const;

    void set_name(std::string_view name) { given_ = name; }
    /// Finds the input if necessary. Returns false if the program has named one, and is reading it, but not so far.
    [[nodiscard]] bool on_cause(std::uint64_t cause);
    /// Once for each forced leader that the program's causes have passed, in a topic that may be the input: the first
    /// number that it may have used again.
    [[nodiscard]] std::optional<std::uint64_t> take_reused();
    /// Follows the input into a later history. `known`: the latest of which the service has results.
    void serve(std::uint64_t known = 0);

private:
    [[nodiscard]] const Feed* infer();

    const Context& node_;
    const std::string& results_;
    std::string given_;
    const Feed* feed_ = nullptr;
    const LocalReplica* replica_ = nullptr;
    std::uint64_t history_ = 0;
    std::uint64_t rewinds_ = 0;
    std::uint64_t last_cause_ = 0;  ///< it stays one that has been read, even if the program subscribes again
    std::size_t feeds_seen_ = 0;    ///< the node had so many when it last failed to infer the input
    bool is_left_behind_ = false;   ///< by a history that began while the program had no subscription
    bool is_ambiguous_ = false;
    std::uint64_t first_cause_ = UINT64_MAX;
    std::uint64_t taken_history_ = 0;  ///< by take_reused()
};

}  // namespace bowline::topics::replicas
