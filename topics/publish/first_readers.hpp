#pragma once

#include <functional>
#include <map>
#include <set>
#include <utility>

#include "topics/common/context.hpp"
#include "topics/publish/offers.hpp"
#include "topics/publish/topic_table.hpp"

namespace bowline::topics {

/// Delays a stop for a young topic that has messages and no subscriber yet, until each peer has opened it or has said
/// that it will not (R32). Otherwise a program that starts, publishes and stops would reach nobody. A send may wait
/// in the same way (R57).
class FirstReaders {
public:
    /// Whether a peer that has no topic stream yet may be running.
    using MayAppear = std::function<bool(PeerIndex)>;

    FirstReaders(TopicContext& node, TopicTable& table, Offers& offers) : node_(node), table_(table), offers_(offers) {}

    void set_may_appear(MayAppear may_appear) { may_appear_ = std::move(may_appear); }
    void begin_stop();
    /// The same wait, in which each peer has to answer, for a send of a program that does not poll.
    void begin_send(const Topic& topic);
    /// Ends that wait. It must come before any other call but serve() and are_awaited().
    void end_send();
    void serve(Time now);
    [[nodiscard]] bool are_awaited() const { return !asked_.empty(); }

private:
    /// `uses_topics`: leave out the peers that are known to use none.
    [[nodiscard]] bool lacks_hello(bool uses_topics) const;
    [[nodiscard]] bool awaits_return() const;
    /// Asks the peers that have been offered the topic since the last call. Returns whether any has yet to answer.
    bool ask_peers(Topic& topic, std::pmr::set<PeerIndex>& asked);

    TopicContext& node_;
    TopicTable& table_;
    Offers& offers_;
    bool is_for_send_ = false;
    MayAppear may_appear_ = [](PeerIndex /*peer*/) { return false; };
    std::pmr::map<TopicId, std::pmr::set<PeerIndex>> asked_{node_.memory};  ///< for each topic that waits
};

}  // namespace bowline::topics
