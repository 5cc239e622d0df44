#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "topics/closed/answers.hpp"
#include "topics/common/context.hpp"
#include "topics/publish/activity.hpp"
#include "topics/publish/closer.hpp"
#include "topics/publish/first_readers.hpp"
#include "topics/publish/journal_news.hpp"
#include "topics/publish/key_sets.hpp"
#include "topics/publish/message_writer.hpp"
#include "topics/publish/offers.hpp"
#include "topics/publish/opens.hpp"
#include "topics/publish/read_permissions.hpp"
#include "topics/publish/restorations.hpp"
#include "topics/publish/searches.hpp"
#include "topics/publish/starts.hpp"
#include "topics/publish/subscribers.hpp"
#include "topics/publish/topic_table.hpp"

namespace bowline::topics {

/// The publisher's side: this node's topics, who reads them, and who holds them back. It only sequences its parts, each
/// of which uses only those before it. Thread: the application's. Pure.
class Publishing {
    TopicContext& node_;  // before the parts, which are given it

public:
    Publishing(TopicContext& node, dataplane::topics::ActivityRing& activity_ring)
        : node_(node), activity(node, activity_ring, table) {}

    /// The caller has checked name, settings and limit. `memory`: see TopicWriter.
    Topic& add(Time now, std::string name, TopicSettings settings, std::span<std::byte> memory, std::uint64_t epoch,
               const Journaling& journaling = {});
    void on_hello(PeerIndex peer);
    /// The peer's stream has been replaced: by that of another process if `has_restarted`.
    void on_new_stream(Time now, PeerIndex peer, bool has_restarted);
    /// That process has a new stream, which has yet to say hello.
    void on_arrival(PeerIndex peer, std::uint64_t incarnation);
    void on_liveness(Time now, PeerIndex peer, bool is_up);
    /// The guard has new rules in place of `before`.
    void on_rules(Time now, const Permissions& before);
    /// Whether the peer holds a topic back. For one that is down, that ends after the topic's `hold_limit` (R17).
    [[nodiscard]] bool is_held_by(PeerIndex peer) const;
    /// Forgets a peer that is down and holds nothing. `incarnation`: 0 if it has had no stream.
    void release(PeerIndex peer, std::uint64_t incarnation);
    /// For Task::topics. It needs the figures' lock.
    void on_deadline(Time now);
    /// Asks every subscriber to tell its progress promptly.
    void begin_stop();
    /// Whether every subscriber that is up or holds has handled everything or has another replica, and every journal
    /// that can has synced it.
    [[nodiscard]] bool is_drained() const;
    void check_invariants() const;

    TopicTable table{node_};
    Activity activity;
    Ends ends{node_};
    Offers offers{node_, table, ends};
    Subscribers subscribers{node_, table, offers};
    KeySets key_sets{node_, table};
    Restorations restorations{node_, table, key_sets};
    MessageWriter writer{table, activity, subscribers, restorations};
    JournalNews journal_news{node_, table, subscribers, writer};
    Searches searches{node_, table, offers};
    Starts starts{node_, table, offers, subscribers, key_sets, searches};
    Opens opens{node_, table, offers, subscribers, key_sets, searches, starts};
    ReadPermissions access{node_, table, offers, searches, opens};
    Closer closer{node_, table, ends, activity, offers, subscribers, journal_news, searches};
    FirstReaders first_readers{node_, table, offers};
    /// The parts that answer for closed topics (R56).
    struct {
        ClosedTopicsHost host;
        Serving serving;
        Answers answers;
    } closed{
        {}, {node_, closed.host, table, offers, closer}, {node_, closed.host, table, ends, offers, closed.serving}};
};

}  // namespace bowline::topics
