#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "dataplane/capture/packet_source.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane {

namespace {

__extension__ using Wide = __int128;

constexpr std::uint64_t kSectionHeader = 0x0A0D0D0A;
constexpr std::uint64_t kInterfaceDescription = 1;
constexpr std::uint64_t kObsoletePacket = 2;
constexpr std::uint64_t kSimplePacket = 3;
constexpr std::uint64_t kEnhancedPacket = 6;
constexpr std::uint64_t kByteOrderMagic = 0x1A2B3C4D;

constexpr std::size_t kBlockMin = 12;  // type, length, and the length again
constexpr std::size_t kBlockMax = std::size_t{16} << 20U;
constexpr std::size_t kInterfacesMax = 65536;
constexpr Wide kSecond = 1'000'000'000;

class PcapngSource final : public PacketSource {
public:
    explicit PcapngSource(std::unique_ptr<CaptureInput> input) : input_(std::move(input)) {}

    Result<std::optional<CapturedPacket>> next() override;
    Result<void> read_block();

private:
    struct Interface {
        int link = 0;
        std::uint64_t snaplen = 0;
        Wide ticks_per_second = 1'000'000;
        std::int64_t offset_seconds = 0;
    };

    Result<void> read_up_to(std::size_t size);
    Result<void> add_interface();
    Result<std::optional<CapturedPacket>> packet(std::uint64_t type);

    /// A number in the current block, in its section's byte order.
    [[nodiscard]] std::uint64_t field(std::size_t at, std::size_t bytes) const {
        std::uint64_t value = 0;
        for (std::size_t i = 0; i < bytes; ++i) {
            value = value << 8U | std::to_integer<std::uint64_t>(block_[at + (big_endian_ ? i : bytes - 1 - i)]);
        }
        return value;
    }
    [[nodiscard]] std::size_t body_end() const { return block_.size() - 4; }
    [[nodiscard]] Error damaged(std::string_view what) const {
        return input_->error(fmt::format("the pcapng block at byte {} {}", position_, what));
    }

