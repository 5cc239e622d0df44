#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/control_messages.hpp"
#include "dataplane/doorbells.hpp"
#include "dataplane/ingest/inbox.hpp"
#include "dataplane/multicast/endpoint.hpp"
#include "dataplane/peer.hpp"
#include "dataplane/peer_list.hpp"
#include "dataplane/topics/activity_ring.hpp"
#include "dataplane/topics/busy_streams.hpp"
#include "dataplane/topics/record_range.hpp"
#include "dataplane/topics/shared_state.hpp"
#include "dataplane/topics/topic_stream.hpp"
#include "dataplane/worker/packet_budget.hpp"
#include "protocol/settings.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/header.hpp"

namespace bowline::dataplane::topics {

/// A worker's part in topics. It has a stream with each of the worker's peers, and fills it from the cursors of that
/// peer as its window opens. It decides nothing: the application's thread says which cursors there are.
///
/// Thread: the worker's, but for counters(). Pure, and without heap after the constructor.
class TopicScheduler {
public:
    using Counters = StreamCounters;

    TopicScheduler(SharedState& shared_state, std::uint16_t worker, const protocol::Settings& settings);
    TopicScheduler(const TopicScheduler&) = delete;
    TopicScheduler& operator=(const TopicScheduler&) = delete;

    void run_inline(bool short_cuts = true) {
        shared_state_.is_inline = true;
        shared_state_.short_cuts = short_cuts;
        ready_ = &shared_state_.ready;
        shared_state_.inline_scheduler = this;
    }
    /// Has an inline worker find new messages as a dedicated one does, for the simulator. Call before its next turn.
    void poll_logs() {
        ready_ = nullptr;
        shared_state_.inline_scheduler = nullptr;
        has_upkeep_ = true;
    }
    /// The peer's association or membership may have changed. The worker then answers take_changed() with
    /// follow().
    void note_change(PeerIndex peer);
    [[nodiscard]] bool has_changed() const { return !changed_.empty(); }
    [[nodiscard]] PeerIndex take_changed();
    /// Unless the stream has_association_of() the peer, the worker must have dropped its packets.
    void follow(protocol::Time now, const Peer& peer);
    /// nullptr until the application's thread has opened the peer's mailbox, and for the node itself.
    [[nodiscard]] TopicStream* stream_of(PeerIndex peer) const { return entries_[peer].stream; }
    /// Returns the stream to which the worker is to apply the packet. Handles or drops any other packet.
    [[nodiscard]] TopicStream* receive(protocol::Time now, PeerIndex peer, const protocol::wire::Segment& segment);
    /// The ring has new packets, and the worker enlists the stream.
    void on_readable(protocol::Time now, TopicStream& stream) {
        if (multicast_ != nullptr) [[unlikely]] {
            multicast_->dispatcher.scan_stream(now, *multicast_->context.peer_state(stream.index), stream.mailbox);
        }
        call_application(stream.index);
    }
    /// The peer's mailbox has news, or is needed.
    void call_application(PeerIndex peer) {
        if (ready_ != nullptr) [[likely]] {
            return shared_state_.add_caller(peer);
        }
        shared_state_.application.ring(peer);
        has_rung_ = true;
    }
    void add_caller(SharedState::Caller& caller) { shared_state_.callers.push(caller); }
    /// Has the worker free the ingests' packets at the end of the next turn for topics, where no message waits for
    /// that.
    void release_inbox_soon() { has_upkeep_ = releases_inbox_ = true; }
    [[nodiscard]] bool take_inbox_release() { return releases_inbox_ && std::exchange(releases_inbox_, false); }
    /// A datagram to the port of groups. Needs a multicast_endpoint().
    void receive_from_group(protocol::Time now, std::span<const std::byte> payload);

