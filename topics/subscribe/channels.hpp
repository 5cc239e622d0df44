#pragma once

#include "topics/common/context.hpp"
#include "topics/subscribe/feed_table.hpp"
#include "topics/subscribe/intake.hpp"

namespace bowline::topics {

/// The feeds whose publisher has a multicast channel. The worker decides which packets they get, and when.
class Channels {
public:
    Channels(TopicContext& node, FeedTable& feeds, Intake& intake) : node_(node), feeds_(feeds), intake_(intake) {}

    void on_source(PeerIndex peer, const SourceFrame& frame);
    void on_cast(PeerIndex peer, const CastFrame& frame);
    void on_uncast(PeerIndex peer, const UncastFrame& frame);
    /// A frame that has come by a channel. False if it is malformed.
    bool on_data(PeerIndex peer, const Frame& frame);
    void leave_groups(Feed& feed);

private:
    /// nullptr unless the topic has a feed that could listen to a channel.
    [[nodiscard]] Feed* feed_for_channel(PeerIndex peer, TopicId topic) const;

    TopicContext& node_;
    FeedTable& feeds_;
    Intake& intake_;
};

}  // namespace bowline::topics
