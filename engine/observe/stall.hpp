#pragma once

#include <array>
#include <cstdint>

#include "dataplane/connection_snapshot.hpp"
#include "protocol/named_enum.hpp"

namespace bowline::engine {

// clang-format off
/// Why traffic to or from a peer is stalled.
BOWLINE_NAMED_ENUM(Stall, std::uint8_t,
    none,
    no_view,           ///< the peer is not in the view
    neighbour,         ///< no ARP reply for its address
    no_association,    ///< the peer or its router is reachable, but no handshake has completed
    no_answer,         ///< a transmission timed out and nothing has arrived since
    device_full,       ///< the device is not accepting packets
    pool_empty,        ///< no free packet for sending
    peer_not_reading,  ///< the peer's ring is full: its application is behind
    window,            ///< packets in flight are limited by the peer's ring
    congestion,        ///< packets in flight are limited by congestion control
    not_reading,       ///< receive side: the local ring is full; the application is not polling
)
// clang-format on
/// All reasons except `none`.
inline constexpr std::array kStalls = {Stall::no_view,     Stall::neighbour,  Stall::no_association,   Stall::no_answer,
                                       Stall::device_full, Stall::pool_empty, Stall::peer_not_reading, Stall::window,
                                       Stall::congestion,  Stall::not_reading};

/// The control thread's view of a peer's state.
struct Reachability {
    bool in_view = false;
    bool external_views = false;
    bool neighbour_known = false;
    bool associated = false;
    bool on_host = false;
    bool congestion_controlled = false;
};

/// Returns the first reason that applies, checking those that block all traffic before those that block only queued
/// data. Returns `none` if data simply has not been sent yet.
Stall why_not_sending(const Reachability& peer, const dataplane::ConnectionSnapshot& connection);
Stall why_not_receiving(const dataplane::ConnectionSnapshot& connection);

}  // namespace bowline::engine
