#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "bowline/engine.hpp"
#include "dataplane/message_ages.hpp"
#include "dataplane/offer.hpp"
#include "dataplane/peer.hpp"
#include "dataplane/send_progress.hpp"
#include "engine/api/batch.hpp"
#include "engine/waiting/waiter.hpp"
#include "protocol/time.hpp"

namespace bowline::engine {

/// An application thread's way to its peers: the worker itself (inline mode), or the rings to dedicated ones.
///
/// The way of a message is not virtual. choose() is the one place that tells the kinds apart, and calls code that was
/// compiled for each (poll_path.hpp). The rest is an ordinary interface.
///
/// Thread: that application thread.
class Poller {
public:
    enum class Kind : std::uint8_t { inline_on_driver, inline_on_pool, remote };

    Poller(Kind kind, detail::Batch& to_fill) : batch(to_fill), kind_(kind) {}
    virtual ~Poller() = default;
    Poller(const Poller&) = delete;
    Poller& operator=(const Poller&) = delete;

    /// Calls `step` with the PollPath of this poller's kind.
    template <typename Step>
    [[gnu::always_inline]] auto choose(Step step) const;

    // — a batch that counts as handled only when the program confirms it —

    /// Like the beginning of a poll, but even the first item may be put back.
    virtual void collect(std::size_t limit) = 0;
    /// What the end of a poll does, as far as it cannot wait for the program.
    virtual void after_collecting() = 0;
    /// The program has had the items before `batch.next`.
    virtual void finish_collected() = 0;

    /// While the peer's worker has a thread of its own, only for what the two share.
    [[nodiscard]] virtual dataplane::Peer& stream_of(dataplane::PeerIndex peer) = 0;
    [[nodiscard]] virtual bool has_unread() = 0;
    /// How sending to the peer stands.
    [[nodiscard]] virtual dataplane::SendProgress progress_of(const detail::PeerState& peer) = 0;
    /// See Peer::warm(). Not for the node itself. Returns whether a message has gone the whole way and back.
    virtual bool warm(dataplane::PeerIndex peer, std::span<const std::byte> bytes) = 0;
    /// Refuses further messages.
    virtual void begin_stop() = 0;
    /// Once the workers have ended: fills the batch with what is left, at least its events, and takes it for handled.
    virtual void read_leftovers() = 0;
    /// An unopened one. It is this poller's `waiter` once it has been opened.
    [[nodiscard]] virtual std::unique_ptr<Waiter> make_waiter(Waiter::Setup setup) = 0;

    detail::Batch& batch;
    /// The worker's peers, side by side, if this thread is the worker. Spares each send two loads that wait for each
    /// other.
    dataplane::Peer* inline_streams = nullptr;
    protocol::Time now;                         ///< what an inline worker takes for the time of a send
    Waiter* waiter = nullptr;                   ///< once the thread has waited
    std::vector<dataplane::MessageAges*> ages;  ///< with `expire_after`: Worker::ages_of(), by peer
    bool had_topic_messages = false;            ///< sent or delivered, since an inline worker has last looked
    unsigned open_claims = 0;                   ///< of an inline worker; too high after a claim that was not committed

private:
    const Kind kind_;
};

/// The way of a message through one kind of Poller.
template <auto kKind>
struct PollPath {
    [[gnu::noinline, gnu::hot]] static detail::Turn* begin_poll(Poller& poller, std::size_t limit);
    [[gnu::noinline, gnu::hot]] static void end_poll(Poller& poller);
    [[gnu::hot]] static SendResult offer(detail::PeerState& peer, std::span<const std::byte> bytes);
    [[gnu::noinline]] static dataplane::Offer try_claim(detail::PeerState& peer, std::size_t size, std::byte*& at);
    [[gnu::noinline]] static std::uint64_t commit_claim(detail::PeerState& peer, std::size_t size);
    static std::size_t claim_max(const detail::PeerState& peer);
    [[gnu::hot]] static void transmit(detail::PeerState& peer);
    static void check_ages(Poller& poller);
    /// Has an inline worker send what its topics have. False if the device takes nothing.
    static bool send_topics(Poller& poller);
    /// Like send_topics(), ahead of the other work of a poll. False if it leaves work to the end of that poll.
    static bool send_topics_early(Poller& poller);
};

extern template struct PollPath<Poller::Kind::inline_on_driver>;
extern template struct PollPath<Poller::Kind::inline_on_pool>;
extern template struct PollPath<Poller::Kind::remote>;

template <typename Step>
inline auto Poller::choose(Step step) const {
#ifdef BOWLINE_DPDK
    if (kind_ == Kind::inline_on_driver) {
        return step(PollPath<Kind::inline_on_driver>());
    }
#endif
    return kind_ == Kind::inline_on_pool ? step(PollPath<Kind::inline_on_pool>()) : step(PollPath<Kind::remote>());
}

/// Counts a refusal, and has the thread woken when it is worth another try.
SendStatus note_refusal(detail::PeerState& peer, dataplane::Offer offer);

}  // namespace bowline::engine

namespace bowline::detail {

/// Sends to a peer of a DryRun, through as much of Peer::send() or Peer::send_now() as leaves the engine alone.
void send_dry(PeerState& peer, std::span<const std::byte> bytes, bool at_once);

}  // namespace bowline::detail
