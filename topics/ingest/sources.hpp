#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/ingest/ingest.hpp"
#include "topics/subscribe/subscribing.hpp"

namespace bowline::topics {

/// A line of an ingest that is another ingest's topic.
struct IngestSource {
    IngestLine to;
    std::uint64_t subscription = 0;  ///< with Interest::source
};

/// Gives ingests the messages of their sources. A source is read like any topic, whichever way it comes. Its items are
/// taken away before the application gets any, and each message becomes a datagram of the line.
///
/// Thread: the application's. Pure; allocates only in the constructor.
class IngestSources {
public:
    /// `sources` are in the order of their subscriptions. None of their ingests has had a datagram.
    IngestSources(TopicContext& node, Subscribing& subscribing, std::span<const IngestSource> sources,
                  std::int64_t (*wall_ns)());

    [[nodiscard]] bool empty() const { return sources_.empty(); }
    /// Removes the sources' items. Returns whether there were any.
    [[nodiscard]] bool collect();
    /// Hands those to their ingests, and calls `on_waiting(ingest)` for each that they leave with something waiting.
    template <typename OnWaiting>
    void deliver(Time now, OnWaiting&& on_waiting) {
        for (const Item& item : collected_) {
            if (Ingest& ingest = deliver(now, item); ingest.has_waiting()) {
                on_waiting(ingest);
            }
        }
    }
    /// Brings LineCounters::is_down up to date.
    void look();

private:
    struct Source : IngestSource {
        Label label = 0;  ///< of its feed, when that last had an item
    };

    Ingest& deliver(Time now, const Item& item);
    void look_at(const Source& source) const;

    TopicContext& node_;
    Subscribing& subscribing_;
    std::int64_t (*const wall_ns_)();
    std::vector<Source> sources_;
    std::vector<Item> collected_;
};

}  // namespace bowline::topics
