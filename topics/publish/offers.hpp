#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>

#include "topics/closed/ends.hpp"
#include "topics/common/context.hpp"
#include "topics/common/work_budget.hpp"
#include "topics/publish/topic_table.hpp"

namespace bowline::topics {

/// Tells each peer that has said hello of the topics that it may read, and that they end.
class Offers {
public:
    /// A peer whose present stream has said hello.
    struct Greeting {
        std::size_t offered = 0;  ///< it has been told of the topics below this id
        /// Ids that it knows from closed topics, if it is of a release that cannot forget them.
        std::bitset<protocol::topics::kTopicsMax> spent;
    };

    Offers(TopicContext& node, TopicTable& table, const Ends& ends) : node_(node), table_(table), ends_(ends) {}

    /// Returns whether it is the first on the peer's present stream.
    bool on_hello(PeerIndex peer);
    void on_new_stream(PeerIndex peer);
    void on_liveness(PeerIndex peer, bool is_up) { is_up ? void(down_.erase(peer)) : void(down_.insert(peer)); }
    [[nodiscard]] const std::pmr::map<PeerIndex, Greeting>& greeted() const { return greeted_; }
    [[nodiscard]] bool is_up(PeerIndex peer) const { return !down_.contains(peer); }

    /// `is_new_id`: no earlier topic has had its id.
    void on_added(Time now, Topic& topic, bool is_new_id);
    /// Offers the next topics to a peer that has said hello, while its mailbox has room. Returns whether it has stopped
    /// for lack of budget.
    bool continue_offers(Time now, PeerIndex peer, WorkBudget& budget) {
        return peers_owed_ != 0 && send_offers(now, peer, budget);
    }
    [[nodiscard]] bool owes_offers(PeerIndex peer) const;
    /// Offers one more topic, if any is owed.
    void offer_next(Time now, PeerIndex peer);
    void offer(Time now, Topic& topic, PeerIndex peer);
    /// Offers a withheld topic. `leader_epoch`: 0 unless this node leads it.
    void announce(Time now, Topic& topic, std::uint64_t leader_epoch);
    [[nodiscard]] bool is_introduced(const Topic& topic, PeerIndex peer) const;
    [[nodiscard]] bool may_offer(const Topic& topic, PeerIndex peer) const;
    /// Whether the peer may read this node's topic of that name, and so may learn the name.
    [[nodiscard]] bool may_subscribe(PeerIndex peer, const Topic& topic) const;
    [[nodiscard]] bool may_multicast(const Permissions& rules, const Topic& topic) const;

    /// Tells a peer that this node is stopping, if it reads the topic, or might yet move here from another replica.
    void ask(Topic& topic, PeerIndex peer);
    void tell_end(Topic& topic, PeerIndex peer);
    void tell_withdrawn(Time now, Topic& topic, PeerIndex peer, bool was_reading);
    /// The topic is gone, and the peer is of a release that cannot forget its id.
    void spend(const Topic& topic, PeerIndex peer);
    [[nodiscard]] bool is_spent(TopicId topic, PeerIndex peer) const;
    void warn_of_old_peer(const Topic& topic, PeerIndex peer, const char* what) const;
    void check_invariants() const;

private:
    /// The first word about a topic on the peer's present stream: an offer, a withdrawal, or nothing.
    void introduce(Time now, Topic& topic, PeerIndex peer);
    bool send_offers(Time now, PeerIndex peer, WorkBudget& budget);

    TopicContext& node_;
    TopicTable& table_;
    const Ends& ends_;
    std::pmr::map<PeerIndex, Greeting> greeted_{node_.memory};
    std::pmr::set<PeerIndex> down_{node_.memory};
    std::size_t peers_owed_ = 0;
};

}  // namespace bowline::topics
