#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "topics/common/context.hpp"
#include "topics/publish/activity.hpp"
#include "topics/publish/journal_news.hpp"
#include "topics/publish/offers.hpp"
#include "topics/publish/searches.hpp"
#include "topics/publish/subscribers.hpp"
#include "topics/publish/topic_table.hpp"

namespace bowline::topics {

/// Takes a topic that is being closed through its phases, until its number is free (R32).
class Closer {
public:
    /// What it needs from outside.
    struct Hooks {
        std::function<void()> wake_journal = [] {};
        /// Calls TopicScheduler::drop_topic() on each worker, and may then free the topic's memory.
        std::function<void(const Topic&)> release = [](const Topic& /*topic*/) {};
        /// Nothing if the node does not know that name.
        std::function<std::optional<PeerIndex>(std::string_view name)> find_peer = {};
    };

    Closer(TopicContext& node, TopicTable& table, Ends& ends, Activity& activity, Offers& offers,
           Subscribers& subscribers, JournalNews& journal_news, Searches& searches)
        : node_(node),
          table_(table),
          ends_(ends),
          activity_(activity),
          offers_(offers),
          subscribers_(subscribers),
          journal_news_(journal_news),
          searches_(searches) {}

    void set_hooks(Hooks hooks) { hooks_ = std::move(hooks); }
    void serve(Time now);
    /// Lets the subscribers of a closing topic go, whatever they have read. It is not gone yet.
    void end_now(Time now, Topic& topic);
    bool on_end_ack(PeerIndex peer, const EndAckFrame& frame);
    /// For a peer that has said hello.
    void repeat_ends(PeerIndex peer);
    /// Another process has taken the peer's place.
    void on_restart(PeerIndex peer);
    /// That process loses its index, but may return. Call before its subscribers are removed.
    void remember(PeerIndex peer, std::uint64_t incarnation);
    /// That process has got an index, and its stream has yet to say hello.
    void on_arrival(PeerIndex peer, std::uint64_t incarnation);
    /// Calls `visit(peer, topic)` for each peer that has returned, and had read that topic before it lost its index.
    template <typename Visit>
    void for_each_returned(Visit&& visit) const {
        for (const Absent& it : absent_) {
            if (it.peer) {  // one that has returned is not kept beyond the topic's end
                visit(*it.peer, *table_.at(it.topic));
            }
        }
    }
    void check_invariants() const;

private:
    /// A subscriber that has lost its index, and is owed the end of a topic (R49).
    struct Absent {
        NameId name = 0;
        std::uint64_t incarnation = 0;
        TopicId topic = 0;
        std::optional<EndFrame> end = {};    ///< nothing while the topic is there
        std::optional<PeerIndex> peer = {};  ///< once it has returned
    };
    static constexpr std::size_t kAbsentMax = 4096;

    void end_for_absent(const EndFrame& end);
    bool continue_closing(Time now, Topic& topic);
    void tell_gone(Time now, Topic& topic);
    void report_absent_holders(const Topic& topic);
    /// When an ending topic is to be gone, as things stand.
    [[nodiscard]] Time gone_at(const Topic& topic) const;
    /// Until then, a subscriber that was there before the topic may not have said hello.
    [[nodiscard]] Time hellos_due(const Topic& topic) const;
    [[nodiscard]] bool is_read_to_end(const Topic& topic) const;

    TopicContext& node_;
    TopicTable& table_;
    Ends& ends_;
    Activity& activity_;
    Offers& offers_;
    Subscribers& subscribers_;
    JournalNews& journal_news_;
    Searches& searches_;
    Hooks hooks_;
    /// The last `end` frames that subscribers have not acknowledged, which each new stream repeats.
    std::pmr::map<std::pair<PeerIndex, TopicId>, EndFrame> unheard_ends_{node_.memory};
    std::pmr::list<Absent> absent_{node_.memory};  ///< oldest first
};

}  // namespace bowline::topics
