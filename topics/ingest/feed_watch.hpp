#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/ingest/ingest.hpp"

namespace bowline::topics {

/// Tells the readers of live ingests what no datagram shows: that the lines have fallen silent, and that the node has
/// dropped datagrams without numbers. It is meant to look once a second.
///
/// Thread: the application's. Pure; allocates only in the constructor.
class FeedWatch {
public:
    /// It leaves out those without IngestSettings::silence.
    FeedWatch(TopicContext& node, std::span<Ingest* const> live);

    [[nodiscard]] bool empty() const { return watched_.empty(); }
    void look(Time now);
    /// Reports the drops that it has not reported yet.
    void stop();

private:
    struct Watched {
        Ingest* ingest = nullptr;
        std::uint64_t heard = UINT64_MAX;  ///< datagrams, at the last look
        Time heard_at = {};                ///< the look that has found that number
        bool was_quiet = false;            ///< a look since then has found no more
        bool is_silent = false;
        std::uint32_t silences = 0;  ///< so far
        std::uint64_t told_drops = 0;
    };

    void look_for_silence(Time now, Watched& it);
    void tell_subscribers(const Watched& it);

    TopicContext& node_;
    std::vector<Watched> watched_;
};

}  // namespace bowline::topics
