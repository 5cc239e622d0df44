#include "topics/replicas/fitness/contacts.hpp"

#include <algorithm>

namespace bowline::topics::replicas {

void Contacts::ping(protocol::Time now, Outbox& outbox) {
    if (now < next_ping_at_) {
        return;
    }
    next_ping_at_ = now + protocol::Duration::ms(1);
    for (PeerIndex peer = 0; peer < outbox.self(); ++peer) {
        const auto place = std::ranges::lower_bound(pings_, peer, {}, &Ping::peer);
        if (!is_witness(outbox, peer, now) || (place != pings_.end() && place->peer == peer)) {
            continue;
        }
        if (outbox.backlog(peer) == 0) {
            outbox.send(peer, protocol::topics::PingFrame());
        }
        if (outbox.backlog(peer) == 0) {
            pings_.insert(place, {peer, outbox.generation(peer), outbox.mailbox(peer).commands.pushed(), now});
        }
    }
}

protocol::Time Contacts::reached_at(const Outbox& outbox) {
    std::erase_if(pings_, [&](const Ping& ping) {
        // The commands of a stream that is down are settled too, so the state is read afterwards.
        const dataplane::topics::Mailbox& mailbox = outbox.mailbox(ping.peer);
        const bool is_settled = mailbox.has_settled(ping.commands);
        const dataplane::topics::Mailbox::State state = mailbox.state();
        const bool is_void = !state.is_up || state.generation != ping.generation;
        reached_at_ = is_settled && !is_void ? std::max(reached_at_, ping.sent_at) : reached_at_;
        return is_settled || is_void;
    });
    return reached_at_;
}

}  // namespace bowline::topics::replicas
