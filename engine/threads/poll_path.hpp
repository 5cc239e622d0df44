#pragma once

// The definitions of PollPath, for the one source that instantiates it for a kind of poller.

#include <cstddef>
#include <cstdint>
#include <span>

#include "engine/threads/poller.hpp"

namespace bowline::engine {

/// `Type`: the class of the pollers of this kind.
template <Poller::Kind kKind>
struct PollerOf;

template <Poller::Kind kKind>
[[gnu::always_inline]] inline auto& poller_as(Poller& poller) {
    return static_cast<typename PollerOf<kKind>::Type&>(poller);
}

template <auto kKind>
[[gnu::flatten, gnu::noinline, gnu::hot]] detail::Turn* PollPath<kKind>::begin_poll(Poller& poller, std::size_t limit) {
    return poller_as<kKind>(poller).begin_poll(limit);
}

template <auto kKind>
[[gnu::flatten, gnu::noinline, gnu::hot]] void PollPath<kKind>::end_poll(Poller& poller) {
    poller_as<kKind>(poller).end_poll();
}

template <auto kKind>
[[gnu::noinline, gnu::hot]] SendResult PollPath<kKind>::offer(detail::PeerState& peer,
                                                              std::span<const std::byte> bytes) {
    std::uint64_t number = 0;
    const dataplane::Offer offer = poller_as<kKind>(*peer.poller).offer(peer.index, bytes.data(), bytes.size(), number);
    if (offer != dataplane::Offer::accepted) [[unlikely]] {
        return {.status = note_refusal(peer, offer), .number = 0};
    }
    peer.accepted = number;
    return {.status = SendStatus::accepted, .number = number};
}

template <auto kKind>
dataplane::Offer PollPath<kKind>::try_claim(detail::PeerState& peer, std::size_t size, std::byte*& at) {
    return poller_as<kKind>(*peer.poller).try_claim(peer.index, size, at);
}

template <auto kKind>
std::uint64_t PollPath<kKind>::commit_claim(detail::PeerState& peer, std::size_t size) {
    return poller_as<kKind>(*peer.poller).commit_claim(peer.index, size);
}

template <auto kKind>
std::size_t PollPath<kKind>::claim_max(const detail::PeerState& peer) {
    return poller_as<kKind>(*peer.poller).claim_max(peer.index);
}

template <auto kKind>
[[gnu::flatten, gnu::noinline, gnu::hot]] void PollPath<kKind>::transmit(detail::PeerState& peer) {
    poller_as<kKind>(*peer.poller).transmit(peer.index);
}

template <auto kKind>
[[gnu::flatten]] void PollPath<kKind>::check_ages(Poller& poller) {
    poller_as<kKind>(poller).check_ages();
}

template <auto kKind>
[[gnu::flatten]] bool PollPath<kKind>::send_topics(Poller& poller) {
    return poller_as<kKind>(poller).send_topics();
}

template <auto kKind>
[[gnu::flatten]] bool PollPath<kKind>::send_topics_early(Poller& poller) {
    return poller_as<kKind>(poller).send_topics_early();
}

}  // namespace bowline::engine
