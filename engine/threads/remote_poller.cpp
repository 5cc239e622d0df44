#include "engine/threads/remote_poller.hpp"

#include <thread>
#include <utility>
#include <vector>

#include "dataplane/touch.hpp"
#include "engine/threads/dedicated_workers.hpp"
#include "engine/threads/poll_path.hpp"

namespace bowline::engine {

template <>
struct PollerOf<Poller::Kind::remote> {
    using Type = RemotePoller;
};
template struct PollPath<Poller::Kind::remote>;

namespace {

std::vector<dataplane::RemoteApplication::PeerEntry> peer_entries_of(const DedicatedWorkers& workers) {
    std::vector<dataplane::RemoteApplication::PeerEntry> entries;
    entries.reserve(workers.peers().size());
    for (dataplane::PeerIndex slot = 0; slot < workers.peers().size(); ++slot) {
        entries.push_back({&workers.stream_of(slot), &workers.worker_of(slot).bells()});
    }
    return entries;
}

/// The workers ring the thread's alarm whenever they ring its doorbells.
class RemoteWaiter final : public Waiter {
public:
    RemoteWaiter(Setup setup, RemotePoller& poller, DedicatedWorkers& workers)
        : Waiter(std::move(setup)), poller_(poller), workers_(workers) {}

    void on_refused(dataplane::PeerIndex peer) override { workers_.worker_of(peer).want_room(peer); }

private:
    bool attach(int /*epoll*/) override {
        workers_.set_alarm(poller_.bells(), alarm());
        return true;
    }
    void detach() override { workers_.set_alarm(poller_.bells(), nullptr); }
    bool has_own_work() override { return poller_.has_unread(); }
    /// It has no timer, but sees all of its work without a system call.
    bool arm_sources() override {
        while (owes_look()) {
            review_senders();
            if (has_work()) {
                return false;
            }
        }
        return true;
    }

    RemotePoller& poller_;
    DedicatedWorkers& workers_;
};

}  // namespace

RemotePoller::RemotePoller(DedicatedWorkers& workers, detail::Batch& to_fill)
    : Poller(Kind::remote, to_fill),
      workers_(workers),
      peers_(workers.peers()),
      bells_(peers_.size()),
      application_(peer_entries_of(workers), bells_) {
    for (dataplane::PeerIndex i = 0; workers.expires() && i < peers_.size(); ++i) {
        ages.push_back(workers.worker_of(i).ages_of(i));
    }
}

dataplane::Peer& RemotePoller::stream_of(dataplane::PeerIndex peer) { return workers_.stream_of(peer); }

bool RemotePoller::report_unseen(std::span<const dataplane::PeerIndex> members) {
    bool any = false;
    for (const dataplane::PeerIndex index : members) {
        any = application_.report_unseen(index) || any;
    }
    return any;
}

void RemotePoller::collect(std::size_t limit) { PollPath<Kind::remote>::begin_poll(*this, limit); }

dataplane::SendProgress RemotePoller::progress_of(const detail::PeerState& peer) {
    const dataplane::Peer& stream = stream_of(peer.index);
    // Whoever has seen an answer expects the question to be acknowledged. The worker is then in mid-turn.
    while (!stream.inbox->progress().covers(stream.reader.position()) && !workers_.have_ended()) {
        std::this_thread::yield();
    }
    return stream.inbox->progress().load(peer.accepted + 1);
}

/// The worker has a core to itself, so this is about the application's end of the rings.
bool RemotePoller::warm(dataplane::PeerIndex peer, std::span<const std::byte> bytes) {
    dataplane::touch(bytes.data(), bytes.size());
    dataplane::touch(*this);
    const dataplane::Peer& stream = stream_of(peer);
    dataplane::touch(&stream.reader, &stream + 1);
    stream.inbox->ring().touch_next();
    return false;
}

void RemotePoller::read_leftovers() {
    collect(batch.most());
    batch.next = batch.end;
    end_poll();
}

std::unique_ptr<Waiter> RemotePoller::make_waiter(Waiter::Setup setup) {
    return std::make_unique<RemoteWaiter>(std::move(setup), *this, workers_);
}

}  // namespace bowline::engine
