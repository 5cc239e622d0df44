#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <memory_resource>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "protocol/log_sink.hpp"
#include "topics/publish/publishing.hpp"
#include "topics/replicas/fitness/contacts.hpp"
#include "topics/replicas/frames.hpp"
#include "topics/replicas/record.hpp"
#include "topics/subscribe/feed_table.hpp"

namespace bowline::topics::replicas {

using protocol::Duration;
using protocol::Time;
using topics::PeerIndex;

/// The diagnostic log names a message that waits this long for its commit, at most once in that time.
inline constexpr Duration kSlowCommit = Duration::ms(100);
inline constexpr Duration kSlowCommitWarningsEvery = Duration::s(10);

/// What the topics of a group have in common on one node (R45).
struct Group {
    std::string name = {};      ///< empty: the topic is in none
    std::string record = {};    ///< the name of its record, which depends on its topics too
    std::uint64_t process = 0;  ///< see Record
    std::uint64_t copy = 0;     ///< changes whenever the copy of any topic does
    bool decides = true;        ///< for one topic only, whose replica reads and changes the record
};

/// How a node keeps one replicated topic.
struct ReplicaSettings {
    std::string topic;
    std::vector<std::string> replicas;  ///< until there is a record
    Duration failover_after = Duration::ms(250);
    std::uint32_t in_sync_min = 0;  ///< 0: 1 of two replicas, and otherwise a majority
    bool is_synced = true;          ///< otherwise it acknowledges what is in memory
    std::uint32_t keys_max = 4096;
    std::uint32_t keyed_message_max = 1024;
    std::uint32_t history_bytes = 16U << 20U;  ///< of the committed messages. The private log has four times as much
    Duration store_state_every = Duration::s(60);
    Duration repair_wait = Duration::s(30);  ///< for a replica that may have messages which this one lacks
    bool is_low_priority = false;
    bool observes = false;  ///< while the list of replicas does not have this node
    bool retains_since_snapshot = false;
    Group group = {};
};

/// What replication needs from outside.
struct Host {
    /// Zeros for the node's next topic; empty if there is no memory. They last until Closer::Hooks::release.
    std::function<std::span<std::byte>(const std::string& name, const topics::TopicSettings& settings)> allocate;
    /// That topic has been made.
    std::function<void(topics::Topic&)> adopt;
    /// A log has new messages, or the journal has a job.
    std::function<void()> wake;
    /// The answer comes later, through Replication::answer().
    std::function<void(StoreRequest)> ask_store;
    std::function<std::uint64_t()> entropy;
    std::function<std::int64_t()> wall_ns;
    protocol::LogSink log;
    /// In a steady state, a poll must neither allocate nor lock. So another thread calls
    /// Replication::finish_deferred_work() every few milliseconds, which may call `ask_store`. The journal's threads
    /// need no waking.
    bool defers_work = false;
};

class LocalReplica;

/// What all copies of a Context share.
struct CommonState {
    explicit CommonState(std::size_t peers) : is_up(peers, true), contacts(peers) {}

    std::vector<bool> is_up;  ///< by peer
    Contacts contacts;
    std::vector<const LocalReplica*> replicas = {};
    std::set<std::string, std::less<>> service_topics = {};  ///< to which a service of this process has submitted
    std::vector<std::size_t> ready = {};                     ///< the units that are due at once
    Time next_timer = Time::never();                         ///< no other unit is due before this
};

/// The node, as its replicas and submitters see it. Each unit of Replication has a copy, so that serve_by() names it.
struct Context {
    [[nodiscard]] PeerIndex self() const { return outbox.self(); }
    /// Whether it runs a later version than 0.5.0.
    [[nodiscard]] bool knows_cause_epochs(PeerIndex peer) const {
        return outbox.has_said(peer, protocol::topics::kHelloCauseEpochs);
    }
    /// Sends `bytes` in frames that have the key, the epoch and the serial of `piece`. See Pieces.
    template <FrameKind kKind>
    void send_in_pieces(PeerIndex peer, PieceFrame<kKind> piece, std::vector<std::byte> bytes) const {
        bytes.resize((bytes.size() + 7) / 8 * 8);
        piece.size = bytes.size();
        for (std::span<const std::byte> rest = bytes; !rest.empty(); rest = rest.subspan(piece.bytes.size())) {
            piece.bytes = rest.first(std::min(rest.size(), PieceFrame<kKind>::kBytesMax));
            outbox.send(peer, piece);
        }
    }
    /// Has a poll serve this unit by then: with Time(), the rest of this poll or the next.
    [[gnu::noinline]] void serve_by(Time time) {
        if (time < due) {
            due = time;
            time == Time() ? common->ready.push_back(unit)
                           : void(common->next_timer = earlier(common->next_timer, time));
            agenda.advance(Task::replication, time);
        }
    }
    /// While a poll reads the mailboxes: this unit's replicas have new messages, acknowledgements or commit marks, and
    /// no other news.
    void advance_soon() const { agenda.advancing |= mask; }
    void tell(topics::Item::Kind kind, topics::Label label, std::uint64_t first, std::uint64_t second) const {
        items.push_back({.number = first, .second = second, .label = label, .peer = self(), .kind = kind});
    }
    void inform(const std::string& topic, const std::string& text) const {
        host.log(protocol::LogLevel::info, "topic '" + topic + "': " + text);
    }
    void warn(const std::string& topic, const std::string& text) const {
        host.log(protocol::LogLevel::warning, "topic '" + topic + "': " + text);
    }

    Host host;
    topics::Outbox& outbox;
    topics::Publishing& publishing;
    topics::PermissionGuard& guard;
    std::vector<topics::Item>& items;
    const topics::NameOf& name_of;
    const topics::ExactClock& clock;
    topics::Agenda& agenda;
    topics::FiguresLock& lock;
    std::pmr::memory_resource* memory;  ///< see TopicContext
    topics::FeedTable& feeds;
    std::shared_ptr<CommonState> common = std::make_shared<CommonState>(self() + 1U);
    std::size_t unit = 0;
    ReplicaMask mask = 0;  ///< by which others call a replica's unit
    Time due = {};
};

}  // namespace bowline::topics::replicas
