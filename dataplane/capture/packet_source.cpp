#include "dataplane/capture/packet_source.hpp"

#include <string_view>
#include <utility>

#include "protocol/check.hpp"

namespace bowline::dataplane {

Result<std::unique_ptr<PacketSource>> open_packets(std::unique_ptr<CaptureInput> input, bool may_be_empty) {
    Result<std::unique_ptr<CaptureInput>> plain = decompressed(std::move(input));
    BOWLINE_TRY(plain);
    const Result<std::span<const std::byte>> bytes = (*plain)->peek(4);
    BOWLINE_TRY(bytes);
    const std::string_view start(reinterpret_cast<const char*>(bytes->data()), bytes->size());
    if (start.empty() && may_be_empty) {
        return std::unique_ptr<PacketSource>();
    }
    if (start.empty()) {
        return (*plain)->error("the capture is empty");
    }
    // A System Event behind its length, which some programs leave at 0.
    if (start.starts_with(std::string_view("\0\x0CS\0", 4)) || start.starts_with(std::string_view("\0\0S\0", 4))) {
        return (*plain)->error(
            "this is a file of Nasdaq's ITCH messages, and no capture of packets. The example market_data publishes "
            "such a file: see examples/market_data/README.md");
    }
    return (start.starts_with("\n\r\r\n") ? open_pcapng : open_pcap)(*std::move(plain));
}

}  // namespace bowline::dataplane