    /// Whether nothing has changed and begin_turn() would surely find nothing, as on a node whose subscribers all read
    /// its logs themselves.
    [[nodiscard]] bool is_idle(protocol::Time now) const {
        return busy_.first() == nullptr && !has_upkeep_ && !ready_->has_any(kReader) && !resources.wheel.due(now) &&
               !bells_.may_have_rung();
    }
    /// Whether a turn may have more to do than to serve the streams, their timers and the topics that a send has named.
    [[nodiscard]] bool has_upkeep() const { return has_upkeep_; }
    /// Looks at commands, logs and timers. Returns whether the worker has something to do.
    bool begin_turn(protocol::Time now) {
        if (has_upkeep_ || bells_.may_have_rung()) [[unlikely]] {
            return begin_turn_with_upkeep(now);
        }
        take_ready();
        return has_upkeep_ ? begin_turn_with_upkeep(now) : busy_.first() != nullptr || resources.wheel.due(now);
    }
    /// Has the worker serve the stream, after those that wait already.
    void enlist(TopicStream& stream) { busy_.add(stream); }
    /// The next stream to be served, or nullptr. end_turn() or TopicStream::rest() follows.
    [[nodiscard]] TopicStream* take_busy() { return busy_.take(); }
    [[nodiscard]] bool has_next_packet() const {
        return busy_.first() != nullptr && busy_.first()->has_frames_to_pack();
    }
    /// Packs commands and records into the stream's open packet. A peer's topics take turns.
    void fill(protocol::Time now, TopicStream& stream) {
        if (stream.mailbox.commands.has_any() && !run_commands(stream)) [[unlikely]] {
            return;  // no record may overtake a frame that did not fit (R42)
        }
        while (PeerReader* const reader = stream.first_waiting) {
            const std::size_t packed = reader->is_running && reader->tracked == nullptr
                                           ? reader->cursor.pack_last({stream.open.at, stream.open.end})
                                           : 0;
            if (packed == 0) {
                return fill_from_backlogs(now, stream);
            }
            stream.open.at += packed;
            stream.take_waiting();
        }
    }
    /// Enlists the stream again if it `has_more` to send or can pack more, and returns whether it has done so.
    /// `turn_packets`: see BusyStreams::put_back().
    bool end_turn(TopicStream& stream, bool has_more, std::uint32_t turn_packets = 1) {
        if (stream.has_unsettled_commands || stream.has_bulk) {
            if (stream.has_unsettled_commands && stream.is_acknowledged(stream.settling.packet)) [[unlikely]] {
                stream.settle_commands();
            }
            if (stream.has_bulk) [[unlikely]] {
                stream.bulk_gate.release(stream);
            }
        }
        stream.dirty = false;
        // A stream that has used up its share of the pool waits for an ack.
        if (has_more || (stream.has_frames_to_pack() && stream.takes_packet() &&
                         (stream.send.drained() || resources.send_budget.admits(stream.send.window().size())))) {
            busy_.put_back(stream, turn_packets);
        }
        return stream.dirty;
    }

    /// Writes a packet that tells the peer where its topics end, from topic `next` on, and advances that. Returns its
    /// size; 0 if none is left. It needs no window, so a subscriber that has stood still hears it too.
    std::size_t write_farewell(PeerIndex peer, protocol::topics::TopicId& next, std::byte* out) const;

    /// Lets go of a closed topic's log, also in commands that are still waiting. `serial`: as in those. The first
    /// worker must be the last to do this.
    void drop_topic(protocol::topics::TopicId id, std::uint64_t serial);
    /// The first worker: if an earlier topic has left a channel under this number, the new one takes it over.
    void reuse_channel(protocol::topics::TopicId id, std::string_view name, const LogView& log);

    /// When begin_turn() next has work, unless a packet, a command or a message comes.
    [[nodiscard]] protocol::Time deadline() const {
        const protocol::Time streams =
            busy_.first() != nullptr || !changed_.empty() ? protocol::Time() : resources.wheel.next();
        return multicast_ == nullptr ? streams : earlier(streams, multicast_->deadline());
    }
    /// Whether the application's doorbell has been rung since the last call.
    [[nodiscard]] bool take_has_rung() { return std::exchange(has_rung_, false); }
    [[nodiscard]] const Counters& counters() const { return counters_; }
    /// nullptr without multicast.
    [[nodiscard]] multicast::MulticastEndpoint* multicast_endpoint() const { return multicast_.get(); }
    /// After a turn: whatever is unacknowledged or waiting has a timer, or is being served (R19).
    void check_invariants() const;

