#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "bowline/result.hpp"
#include "dataplane/capture/capture_input.hpp"

namespace bowline::dataplane {

struct CapturedPacket {
    std::int64_t time_ns = 0;          ///< since 1970, not negative
    int link = 0;                      ///< a LINKTYPE_ number
    bool whole = true;                 ///< false if the snapshot length cut it short
    std::span<const std::byte> bytes;  ///< valid until the next packet is read
    std::uint32_t interface = 0;       ///< on which it was captured, counted from 0
    std::uint32_t interfaces = 1;      ///< how many the file has described so far
};

/// The packets of a capture. Errors name the file.
class PacketSource {
public:
    virtual ~PacketSource() = default;
    /// Nothing at the end of the file.
    virtual Result<std::optional<CapturedPacket>> next() = 0;
};

/// Reads pcap or pcapng, plain or compressed. Null if the input has no bytes and `may_be_empty`.
Result<std::unique_ptr<PacketSource>> open_packets(std::unique_ptr<CaptureInput> input, bool may_be_empty = false);
/// Reads pcap (draft-ietf-opsawg-pcap).
Result<std::unique_ptr<PacketSource>> open_pcap(std::unique_ptr<CaptureInput> input);
/// Reads pcapng (draft-ietf-opsawg-pcapng), also with interfaces of several link types.
Result<std::unique_ptr<PacketSource>> open_pcapng(std::unique_ptr<CaptureInput> input);

}  // namespace bowline::dataplane
