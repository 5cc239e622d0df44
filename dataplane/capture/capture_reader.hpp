#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "bowline/result.hpp"
#include "dataplane/capture/ip_reassembly.hpp"
#include "dataplane/capture/packet_source.hpp"
#include "dataplane/capture/udp_payload.hpp"

namespace bowline::dataplane {

/// Reads the UDP datagrams of a capture. A fragmented one comes with its last fragment.
class CaptureReader {
public:
    /// `path` names the capture in errors.
    CaptureReader(std::string path, std::unique_ptr<PacketSource> source)
        : path_(std::move(path)), source_(std::move(source)) {}

    struct Datagram {
        std::int64_t time_ns = 0;            ///< capture timestamp, since 1970
        std::span<const std::byte> payload;  ///< valid until the next call
        UdpFlow flow = {};
    };
    /// Returns the next datagram, or nullopt at end of file. Fails if the file is corrupt, or has only link types
    /// that find_udp_payload() does not support. Tells `on_partial` of the datagrams of which it has only a part.
    Result<std::optional<Datagram>> next(const OnPartial& on_partial = {});

    /// Counts skipped packets, by reason.
    [[nodiscard]] std::uint64_t skipped(PacketSkip why) const {
        return why == PacketSkip::fragment ? reassembly_.unused() : skipped_[static_cast<std::size_t>(why)];
    }

private:
    std::string path_;
    std::unique_ptr<PacketSource> source_;
    IpReassembly reassembly_;
    bool saw_known_link_ = false;
    std::optional<int> unknown_link_;
    std::uint64_t skipped_[4] = {};
};

}  // namespace bowline::dataplane
