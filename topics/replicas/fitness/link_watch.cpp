#include "topics/replicas/fitness/link_watch.hpp"

#include <algorithm>
#include <bit>

namespace bowline::topics::replicas {
namespace {

using dataplane::topics::Mailbox;

/// On a busy machine, a process often waits for a part of this.
constexpr Duration kBetweenLooksMin = Duration::ms(50);
constexpr std::uint8_t kOnTimeLooksMin = 3;
/// Of the last 16. A replica that falls silent is late at no more than four before it counts as not heard.
constexpr int kBadLooksMin = 5;

/// A quarter. Retransmission hides a smaller share well enough.
bool has_lost_many(Mailbox::Losses before, Mailbox::Losses now) {
    const std::int64_t lost = static_cast<std::int32_t>(now.lost - before.lost);
    return lost > 0 && lost * 4 >= std::int64_t{now.sent - before.sent} && !protocol::mutated("r53_lossy_link_is_fit");
}

}  // namespace

void LinkWatch::look() {
    if (self_.now() < next_look_at_) {
        return;
    }
    next_look_at_ = self_.now() + kBetweenLooksMin;
    std::size_t heard = 0;
    std::size_t bad = 0;
    for (const Other& other : set_.others()) {
        if (other.peer) {
            heard += set_.is_heard(other) ? 1U : 0U;
            bad += look_at(*other.peer, set_.is_heard(other)) ? 1U : 0U;
        }
    }
    is_bad_ = bad >= 2 && bad * 2 > heard;
}

bool LinkWatch::look_at(PeerIndex peer, bool is_heard) {
    const Outbox& outbox = self_.node().outbox;
    const Mailbox& mailbox = outbox.mailbox(peer);
    const Mailbox::Losses losses = mailbox.losses();
    auto stream = std::ranges::find(streams_, peer, &Stream::peer);
    if (stream == streams_.end()) {
        stream = streams_.insert(stream, {.peer = peer});
    }
    if (stream->generation != outbox.generation(peer) || mailbox.is_on_host.load(std::memory_order_relaxed)) {
        *stream = {.peer = peer, .generation = outbox.generation(peer)};
    } else if (is_heard) {
        const bool is_late = !mailbox.has_settled(stream->commands) && !protocol::mutated("r53_late_link_is_fit");
        const bool is_near = stream->on_time == kOnTimeLooksMin || protocol::mutated("r53_distant_is_late");
        if (!is_near) {
            stream->on_time = static_cast<std::uint8_t>(is_late ? 0 : stream->on_time + 1);
        }
        const bool is_bad = (is_late && is_near) || has_lost_many(stream->losses, losses);
        stream->bad = static_cast<std::uint16_t>(stream->bad * 2 + (is_bad ? 1 : 0));
    }
    stream->commands = mailbox.commands.pushed();
    stream->losses = losses;
    return is_heard && std::popcount(stream->bad) >= kBadLooksMin;
}

}  // namespace bowline::topics::replicas
