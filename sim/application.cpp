#include "sim/application.hpp"

#include <algorithm>
#include <utility>

#include "dataplane/log/layout.hpp"
#include "protocol/check.hpp"

namespace bowline::sim {

using dataplane::Offer;
using dataplane::PeerEvent;
using dataplane::PeerIndex;

namespace {

/// How long an application waits for an association before it puts two messages in one packet.
constexpr Duration kAssociationPatience = Duration::ms(100);

}  // namespace

bool Application::handle(SimPoller& poller, SimPort& port, const SimItem& item) {
    item.number != 0 ? on_message(poller, port, item) : on_event(item.peer, item.event);
    has_died_ = doomed_ && item.number != 0;
    return !has_died_ && !chance(config_.throw_ppm);
}

void Application::on_message(SimPoller& poller, SimPort& port, const SimItem& item) {
    const NodeId from = node_of(item.peer);
    if (SendJob reply{.to = from, .packed = true}; from != self_ && chance(config_.reply_ppm)) {
        offer_one(poller, reply);
        poller.transmit(item.peer);
    }
    oracle_.on_message(self_, from, item.number, item.bytes);
    if (item.packet == nullptr || !chance(config_.hold_ppm)) {
        return;
    }
    held_.push_back(
        {.packet = item.packet,
         .bytes = item.bytes,
         .copy = {},
         .key = {.incarnation = oracle_.sender_incarnation(self_, from), .to = self_, .number = item.number},
         .until = poller.read_clock() + config_.hold_for});
    // Like Message::hold(): an extra reference keeps a packet after the ring releases it, and a record is copied.
    if (Held& held = held_.back(); dataplane::is_record(item.packet)) {
        held.packet = nullptr;
        held.copy.assign(item.bytes.begin(), item.bytes.end());
        held.bytes = held.copy;
    } else {
        port.ref(item.packet);
    }
}

void Application::on_event(PeerIndex peer, const PeerEvent& event) {
    const NodeId node = node_of(peer);
    if (listener_) {
        listener_(node, event);
    }
    switch (event.kind) {
        case PeerEvent::Kind::up:
            return oracle_.on_up(self_, node, event.first);
        case PeerEvent::Kind::down:
            return oracle_.on_down(self_, node);
        case PeerEvent::Kind::undelivered:
            return oracle_.on_undelivered(self_, node, event.first, event.last, event.certain);
        case PeerEvent::Kind::opened:
            return oracle_.on_gap(self_, node, event.first, event.last);
        case PeerEvent::Kind::view_changed:
            return;
        case PeerEvent::Kind::restarted:
        case PeerEvent::Kind::forgotten:
        case PeerEvent::Kind::undelivered_ahead:
            BOWLINE_CHECK(event.kind == PeerEvent::Kind::up);  // the reader consumes these internally
    }
}

void Application::release_due(SimPort& port, Time local) {
    while (!held_.empty() && held_.front().until <= local) {
        const Held& held = held_.front();
        BOWLINE_CHECK(holds_content(held.key, held.bytes));
        if (held.packet != nullptr) {
            port.free(held.packet);
        }
        held_.pop_front();
    }
}

void Application::offer(SimPoller& poller) {
    SimWorker& worker = poller.its_worker();
    const Time local = poller.read_clock();
    std::size_t budget = config_.offers_max;
    std::size_t blocked = 0;
    // A blocked peer does not hold up jobs for other peers. Each peer's jobs stay in order.
    for (std::size_t i = 0; i < jobs_.size() && budget > 0;) {
        SendJob& job = jobs_[i];
        const auto bit = std::size_t{1} << job.to % 64;
        if ((blocked & bit) != 0) {
            ++i;
            continue;
        }
        const Offered offered = offer_one(poller, job);
        if (offered == Offered::later) {
            blocked |= bit;
            ++i;
            continue;
        }
        --budget;
        if (offered == Offered::never) {
            oracle_.on_refused(self_, job.to, job.count);  // the rest would be refused too
        }
        if (offered == Offered::never || --job.count == 0) {
            jobs_.erase(jobs_.begin() + static_cast<std::ptrdiff_t>(i));
        }
    }
    withdraw_due(worker);
    if (tears_to_ != kNoNode) {
        die_writing(worker, local);
    }
}

void Application::die_writing(SimWorker& worker, Time local) {
    constexpr std::size_t size = 160;  // reaches over the place of a next record's word
    const PeerIndex peer = peer_of(tears_to_);
    if (std::byte* at = nullptr; worker.try_claim(peer, local, size, at) == Offer::accepted) {
        const ContentKey key{.incarnation = incarnation_, .to = tears_to_, .number = worker.peer(peer).next_message};
        fill_content(key, {at, size - 16});
    }
    has_died_ = true;
}

void Application::withdraw_by_chance(SimWorker& worker, NodeId to) {
    if (const std::uint64_t last = oracle_.last_accepted(self_, to); last != 0 && chance(config_.withdraw_ppm)) {
        try_withdraw(worker, to, last - random_.below(std::min<std::uint64_t>(last, 8)));
    }
}

void Application::withdraw_due(SimWorker& worker) {
    std::erase_if(withdrawals_, [&](const Withdrawal& it) {
        const bool is_due = it.number <= oracle_.last_accepted(self_, it.to) ||
                            std::ranges::find(jobs_, it.to, &SendJob::to) == jobs_.end();
        if (is_due) {
            try_withdraw(worker, it.to, it.number);
        }
        return is_due;
    });
}

void Application::try_withdraw(SimWorker& worker, NodeId to, std::uint64_t number) {
    if (worker.withdraw(peer_of(to), number)) {
        oracle_.on_withdrawn(self_, to, number);
    }
}

/// True if the next message would get its own packet. Without an association packets are filled but not sent, and a
/// peer that never responds must not block acceptance, so messages then share packets.
bool Application::goes_alone(const dataplane::Peer& peer, Time local, SendJob& job) {
    if (peer.open.packet == nullptr || !peer.open.has_frames()) {
        job.alone_until = Time::never();
        return true;
    }
    if (peer.associated) {
        return false;
    }
    job.alone_until = protocol::earlier(job.alone_until, local + kAssociationPatience);
    return local >= job.alone_until;
}

Application::Offered Application::offer_one(SimPoller& poller, SendJob& job) {
    SimWorker& worker = poller.its_worker();
    const Time local = poller.read_clock();
    const PeerIndex peer = peer_of(job.to);
    if (peer >= worker.peer_count() || refuses_sends_) {
        return Offered::never;
    }
    if (!job.packed && !goes_alone(worker.peer(peer), local, job)) {
        return Offered::later;
    }
    if (!worker.peer(peer).try_end_hold()) {
        return Offered::later;
    }
    const std::uint64_t expected = worker.peer(peer).next_message;
    const std::uint64_t spread = std::uint64_t{job.size_max} - job.size_min + 1;
    // Derive the size from the number, so that a retry offers the same message.
    const auto size = static_cast<std::uint32_t>(
        job.size_min + protocol::Random(incarnation_ ^ expected * 0x2545F4914F6CDD1DULL).next() % spread);
    const ContentKey key{.incarnation = incarnation_, .to = job.to, .number = expected};
    Offer offer = Offer::accepted;
    std::uint64_t number = 0;
    worker.stamp(peer, local, oracle_.last_accepted(self_, job.to) + 1);
    if (worker.peer(peer).associated && size <= worker.claim_max(peer) && chance(config_.claim_ppm)) {
        std::byte* at = nullptr;
        offer = worker.try_claim(peer, local, size, at);
        if (offer == Offer::accepted) {
            if (worker.peer(peer).log != nullptr) {
                // A claim lies in the open record, and has to outlast what a program may call meanwhile.
                worker.refresh(peer, local);
                withdraw_by_chance(worker, job.to);
            }
            fill_content(key, {at, size});
            if (chance(250'000)) {
                return Offered::later;  // abandon the claim, which must leave no trace
            }
            number = worker.commit_claim(peer, size);
        }
    } else {
        if (buffer_.size() < std::max<std::size_t>(size, 1)) {
            buffer_.resize(std::max<std::size_t>(size, 1));
        }
        if (!(buffered_ == key) || buffered_size_ != size) {  // otherwise still buffered from a refusal
            fill_content(key, std::span(buffer_).first(size));
            buffered_ = key;
            buffered_size_ = size;
        }
        offer = worker.offer(peer, local, buffer_.data(), size, number);
    }
    switch (offer) {
        case Offer::accepted:
            oracle_.on_accepted(self_, job.to, number, size);
            withdraw_by_chance(worker, job.to);
            if (chance(config_.send_now_ppm)) {
                poller.transmit(peer);
            }
            return Offered::accepted;
        case Offer::back_pressured:
            return Offered::later;
        case Offer::excluded:
            if (job.persistent) {
                return Offered::later;
            }
            break;
        case Offer::closed:
        case Offer::too_large:
            break;
    }
    return Offered::never;
}

Time Application::next_deadline(Time local) const {
    Time next = held_.empty() ? Time::never() : held_.front().until;
    // Retry refused sends periodically, although an incoming packet usually unblocks them first.
    if (!jobs_.empty()) {
        next = protocol::earlier(next, local + Duration::ms(5));
    }
    return next;
}

void Application::end(SimPort& port) {
    release_due(port, Time::never());
    jobs_.clear();
    withdrawals_.clear();
    refuses_sends_ = stalled_ = reads_one_ = doomed_ = has_died_ = false;
    tears_to_ = kNoNode;
}

}  // namespace bowline::sim
