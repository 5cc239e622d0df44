#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <set>
#include <string>
#include <utility>

#include "topics/common/context.hpp"
#include "topics/publish/offers.hpp"
#include "topics/publish/topic_table.hpp"

namespace bowline::topics {

/// Who reads each topic and how far they have got, and which of them hold it back (R17).
class Subscribers {
public:
    Subscribers(TopicContext& node, TopicTable& table, Offers& offers) : node_(node), table_(table), offers_(offers) {}

    /// The application is told that the subscriber has joined, or has left.
    void list(Topic& topic, PeerIndex peer, Subscriber& subscriber);
    void unlist(Time now, Topic& topic, PeerIndex peer, Subscriber& subscriber);
    void tell(Item::Kind kind, const Topic& topic, PeerIndex peer, const Subscriber& subscriber);
    void take_progress(const Topic& topic, Subscriber& subscriber, std::uint64_t handled);
    /// False for a frame that no subscriber sends.
    bool on_progress(PeerIndex peer, const ProgressFrame& frame);
    /// The peer's application has cancelled a subscription.
    void on_cancelled(PeerIndex peer);
    /// The latest peers of which that is true, and which have not joined a topic since. No alert waits for them.
    [[nodiscard]] const std::pmr::list<std::pmr::string>& cancelled() const { return cancelled_; }
    /// The peer's stream has been replaced: by that of another process if `has_restarted`.
    void on_new_stream(Time now, PeerIndex peer, bool has_restarted);
    void on_liveness(Time now, PeerIndex peer, bool is_up);
    /// Whether a subscriber keeps the topic from dropping the messages below `oldest`. It then counts as blocking.
    bool is_held(Topic& topic, std::uint64_t oldest);
    /// Times the holds.
    void serve(Time now);
    /// The topic is gone.
    void forget(const Topic& topic) { held_.erase(topic.id); }

    /// A send that was held is worth another try.
    void note_room();
    /// The same, when the journal's news have just been taken.
    void note_journal_room() { has_room_ = true; }
    /// Whether that is so. Asking clears it.
    [[nodiscard]] bool take_room() { return has_room_ && std::exchange(has_room_, false); }
    /// Whether a send may be waiting for somebody's progress.
    [[nodiscard]] bool may_be_held() const { return !held_.empty(); }
    void check_invariants() const;

private:
    static constexpr std::size_t kCancelledMax = 256;

    void set_hold(const Topic& topic, Subscriber& subscriber, bool holds);
    void end_hold(const Topic& topic, Subscriber& subscriber);
    void tend_soon(Topic& topic);
    bool tend_holds(Time now, Topic& topic);

    TopicContext& node_;
    TopicTable& table_;
    Offers& offers_;
    std::pmr::set<TopicId> held_{node_.memory};  ///< a hold may have to be timed
    std::pmr::list<std::pmr::string> cancelled_{node_.memory};
    bool has_room_ = false;
};

}  // namespace bowline::topics
