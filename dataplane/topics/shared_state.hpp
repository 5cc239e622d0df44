#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "dataplane/doorbells.hpp"
#include "dataplane/intrusive_queue.hpp"
#include "dataplane/multicast/context.hpp"
#include "dataplane/spread.hpp"
#include "dataplane/topics/activity_ring.hpp"
#include "dataplane/topics/mailbox.hpp"
#include "dataplane/topics/ready_topics.hpp"

namespace bowline::dataplane::topics {

class TopicScheduler;

/// Where a node's application thread and its workers meet for topics. That thread decides and allocates; the workers
/// move the bytes.
class SharedState {
public:
    struct Caller {
        QueueLink<Caller> link;
        std::size_t peer = 0;
    };

    /// `packet_bytes`: the device's largest UDP payload. `news` outlives this.
    SharedState(Spread shares, std::size_t packet_bytes, ActivityRing& news,
                std::optional<multicast::Setup> groups = std::nullopt)
        : spread(shares),
          device_packet_bytes(packet_bytes),
          activity_ring(news),
          multicast_context(
              groups ? std::make_unique<multicast::MulticastContext>(*std::move(groups), shares, packet_bytes)
                     : nullptr),
          application(shares.peers()),
          mailboxes_(shares.peers()),
          owned_(shares.peers()),
          uses_no_topics_(shares.peers()) {
        all_callers_.reserve(shares.peers());
        for (PeerIndex peer = 0; peer < shares.peers(); ++peer) {
            all_callers_.push_back({{}, peer});
        }
        for (std::uint16_t worker = 0; worker < shares.workers(); ++worker) {
            workers_.push_back(std::make_unique<Doorbells>(shares.peers()));
        }
    }

    /// Any thread. nullptr until the application's thread has heard of the peer.
    [[nodiscard]] Mailbox* mailbox(PeerIndex peer) const { return mailboxes_[peer].load(std::memory_order_acquire); }
    /// The application's thread: allocates now what open_mailbox() needs. False if address space has run out.
    bool reserve_mailbox(PeerIndex peer);
    /// The application's thread. nullptr if address space has run out.
    Mailbox* open_mailbox(PeerIndex peer);
    /// Any thread: has the peer's worker look at all that it shares with others for that peer.
    void ring_worker(PeerIndex peer) { workers_[spread.owner(peer)]->ring(peer); }
    /// The application's thread: the peer's mailbox has commands, or more room.
    void call_worker(PeerIndex peer, const Mailbox& its) {
        if (!*its.is_being_served) {
            call_worker(peer);
        }
    }
    void call_worker(PeerIndex peer);
    /// The application's thread.
    void add_caller(PeerIndex peer) { callers.push(caller(peer)); }
    [[nodiscard]] Caller& caller(PeerIndex peer) { return all_callers_[peer]; }
    [[nodiscard]] Doorbells& worker_bells(std::uint16_t worker) { return *workers_[worker]; }
    /// Any thread: whether the peer has said that it uses no topics, or is of a release without them.
    [[nodiscard]] bool uses_no_topics(PeerIndex peer) const {
        return uses_no_topics_[peer].load(std::memory_order_relaxed);
    }
    /// The peer's worker.
    void set_uses_no_topics(PeerIndex peer, bool uses_none) {
        uses_no_topics_[peer].store(uses_none, std::memory_order_relaxed);
    }

    const Spread spread;
    const std::size_t device_packet_bytes;
    ActivityRing& activity_ring;
    const std::unique_ptr<multicast::MulticastContext> multicast_context;  ///< nullptr without multicast
    std::size_t worker_bytes = 0;                 ///< what each mailbox reserves for its worker; set by the schedulers
    bool is_inline = false;                       ///< the worker runs on the application's thread; set by that worker
    bool short_cuts = true;                       ///< see WorkerConfig; set like `is_inline`
    bool has_polling_readers = true;              ///< another thread or process may poll this node's logs
    std::uint32_t defers_keys_from = UINT32_MAX;  ///< see TopicWriter::defer_keys_from()
    ReadyTopics ready;
    TopicScheduler* inline_scheduler = nullptr;  ///< which is called without a bell
    /// The peers whose mailboxes may have news, or that need one. Only for the application's thread.
    IntrusiveQueue<Caller, &Caller::link> callers;
    Doorbells application;  ///< by which a dedicated worker adds to those

private:
    std::vector<std::unique_ptr<Doorbells>> workers_;
    std::vector<std::atomic<Mailbox*>> mailboxes_;
    std::vector<std::unique_ptr<Mailbox>> owned_;
    std::vector<std::atomic<bool>> uses_no_topics_;
    std::vector<Caller> all_callers_;
};

}  // namespace bowline::dataplane::topics
