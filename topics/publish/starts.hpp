#pragma once

#include <cstdint>

#include "topics/common/context.hpp"
#include "topics/publish/key_sets.hpp"
#include "topics/publish/offers.hpp"
#include "topics/publish/searches.hpp"
#include "topics/publish/subscribers.hpp"
#include "topics/publish/topic_table.hpp"

namespace bowline::topics {

/// Answers an open: states where the subscriber begins (R15, R23), and gives it a cursor or the channel.
class Starts {
public:
    Starts(TopicContext& node, TopicTable& table, Offers& offers, Subscribers& subscribers, KeySets& key_sets,
           Searches& searches)
        : node_(node),
          table_(table),
          offers_(offers),
          subscribers_(subscribers),
          key_sets_(key_sets),
          searches_(searches) {}

    /// For an open that has been checked. `now_at`: the number that kFromNow stands for, if that is not the next.
    void open(Time now, Topic& topic, PeerIndex peer, OpenFrame frame, std::uint64_t now_at = UINT64_MAX);
    /// Call before a topic without timestamps gets a record that has one, which release 0.3.0 must not be sent (R16).
    void allow_stamps(Topic& topic);

private:
    void send_epochs(const Topic& topic, PeerIndex peer, std::uint64_t serial);
    void run_cursor(const Topic& topic, PeerIndex peer, dataplane::topics::Reading reading, const KeySets::Set* keys);
    /// Returns whether the subscriber may get to use the channel.
    bool open_channel(const Topic& topic, PeerIndex peer);
    void offer_channel(const Topic& topic, PeerIndex peer, Subscriber& subscriber);

    TopicContext& node_;
    TopicTable& table_;
    Offers& offers_;
    Subscribers& subscribers_;
    KeySets& key_sets_;
    Searches& searches_;
};

}  // namespace bowline::topics
