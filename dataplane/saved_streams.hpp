#pragma once

#include <cstdint>

#include "dataplane/message_reader.hpp"
#include "protocol/receive_stream.hpp"
#include "protocol/send_stream.hpp"

namespace bowline::dataplane {

/// Where the streams to and from a peer stood when it gave up its slot. They go on from here in its next slot (R47).
struct SavedStreams {
    std::uint64_t stream_id = 0;
    protocol::SendStream::Position sent{};
    protocol::StreamMemory received{};
    MessageReader::Numbering read{};
    std::uint64_t peer_incarnation = 0;
    std::uint32_t received_conn_id = 0;
    bool is_clean = true;
    // As in PeerBase.
    bool has_stopped = false;
    bool has_given_up = false;
    bool dropped_dirty = false;
};

}  // namespace bowline::dataplane