    std::unique_ptr<CaptureInput> input_;
    std::span<const std::byte> block_;
    std::uint64_t position_ = 0;
    bool big_endian_ = false;
    std::vector<Interface> interfaces_;
    std::int64_t time_ns_ = 0;
};

Result<void> PcapngSource::read_up_to(std::size_t size) {
    const Result<std::span<const std::byte>> bytes = input_->peek(size);
    BOWLINE_TRY(bytes);
    if (bytes->size() < size) {
        return damaged("is truncated");
    }
    block_ = bytes->first(size);
    return {};
}

Result<void> PcapngSource::read_block() {
    if (Result<void> head = read_up_to(kBlockMin); !head) {
        return head;
    }
    const bool starts_section = field(0, 4) == kSectionHeader;
    if (starts_section) {
        big_endian_ = block_[8] == std::byte{kByteOrderMagic >> 24U};
        interfaces_.clear();
    }
    if (starts_section ? field(8, 4) != kByteOrderMagic : position_ == 0) {
        return input_->error("unknown file format");
    }
    const std::size_t length = field(4, 4);
    if (length < kBlockMin || length > kBlockMax || length % 4 != 0) {
        return damaged(fmt::format("claims {} bytes; a block has a multiple of 4, up to 16 MiB", length));
    }
    if (Result<void> rest = read_up_to(length); !rest) {
        return rest;
    }
    if (field(body_end(), 4) != length) {
        return damaged("has two different lengths");
    }
    if (starts_section && (body_end() < 24 || field(12, 2) != 1)) {
        return damaged("is not a section header of version 1");
    }
    return {};
}

Result<void> PcapngSource::add_interface() {
    constexpr std::size_t kOptionsAt = 16;
    constexpr std::uint64_t kResolution = 9;  // if_tsresol
    constexpr std::uint64_t kOffset = 14;     // if_tsoffset
    if (body_end() < kOptionsAt) {
        return damaged("is too short for an interface");
    }
    if (interfaces_.size() == kInterfacesMax) {
        return damaged(fmt::format("exceeds the limit of {} interfaces", kInterfacesMax));
    }
    Interface interface = {.link = static_cast<int>(field(8, 2)), .snaplen = field(12, 4)};
    for (std::size_t at = kOptionsAt; at < body_end() && field(at, 2) != 0;) {
        const std::uint64_t code = field(at, 2);
        const std::size_t length = field(at + 2, 2);
        at += 4;
        if (length > body_end() - at) {
            return damaged("is too short for its options");
        }
        if (code == kResolution && length == 1) {
            const bool binary = (field(at, 1) & 0x80U) != 0;
            const std::uint64_t exponent = field(at, 1) & 0x7fU;
            if (exponent > (binary ? 63U : 19U)) {
                return damaged("has a time resolution too fine for 64 bits");
            }
            interface.ticks_per_second = 1;
            for (std::uint64_t i = 0; i < exponent; ++i) {
                interface.ticks_per_second *= binary ? 2 : 10;
            }
        } else if (code == kOffset && length == 8) {
            interface.offset_seconds = static_cast<std::int64_t>(field(at, 8));
        }
        at += (length + 3) / 4 * 4;
    }
    interfaces_.push_back(interface);
    return {};
}

Result<std::optional<CapturedPacket>> PcapngSource::packet(std::uint64_t type) {
    const bool simple = type == kSimplePacket;
    const std::size_t data_at = simple ? 12 : 28;
    if (body_end() < data_at) {
        return damaged("is too short for a packet");
    }
    const std::size_t number = simple ? 0 : field(8, type == kObsoletePacket ? 2 : 4);
    if (number >= interfaces_.size()) {
        return damaged(fmt::format("names interface {}, which the file does not describe", number));
    }
    const Interface& interface = interfaces_[number];
    const std::size_t original = field(data_at - 4, 4);
    // A simple packet has neither a captured length nor a time of its own.
    std::size_t captured = interface.snaplen == 0 ? original : std::min(original, interface.snaplen);
    if (!simple) {
        captured = field(20, 4);
        const Wide ticks = field(12, 4) << 32U | field(16, 4);
        const Wide ns = ticks * kSecond / interface.ticks_per_second + interface.offset_seconds * kSecond;
        time_ns_ = static_cast<std::int64_t>(std::clamp<Wide>(ns, 0, INT64_MAX));
    }
    if (captured > body_end() - data_at) {
        return damaged("is too short for its packet");
    }
    return std::optional(CapturedPacket{time_ns_, interface.link, captured >= original,
                                        block_.subspan(data_at, captured), static_cast<std::uint32_t>(number),
                                        static_cast<std::uint32_t>(interfaces_.size())});
}

Result<std::optional<CapturedPacket>> PcapngSource::next() {
    for (;;) {
        position_ += block_.size();
        input_->skip(std::exchange(block_, {}).size());
        const Result<std::span<const std::byte>> rest = input_->peek(1);
        BOWLINE_TRY(rest);
        if (rest->empty()) {
            return std::optional<CapturedPacket>();
        }
        if (const Result<void> read = read_block(); !read) {
            return read.error();
        }
        const std::uint64_t type = field(0, 4);
        if (type == kEnhancedPacket || type == kSimplePacket || type == kObsoletePacket) {
            return packet(type);
        }
        if (type == kInterfaceDescription) {
            if (const Result<void> added = add_interface(); !added) {
                return added.error();
            }
        }
    }
}

}  // namespace

Result<std::unique_ptr<PacketSource>> open_pcapng(std::unique_ptr<CaptureInput> input) {
    auto source = std::make_unique<PcapngSource>(std::move(input));
    if (const Result<void> header = source->read_block(); !header) {
        return header.error();
    }
    return std::unique_ptr<PacketSource>(std::move(source));
}

}  // namespace bowline::dataplane
