#pragma once

#include <cstddef>
#include <span>

#include "topics/common/context.hpp"
#include "topics/subscribe/endings.hpp"
#include "topics/subscribe/feed_table.hpp"
#include "topics/subscribe/intake.hpp"
#include "topics/subscribe/opener.hpp"
#include "topics/subscribe/selector.hpp"
#include "topics/subscribe/shared_logs.hpp"

namespace bowline::topics {

/// Copies from the logs in this process's memory to a buffer, which lasts until the items are released. It takes the
/// figures' lock only to change a feed's state.
class LogReader {
public:
    LogReader(TopicContext& node, FeedTable& feeds, SharedLogs& shared_logs, Selector& selector, Intake& intake,
              Opener& opener, Endings& endings)
        : node_(node),
          feeds_(feeds),
          shared_logs_(shared_logs),
          selector_(selector),
          intake_(intake),
          opener_(opener),
          endings_(endings) {}

    void read_all(std::span<std::byte> buffer);
    /// Reads on in one log whose messages wait to be conflated. Returns whether there was one that had more.
    bool read_conflated(std::span<std::byte> buffer);

private:
    bool read(Feed& feed, std::span<std::byte>& buffer, std::size_t share);

    TopicContext& node_;
    FeedTable& feeds_;
    SharedLogs& shared_logs_;
    Selector& selector_;
    Intake& intake_;
    Opener& opener_;
    Endings& endings_;
};

}  // namespace bowline::topics
