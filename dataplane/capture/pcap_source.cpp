#include <string>
#include <utility>

#include "dataplane/capture/packet_source.hpp"
#include "protocol/check.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::dataplane {

namespace {

class PcapSource final : public PacketSource {
public:
    explicit PcapSource(std::unique_ptr<CaptureInput> input) : input_(std::move(input)) {}

    Result<void> read_file_header() {
        constexpr std::uint32_t kMicroseconds = 0xA1B2'C3D4;
        constexpr std::uint32_t kNanoseconds = 0xA1B2'3C4D;
        constexpr std::uint32_t kWithInterface = 0xA1B2'CD34;  // an old tcpdump's, with longer record headers
        BOWLINE_TRY(read_up_to(4));
        is_big_endian_ = record_[0] == std::byte{0xA1};
        const std::uint32_t magic = field(0);
        if (magic != kMicroseconds && magic != kNanoseconds && magic != kWithInterface) {
            return input_->error(
                "unknown file format; pcap and pcapng can be read, plain, gzip or zstd. For another "
                "compression, give '-' as the capture, and pipe it in, as from `xz -dc FILE`");
        }
        BOWLINE_TRY(read_up_to(24));
        tick_ns_ = magic == kNanoseconds ? 1 : 1000;
        record_header_bytes_ = magic == kWithInterface ? 24 : 16;
        link_ = static_cast<int>(field(20) & 0xFFFFU);  // the rest describes the frame check sequence
        return {};
    }

    Result<std::optional<CapturedPacket>> next() override {
        constexpr std::uint32_t kPacketMax = 16U << 20U;
        input_->skip(std::exchange(record_, {}).size());
        const Result<std::span<const std::byte>> rest = input_->peek(1);
        BOWLINE_TRY(rest);
        if (rest->empty()) {
            return std::optional<CapturedPacket>();
        }
        BOWLINE_TRY(read_up_to(record_header_bytes_));
        const std::uint32_t size = field(8);
        if (size > kPacketMax) {
            return input_->error("the file is damaged: a packet has " + std::to_string(size) + " bytes");
        }
        BOWLINE_TRY(read_up_to(record_header_bytes_ + size));
        return std::optional(CapturedPacket{std::int64_t{field(0)} * 1'000'000'000 + field(4) * tick_ns_, link_,
                                            size >= field(12), record_.last(size)});
    }

private:
    Result<void> read_up_to(std::size_t size) {
        const Result<std::span<const std::byte>> bytes = input_->peek(size);
        BOWLINE_TRY(bytes);
        if (bytes->size() < size) {
            return input_->error("the file is truncated");
        }
        record_ = bytes->first(size);
        return {};
    }
    [[nodiscard]] std::uint32_t field(std::size_t at) const {
        return is_big_endian_ ? protocol::wire::load_be32(&record_[at]) : protocol::wire::load_le32(&record_[at]);
    }

    std::unique_ptr<CaptureInput> input_;
    std::span<const std::byte> record_;  ///< the file's header, and then each packet with its own
    bool is_big_endian_ = false;
    std::int64_t tick_ns_ = 0;
    std::size_t record_header_bytes_ = 0;
    int link_ = 0;
};

}  // namespace

Result<std::unique_ptr<PacketSource>> open_pcap(std::unique_ptr<CaptureInput> input) {
    auto source = std::make_unique<PcapSource>(std::move(input));
    BOWLINE_TRY(source->read_file_header());
    return std::unique_ptr<PacketSource>(std::move(source));
}

}  // namespace bowline::dataplane
