#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "topics/replicas/local_replica.hpp"

namespace bowline::topics::replicas {

/// The replicated topic whose messages are a service's causes. It tells the epoch of a cause (R43).
class ServiceInput {
public:
    /// `results`: the name of the topic to which the service submits. Only take_reused(), serve() and on_cause()
    /// use it.
    ServiceInput(const Context& node, const std::string& results);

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

    /// See input_id(). Before the first cause, it is that of the likely input.
    [[nodiscard]] std::uint64_t id() const { return id_; }
    /// Whether id() has changed since the last call.
    [[nodiscard]] bool take_change() { return std::exchange(has_changed_, false); }

    void set_name(std::string_view name);
    /// Finds the input if necessary. Returns false if the program has named one, and is reading it, but not so far.
    [[nodiscard]] bool on_cause(std::uint64_t cause);
    /// Once for each forced leader that the program's causes have passed, in a topic that may be the input: the first
    /// number that it may have used again.
    [[nodiscard]] std::optional<std::uint64_t> take_reused();
    /// Follows the input into a later history. `known`: the latest of which the service has results.
    void serve(std::uint64_t known = 0);

private:
    /// The replicated topics that may be the input.
    struct Candidates {
        const Feed* last = nullptr;
        std::size_t count = 0;

        [[nodiscard]] const Feed* only() const { return count == 1 ? last : nullptr; }
    };
    /// The topics in which the input is sought, in this order. Yesterday's input thus counts only if no other does.
    enum class Among : std::uint8_t {
        recent,    ///< read past the cause since the service was published, or subscribed if that was the first time
        at_cause,  ///< the cause is its last message
        subscribed,
        all,
    };
    /// Before the first cause, `cause` is empty.
    [[nodiscard]] bool is_among(Among among, const Feed& feed, std::optional<std::uint64_t> cause) const;
    [[nodiscard]] Candidates candidates(Among among, std::optional<std::uint64_t> cause) const;
    [[nodiscard]] Candidates candidates(std::optional<std::uint64_t> cause) const;
    [[nodiscard]] const Feed* infer(std::uint64_t cause);
    void warn_if_in_doubt(const Feed& input, std::uint64_t cause) const;
    /// With the inferred input, or nullptr.
    void update_id(const Feed* feed);

    const Context& node_;
    const std::string& results_;
    bool is_published_again_;
    std::string given_;
    /// Where the node's replicated topics were when the service was published.
    std::map<std::string, std::uint64_t, std::less<>> next_at_start_;
    std::uint64_t id_ = 0;
    bool has_changed_ = false;
    std::size_t feeds_at_guess_ = 0;  ///< the node had so many when it last chose the likely input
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
