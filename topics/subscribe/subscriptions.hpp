#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/subscribe/feed/position.hpp"

namespace bowline::topics {

struct Position {
    std::string publisher;
    std::string topic;
    std::uint64_t epoch = 0;
    std::uint64_t next = 1;
};

/// A position that a subscription was given, or has been told that it is owed. That of a feed or a bookmark replaces
/// it.
struct GivenPosition {
    std::uint64_t epoch = 0;
    std::uint64_t next = 1;
    Tail tail = Tail::open;
};

using TopicOfPublisher = std::pair<std::string_view, std::string_view>;  ///< the publisher comes first
struct ByPublisherAndTopic {
    using is_transparent = void;
    bool operator()(TopicOfPublisher one, TopicOfPublisher other) const { return one < other; }
};
using GivenPositions = std::map<std::pair<std::string, std::string>, GivenPosition, ByPublisherAndTopic>;

struct Interest {
    std::string pattern;
    bool from_first = false;
    bool wants_latest = false;
    std::vector<Position> positions;  ///< Subscriptions::add() moves them to `given`
    bool wants_replay = false;
    std::optional<std::int64_t> since = {};  ///< in ns since 1970; instead of `from_first`, where there is a journal
    bool holds_until_stored = false;         ///< progress covers only what the application has marked as stored
    std::optional<std::vector<std::uint64_t>> keys = {};  ///< subscribe() empties the list; see Selections
    bool wants_initial_values = false;
    Duration conflate_after = {};   ///< 0: never. Otherwise `wants_latest` is set
    bool remembers_epochs = false;  ///< of journals, to be rewound only to where two histories part (R23)
    bool reports_values = false;    ///< the application is told when its initial values are complete
    Time made = {};                 ///< subscribe() sets it
    bool wants_closed = false;      ///< also the topics in journals that were closed before it was made
    GivenPositions given = {};
    /// The publishers of its `positions`, until each has said which topics were closed since.
    std::set<std::string, std::less<>> resumes_with = {};
    std::set<std::string, std::less<>> answered_by = {};  ///< the publishers that have answered for `wants_closed`
    /// Set if an ingest has made it, for that publisher's topic alone. The application gets nothing of that feed.
    std::string source = {};
    std::optional<PeerIndex> only_from = {};  ///< it ignores the offers of other publishers

    [[nodiscard]] bool selects() const { return keys || conflate_after != Duration(); }
};

/// What the application has subscribed to.
class Subscriptions {
public:
    [[nodiscard]] const std::map<std::uint64_t, Interest>& all() const { return all_; }
    /// nullptr if it has been cancelled.
    [[nodiscard]] Interest* find(std::uint64_t id) { return all_.contains(id) ? &all_.at(id) : nullptr; }
    /// A number that no subscription, open or request has had. It is not 0.
    std::uint64_t next_serial() { return ++last_serial_; }
    const Interest& add(std::uint64_t id, Interest interest);
    bool erase(std::uint64_t id) { return all_.erase(id) != 0; }
    /// Sets Interest::reports_values.
    void report_values(std::uint64_t id) {
        if (Interest* const interest = find(id)) {
            interest->reports_values = true;
        }
    }
    /// The node is stopping, and reads nothing any more.
    void leave() { has_left_ = true; }
    [[nodiscard]] bool has_left() const { return has_left_; }

    /// The application's subscription that a topic of that name follows; 0: none.
    [[nodiscard]] std::uint64_t earliest_for(std::string_view name) const;
    /// The same, but 0 once the node is stopping.
    [[nodiscard]] std::uint64_t reader_of(std::string_view name) const { return has_left_ ? 0 : earliest_for(name); }
    /// The same for one publisher's topic, which may be an ingest's source.
    [[nodiscard]] std::uint64_t reader_of(std::string_view publisher, std::string_view name) const;
    [[nodiscard]] bool is_of_ingest(std::uint64_t id) const { return id != 0 && id <= last_of_ingest_; }
    /// Whether any subscription that matches the name has Interest::holds_until_stored.
    [[nodiscard]] bool holds_until_stored(std::string_view name) const;
    [[nodiscard]] bool reports_values(std::uint64_t id) const;
    /// nullptr if the subscription has none, or has been cancelled.
    [[nodiscard]] GivenPosition* given(std::uint64_t id, std::string_view publisher, std::string_view topic);
    /// Adds or replaces one, unless the subscription has been cancelled.
    void give(std::uint64_t id, const Position& position, Tail tail);
    /// Replaces the position that subscriptions were given for the same publisher and topic.
    void replace_given(const Position& last);
    void erase_given(std::string_view publisher, std::string_view topic);
    /// A position in a replicated topic that another node has stored is as good as this node's own.
    void adopt_position(std::uint64_t id, std::string_view topic, std::string_view own_name);
    void check_invariants() const;

private:
    std::map<std::uint64_t, Interest> all_;
    std::uint64_t last_serial_ = 0;
    std::uint64_t last_of_ingest_ = 0;  ///< those come before all of the application's
    bool has_left_ = false;
};

}  // namespace bowline::topics
