#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include "dataplane/doorbells.hpp"
#include "dataplane/remote_application.hpp"
#include "engine/threads/poller.hpp"

namespace bowline::engine {

class DedicatedWorkers;

/// An application thread in dedicated mode: its end of its peers' rings, and the doorbells that the workers ring.
///
/// Thread: that application thread, except for the doorbells, which any worker may ring.
class RemotePoller final : public Poller {
public:
    RemotePoller(DedicatedWorkers& workers, detail::Batch& to_fill);

    // — the way of a message; see PollPath —

    detail::Turn* begin_poll(std::size_t limit) {
        batch.clear();
        application_.read(
            std::min(limit, batch.most()),
            [this](dataplane::PeerIndex peer, const std::byte* bytes, std::uint32_t size, std::uint64_t number,
                   protocol::Packet* packet) { batch.add_message(peers_[peer], bytes, size, number, packet); },
            [this](dataplane::PeerIndex peer, const dataplane::PeerEvent& event) {
                batch.add_event(peers_[peer], event);
            },
            [this](dataplane::PeerIndex peer, const dataplane::Fragment& fragment) {
                batch.add_fragment(peers_[peer], fragment);
            });
        return batch.begin_handing_out();
    }
    void end_poll() {
        if (batch.next != batch.end) [[unlikely]] {
            batch.put_back_rest(
                [this](dataplane::PeerIndex peer, std::size_t count) { application_.rewind(peer, count); });
        }
        application_.finish_batch();
        batch.phase = detail::Batch::Phase::idle;
    }
    dataplane::Offer offer(dataplane::PeerIndex peer, const std::byte* bytes, std::size_t size, std::uint64_t& number) {
        return application_.offer(peer, bytes, size, number);
    }
    dataplane::Offer try_claim(dataplane::PeerIndex peer, std::size_t size, std::byte*& at) {
        return application_.try_claim(peer, size, at);
    }
    std::uint64_t commit_claim(dataplane::PeerIndex peer, std::size_t size) {
        return application_.commit_claim(peer, size);
    }
    [[nodiscard]] std::size_t claim_max(dataplane::PeerIndex peer) const { return application_.claim_max(peer); }
    static void transmit(dataplane::PeerIndex /*peer*/) {}  // the worker is waiting for it already
    static void check_ages() {}
    static bool send_topics() { return true; }
    static bool send_topics_early() { return false; }

    // — peer groups —

    [[nodiscard]] dataplane::Doorbells& bells() { return bells_; }
    /// See RemoteApplication::release().
    void release(std::span<const dataplane::PeerIndex> members) { application_.release(members); }
    /// After the workers exit: has the next poll report the messages that were accepted too late for any to see.
    /// Returns whether there are any.
    bool report_unseen(std::span<const dataplane::PeerIndex> members);

    void collect(std::size_t limit) override;
    void after_collecting() override {}
    void finish_collected() override { end_poll(); }
    dataplane::Peer& stream_of(dataplane::PeerIndex peer) override;
    bool has_unread() override { return application_.has_unread(); }
    [[nodiscard]] dataplane::SendProgress progress_of(const detail::PeerState& peer) override;
    bool warm(dataplane::PeerIndex peer, std::span<const std::byte> bytes) override;
    void begin_stop() override { application_.begin_stop(); }
    void read_leftovers() override;
    std::unique_ptr<Waiter> make_waiter(Waiter::Setup setup) override;

private:
    DedicatedWorkers& workers_;
    detail::PeerStates peers_;
    dataplane::Doorbells bells_;
    dataplane::RemoteApplication application_;
};

}  // namespace bowline::engine
