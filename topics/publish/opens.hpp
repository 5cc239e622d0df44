#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <utility>

#include "topics/common/context.hpp"
#include "topics/publish/key_sets.hpp"
#include "topics/publish/offers.hpp"
#include "topics/publish/searches.hpp"
#include "topics/publish/starts.hpp"
#include "topics/publish/subscribers.hpp"
#include "topics/publish/topic_table.hpp"

namespace bowline::topics {

/// Checks the opens and closes of subscribers, and decides whether an open is answered now or later.
class Opens {
public:
    Opens(TopicContext& node, TopicTable& table, Offers& offers, Subscribers& subscribers, KeySets& key_sets,
          Searches& searches, Starts& starts)
        : node_(node),
          table_(table),
          offers_(offers),
          subscribers_(subscribers),
          key_sets_(key_sets),
          searches_(searches),
          starts_(starts) {}

    /// In ns since 1970. A replicated topic needs it.
    void set_wall_clock(std::function<std::int64_t()> read) { wall_ns_ = std::move(read); }
    /// These two return false for a frame that no subscriber sends.
    bool on_open(Time now, PeerIndex peer, const OpenFrame& asked);
    bool on_close(Time now, PeerIndex peer, const CloseFrame& frame);
    void remove_subscriber(Time now, Topic& topic, PeerIndex peer);
    void answer_searches(Time now);
    void report_denied(Topic& topic, PeerIndex peer);
    /// The peer has asked for some topic. No other peer is in a Topic.
    void add_opener(PeerIndex peer) { openers_.insert(peer); }
    void remove_opener(PeerIndex peer) { openers_.erase(peer); }
    [[nodiscard]] bool is_opener(PeerIndex peer) const { return openers_.contains(peer); }
    void check_invariants() const;

private:
    /// For an open that says when its subscription was made, if its topic may be younger than that (R15).
    void open_from_now(Time now, Topic& topic, PeerIndex peer, OpenFrame frame);

    TopicContext& node_;
    TopicTable& table_;
    Offers& offers_;
    Subscribers& subscribers_;
    KeySets& key_sets_;
    Searches& searches_;
    Starts& starts_;
    std::function<std::int64_t()> wall_ns_;
    std::pmr::set<PeerIndex> openers_{node_.memory};
};

}  // namespace bowline::topics
