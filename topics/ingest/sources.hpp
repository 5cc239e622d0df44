#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/ingest/ingest.hpp"
#include "topics/ingest/source_losses.hpp"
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
/// A source that would fill its ingest's buffer keeps its messages, and the node's other topics are read meanwhile.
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
        for (std::span rest(collected_); !rest.empty(); rest = rest.subspan(1)) {
            if (Ingest* const ingest = rest.front().label != 0 ? &deliver_first(now, rest) : nullptr;
                ingest != nullptr && ingest->has_waiting()) {
                on_waiting(*ingest);
            }
        }
    }
    /// Reads on where an ingest has room again. Call before the ingests are served. Returns when to call it again.
    [[nodiscard]] Time read_on(Time now);
    /// Brings LineCounters::is_down up to date, and reports the losses that no other line has covered.
    void look(Time now);
    /// Reports the losses that are still in doubt.
    void stop();

private:
    struct Source : IngestSource {
        Label label = 0;         ///< of its feed, when that last had an item
        bool is_paused = false;  ///< its feed is closed until its ingest has room
        SourceLosses losses = {};
    };

    Ingest& deliver_first(Time now, std::span<Item> items);
    /// Pauses the feed, and clears the label of its `items`. False if it cannot.
    bool pause(Source& source, std::span<Item> items);
    static void on_event(Source& source, const Item& event);
    /// Reports or forgets the source's loss, unless it is too early to tell.
    void judge_loss(Time now, Source& source);
    [[nodiscard]] SourceLosses::Cover cover_by_own_lines(Time now, Ingest& ingest,
                                                         const SourceLosses::Loss& loss) const;
    void look_at(const Source& source) const;

    TopicContext& node_;
    Subscribing& subscribing_;
    std::int64_t (*const wall_ns_)();
    std::int64_t started_ns_ = 0;  ///< since 1970
    std::vector<Source> sources_;
    std::vector<Item> collected_;
};

}  // namespace bowline::topics
