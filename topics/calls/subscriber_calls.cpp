#include "topics/calls/subscriber_calls.hpp"

#include <algorithm>
#include <functional>

#include "protocol/topics/names.hpp"

namespace bowline::topics {
namespace {

/// The first of the publisher's packets for whose frames `matches` is true. It looks only at those that
/// have been read and not released, which are the few of one refill.
template <typename Matches>
std::optional<SubscriberCalls::Carrier> find_carrier(const TopicManager& manager, dataplane::PeerIndex publisher,
                                                     Matches matches) {
    const dataplane::topics::SharedState& shared = manager.context().shared;
    const dataplane::topics::Mailbox* const mailbox =
        publisher < shared.spread.peers() ? shared.mailbox(publisher) : nullptr;
    if (mailbox == nullptr) {
        return std::nullopt;
    }
    // The poll may have stopped inside the next packet.
    const std::uint64_t end = std::min(manager.mailboxes().stream_read(publisher) + 1, mailbox->published());
    for (std::uint64_t at = mailbox->consumed(); at < end; ++at) {
        if (matches(mailbox->content(at))) {
            return SubscriberCalls::Carrier{.packet = mailbox->ring.slot(at).packet};
        }
    }
    if (shared.multicast_context != nullptr) {
        const dataplane::multicast::DeliveryQueue& queue = shared.multicast_context->peer_state(publisher)->queue;
        for (std::uint64_t at = queue.released(); at < manager.mailboxes().multicast_read(publisher); ++at) {
            if (matches(queue.entry(at).content)) {
                return SubscriberCalls::Carrier{.arrival_ns = queue.arrival_ns(at)};
            }
        }
    }
    return std::nullopt;
}

/// Whether one of the frames completes the topic's message `number`.
bool has_last_part(std::span<const std::byte> frames, protocol::topics::TopicId topic, std::uint64_t number) {
    while (const std::optional<protocol::topics::Frame> frame = protocol::topics::take_frame(frames)) {
        if (const auto part = PartFrame::decode(*frame);
            frame->kind == FrameKind::part && part.topic == topic && part.number == number && part.is_last()) {
            return true;
        }
    }
    return false;
}

}  // namespace

const std::string* SubscriberCalls::find_rival(const Interest& interest) const {
    for (const auto& [id, other] : all()) {
        if ((interest.selects() || other.selects()) && other.source.empty() && !manager_.is_cancelled(id) &&
            protocol::topics::overlaps(interest.pattern, other.pattern)) {
            return &other.pattern;
        }
    }
    return nullptr;
}

std::optional<SubscriberCalls::Carrier> SubscriberCalls::carrier_of(const Item& run) const {
    // The run of a replicated topic names this node, and its feed the replica.
    const Feed& feed = side_.feeds.at(run.label);
    const auto contains_run = [&](std::span<const std::byte> frames) {
        return std::less_equal()(frames.data(), run.bytes) && std::less()(run.bytes, frames.data() + frames.size());
    };
    if (const std::optional<Carrier> carrier = find_carrier(manager_, feed.peer(), contains_run)) {
        return carrier;
    }
    const auto ends_run = [&](std::span<const std::byte> frames) {
        return has_last_part(frames, feed.topic(), run.number);
    };
    return find_carrier(manager_, feed.peer(), ends_run);
}

NameId SubscriberCalls::name_id_of(const Item& event) const {
    if (event.label == 0) {
        return event.kind == Item::Kind::refused || event.kind == Item::Kind::incomplete ? event.size : 0;
    }
    return event.label >= kOwnLabel ? manager_.publishing().table.name_of(event.label)
                                    : side_.feeds.at(event.label).name_id;
}

std::span<const JournalLink::Epoch> SubscriberCalls::epochs_of(PeerIndex publisher, std::string_view topic,
                                                               std::uint64_t epoch) const {
    const Feed* feed = side_.feeds.find_replicated(topic);
    if ((feed == nullptr || feed->epoch() != epoch) && publisher <= manager_.context().self()) {
        feed = side_.feeds.source(publisher).named(topic);
    }
    return feed != nullptr ? feed->epochs.list() : std::span<const JournalLink::Epoch>();
}

}  // namespace bowline::topics
