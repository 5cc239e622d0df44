#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <memory_resource>
#include <optional>
#include <unordered_map>
#include <vector>

#include "dataplane/topics/key_set.hpp"
#include "protocol/time.hpp"
#include "topics/subscribe/conflator.hpp"
#include "topics/subscribe/feed/filter.hpp"

namespace bowline::topics {

class Feed;

/// The keys of one change, which the feeds and the peers that still need them share.
using KeyList = std::shared_ptr<const std::pmr::vector<std::uint64_t>>;

/// What a subscription leaves out: messages with other keys (R30), and superseded ones (R31). No other subscription
/// matches its topics.
struct Selection {
    Selection(std::uint64_t subscription, std::pmr::memory_resource* memory) : id(subscription), feeds(memory) {}

    const std::uint64_t id;
    std::optional<dataplane::topics::KeySet> keys;  ///< nothing: all
    KeyList all_keys;                               ///< a copy of those, made on demand and dropped at each change
    bool wants_initial_values = false;
    protocol::Duration conflate_after;  ///< 0: never
    std::uint64_t version = 0;          ///< how often keys have been added
    std::uint64_t filtered = 0;
    std::uint64_t conflated = 0;
    std::pmr::vector<Feed*> feeds;
};

/// The initial values of some keys, until the application is told that they are complete.
struct ValuesDue {
    std::uint64_t version = 0;  ///< of the key set; 0 for the keys with which reading has started
    std::uint64_t end = 0;      ///< the rest of them are among the messages below this number
    std::uint64_t missed = 0;   ///< FeedCounts::missed when they were asked for
    bool is_uncertain = false;  ///< some may be missing
};

/// One feed's part of a Selection.
struct FeedSelection {
    /// Keys that the publisher may still be filtering out.
    struct Addition {
        std::uint64_t version;
        KeyList keys;
    };
    /// Keys whose initial values have not all come.
    struct ValueJob {
        KeyList keys;
        std::uint64_t before;  ///< their later messages come in order
        ValuesDue due;
        std::size_t done = 0;
    };

    /// A message that has been taken for the application.
    struct Taken {
        std::uint64_t number = 0;
        std::uint64_t version = 0;  ///< of the key set at that time
    };

    FeedSelection(Selection& of, std::pmr::memory_resource* memory)
        : shared(of),
          filter(of.wants_initial_values),
          additions(memory),
          jobs(memory),
          newest_taken(memory),
          value(memory) {}

    /// Whether an initial value may still come.
    [[nodiscard]] bool awaits_values() const {
        return shared.wants_initial_values && (!additions.empty() || !jobs.empty());
    }

    Selection& shared;
    std::optional<Conflator> conflator;
    /// The snapshot with which reading began ends here. What it leaves out was never owed.
    std::uint64_t joined_at = 0;
    bool has_passed = false;  ///< numbers have been left out that no item may cover
    bool has_items = false;   ///< while the waiting items are counted

    FeedFilter filter;
    std::pmr::list<Addition> additions;

    std::pmr::list<ValueJob> jobs;
    std::uint64_t token = 0;  ///< of the unanswered request for the first job; 0: there is none
    std::size_t asked = 0;    ///< keys in that request
    bool is_asking = false;   ///< it awaits values, or has done so in this poll
    /// By key, meanwhile. An initial value must be newer. It may be the same if the key has since been added again.
    std::pmr::unordered_map<std::uint64_t, Taken> newest_taken;
    std::pmr::vector<std::byte> value;  ///< the pieces so far
};

}  // namespace bowline::topics
