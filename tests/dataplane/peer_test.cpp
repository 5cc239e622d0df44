#include "dataplane/peer.hpp"

#include <bit>
#include <cstdint>
#include <memory>

#include <gtest/gtest.h>

namespace bowline::dataplane {
namespace {

/// The cache lines that [begin, end) touches.
std::uintptr_t lines_between(const void* begin, const void* end) {
    return (std::bit_cast<std::uintptr_t>(end) - 1) / kCacheLine - std::bit_cast<std::uintptr_t>(begin) / kCacheLine +
           1;
}

TEST(PeerLayout, WhatAQuietPeerNeedsLiesInFewCacheLines) {
    const auto peer = std::make_unique<Peer>(PeerIndex{0}, protocol::Settings(), 1U);
    EXPECT_LE(lines_between(peer->send.busy_part(), peer->receive.busy_end()), 10U);
    EXPECT_LE(lines_between(&peer->ring, &peer->events), 3U);
    EXPECT_LE(lines_between(&peer->windows.slots, &peer->windows.resent), 5U);
}

}  // namespace
}  // namespace bowline::dataplane