    StreamResources resources;
    /// If the node has live ingests. It outlives the worker.
    ingest::Inbox* ingest_inbox = nullptr;

private:
    /// The cursors in one of this node's topics.
    struct Topic {
        PeerReader* first = nullptr;
        std::uint64_t next_number = 0;  ///< at the last look_at()
        std::uint32_t dropped = 0;      ///< the serial of the last closed topic with this number
        bool is_watched = false;
    };
    struct PeerEntry {
        TopicStream* stream = nullptr;
        bool has_changed = false;
    };

    static constexpr auto kReader = ReadyTopics::Reader::scheduler;

    bool begin_turn_with_upkeep(protocol::Time now);
    void take_ready() {
        ready_->take(kReader, [this](protocol::topics::TopicId id) {
            Topic& topic = topics_[id];
            if (topic.first == nullptr || !topic.first->cursor.log().is_active()) [[unlikely]] {
                return watch(id);
            }
            if (!protocol::mutated("r19_worker_not_told")) {
                ready_->await(kReader, id);
            }
            wake_readers(topic);
        });
    }
    /// The topic has readers, and new messages. Another reader is first the next time.
    void wake_readers(Topic& topic) {
        PeerReader* const first = topic.first;
        PeerReader* last = first;
        for (;; last = last->next_in_topic) {
            if (!last->is_waiting) {  // otherwise its window is closed, or it is being served
                last->stream->queue(*last);
                enlist(*last->stream);
            }
            if (last->next_in_topic == nullptr) {
                break;
            }
        }
        if (last != first) {
            topic.first = std::exchange(first->next_in_topic, nullptr);
            last->next_in_topic = first;
        }
    }
    void fill_from_backlogs(protocol::Time now, TopicStream& stream);
    void adopt(PeerIndex peer);
    void restart(protocol::Time now, TopicStream& stream, const Peer& peer);
    void watch(protocol::topics::TopicId id) {
        if (Topic& topic = topics_[id]; topic.first != nullptr && !topic.is_watched) {
            topic.is_watched = has_upkeep_ = true;
            watched_.push(id);
        }
    }
    bool look_at(protocol::topics::TopicId id);
    /// Returns whether none is left.
    [[nodiscard]] bool run_commands(TopicStream& stream);
    void after_commands(TopicStream& stream);
    void control_cursor(TopicStream& stream, const TopicCommand& command);
    void link(PeerReader& reader);
    void unlink(PeerReader& reader);
    void halt_reader(PeerReader& reader);

    // With a multicast endpoint.
    void update_multicast_peer(protocol::Time now, TopicStream& stream, bool is_same);
    void apply_multicast_command(TopicStream& stream, const TopicCommand& command);
    void receive_unnumbered(protocol::Time now, TopicStream* stream, const protocol::wire::Segment& segment);
    bool begin_multicast_turn(protocol::Time now);
    std::size_t pack_for_tracked(protocol::Time now, PeerReader& reader, std::span<std::byte> out,
                                 std::size_t capacity);

    SharedState& shared_state_;
    Doorbells& bells_;
    const protocol::Settings settings_;
    std::vector<PeerEntry> entries_;
    std::vector<PeerIndex> changed_;
    BusyStreams<TopicStream> busy_;
    bool has_upkeep_ = true;        ///< always without `ready_`, and with multicast
    ReadyTopics* ready_ = nullptr;  ///< replaces the next, if this is the publishing thread
    ActivityReader activity_ring_;
    PeerList<protocol::topics::TopicId> watched_;  ///< the logs that the next turn looks at
    std::array<Topic, protocol::topics::kTopicsMax> topics_{};
    RecordRange last_packed_;
    const std::unique_ptr<multicast::MulticastEndpoint> multicast_;
    bool has_rung_ = false;
    bool releases_inbox_ = false;
    Counters counters_;
};

}  // namespace bowline::dataplane::topics
