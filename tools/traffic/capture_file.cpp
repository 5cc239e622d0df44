#include "tools/traffic/capture_file.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include <fmt/format.h>
#include <pcap/pcap.h>

#include "tools/session/disk_thread.hpp"
#include "tools/support/bytes.hpp"
#include "tools/support/ip.hpp"

namespace bowline::tools {

namespace {

constexpr std::uint16_t kLinkRawIp = 101;
constexpr std::size_t kWrittenUdpBytes = 8;

Error failed(const std::string& path, std::string_view why) {
    return {Error::Kind::system, fmt::format("'{}': {}", path, why)};
}

// Blocks use host byte order, which the file's first block declares.
void append_u16(std::vector<std::byte>& block, std::uint16_t value) {
    block.resize(block.size() + 2);
    store_le16(block.data() + block.size() - 2, value);
}
void append_u32(std::vector<std::byte>& block, std::uint32_t value) {
    block.resize(block.size() + 4);
    store_le32(block.data() + block.size() - 4, value);
}

std::size_t ip_header_bytes(const CaptureWriter::Flow& flow) { return flow.dst_ip.is_v6() ? 40 : 20; }

/// Appends an IP header (RFC 791 or RFC 8200), a UDP header (RFC 768) and the payload.
void append_datagram(std::vector<std::byte>& block, const CaptureWriter::Flow& flow,
                     std::span<const std::byte> payload) {
    constexpr std::uint8_t udp_protocol = 17;
    constexpr std::uint8_t hop_limit = 64;
    constexpr std::uint16_t dont_fragment = 0x4000;
    const std::size_t start = block.size();
    const std::size_t ip_bytes = ip_header_bytes(flow);
    const auto udp_bytes = static_cast<std::uint16_t>(kWrittenUdpBytes + payload.size());
    block.resize(start + ip_bytes + kWrittenUdpBytes);
    block.insert(block.end(), payload.begin(), payload.end());
    std::byte* const ip = &block[start];
    std::byte* const udp = ip + ip_bytes;
    store_be16(udp, flow.port);
    store_be16(udp + 2, flow.port);
    store_be16(udp + 4, udp_bytes);
    if (flow.dst_ip.is_v6()) {
        store_be16(ip + 4, udp_bytes);
        flow.src_ip.store(ip + 8);
        flow.dst_ip.store(ip + 24);
        // The checksum is mandatory. With the protocol in this byte, the header has the sum of the pseudo-header.
        ip[7] = std::byte{udp_protocol};
        const std::uint16_t checksum = internet_checksum({ip, ip_bytes + udp_bytes});
        store_le16(udp + 6, checksum != 0 ? checksum : 0xFFFF);
        ip[0] = std::byte{0x60};
        ip[6] = std::byte{udp_protocol};
        ip[7] = std::byte{hop_limit};
    } else {
        ip[0] = std::byte{0x45};
        store_be16(ip + 2, static_cast<std::uint16_t>(ip_bytes + udp_bytes));
        store_be16(ip + 6, dont_fragment);
        ip[8] = std::byte{hop_limit};
        ip[9] = std::byte{udp_protocol};
        flow.src_ip.store(ip + 12);
        flow.dst_ip.store(ip + 16);
        store_le16(ip + 10, internet_checksum({ip, ip_bytes}));
    }
}

void begin_block(std::vector<std::byte>& block, std::uint32_t type) {
    block.clear();
    append_u32(block, type);
    append_u32(block, 0);  // length, filled in later
}

void end_block(std::vector<std::byte>& block) {
    block.resize((block.size() + 3) & ~std::size_t{3});
    append_u32(block, static_cast<std::uint32_t>(block.size() + 4));
    std::memcpy(block.data() + 4, block.data() + block.size() - 4, 4);
}

std::optional<LinkType> link_of(int number) {
    switch (number) {
        case DLT_EN10MB:
            return LinkType::ethernet;
        case DLT_LINUX_SLL:
            return LinkType::cooked;
        case DLT_LINUX_SLL2:
            return LinkType::cooked2;
        case DLT_NULL:
        case DLT_LOOP:
            return LinkType::loopback;
        case kLinkRawIp:
        case DLT_RAW:
        case DLT_IPV4:
        case DLT_IPV6:
            return LinkType::raw_ip;
        default:
            return std::nullopt;
    }
}

std::string unreadable_link(int number) {
    const char* const name = pcap_datalink_val_to_name(number);
    return fmt::format("a capture of {}; Ethernet, IP, loopback and Linux cooked captures can be read",
                       name != nullptr ? name : fmt::format("link type {}", number));
}

// libpcap reports errors as text only.
Error read_failed(const std::string& path, const std::string& why) {
    if (why.ends_with(std::strerror(EBADMSG))) {
        return failed(path, "the gzip data is damaged or truncated");
    }
    if (why == "unknown file format") {
        return failed(path, why +
                                "; pcap and pcapng can be read, plain or gzip. Decompress others first, as in `zstd "
                                "-dc FILE | bowline replay - ...`");
    }
    return failed(path, why);
}

class PcapSource final : public PacketSource {
public:
    explicit PcapSource(pcap_t* capture) : capture_(capture, pcap_close) {}

    Result<std::optional<CapturedPacket>> next() override {
        pcap_pkthdr* header = nullptr;
        const u_char* data = nullptr;
        const int result = pcap_next_ex(capture_.get(), &header, &data);
        if (result == PCAP_ERROR_BREAK) {
            return std::optional<CapturedPacket>();
        }
        if (result != 1) {
            return Error{Error::Kind::system, pcap_geterr(capture_.get())};
        }
        // Both are unsigned in the file. With nanosecond precision, tv_usec has nanoseconds.
        const std::int64_t seconds = static_cast<std::uint32_t>(header->ts.tv_sec);
        const std::int64_t ns = static_cast<std::uint32_t>(header->ts.tv_usec);
        return std::optional(CapturedPacket{seconds * 1'000'000'000 + ns, pcap_datalink(capture_.get()),
                                            header->caplen >= header->len,
                                            std::as_bytes(std::span(data, header->caplen))});
    }

private:
    std::unique_ptr<pcap_t, void (*)(pcap_t*)> capture_;
};

Result<std::unique_ptr<PacketSource>> open_pcap(UniqueFile file) {
    char why[PCAP_ERRBUF_SIZE] = {};
    std::FILE* const stream = file.release();  // libpcap owns it if it succeeds
    pcap_t* const capture = pcap_fopen_offline_with_tstamp_precision(stream, PCAP_TSTAMP_PRECISION_NANO, why);
    if (capture == nullptr) {
        std::fclose(stream);
        return Error{Error::Kind::system, why};
    }
    std::unique_ptr<PacketSource> source = std::make_unique<PcapSource>(capture);
    if (!link_of(pcap_datalink(capture))) {
        return Error{Error::Kind::system, unreadable_link(pcap_datalink(capture))};
    }
    return source;
}

}  // namespace

// — reading —

Result<CaptureReader> CaptureReader::open(const std::string& path) {
    constexpr int pcapng_first_byte = 0x0A;
    UniqueFile file = open_decompressed(path);
    if (file == nullptr) {
        return failed(path, std::strerror(errno));
    }
    const auto open_format = peek(file.get()) == pcapng_first_byte ? open_pcapng : open_pcap;
    Result<std::unique_ptr<PacketSource>> source = open_format(std::move(file));
    if (!source) {
        return read_failed(path, source.error().message);
    }
    return CaptureReader(path, *std::move(source));
}

Result<std::optional<CaptureReader::Datagram>> CaptureReader::next() {
    for (;;) {
        const Result<std::optional<CapturedPacket>> read = source_->next();
        if (!read) {
            return read_failed(path_, read.error().message);
        }
        if (!read->has_value()) {
            if (unknown_link_ && !saw_known_link_) {
                return failed(path_, unreadable_link(*unknown_link_));
            }
            return std::optional<Datagram>();
        }
        const CapturedPacket& packet = **read;
        UdpPayload udp = {PacketSkip::other, {}};
        if (const std::optional<LinkType> link = link_of(packet.link)) {
            saw_known_link_ = true;
            udp = find_udp_payload(packet.bytes, *link, packet.whole);
        } else {
            unknown_link_ = packet.link;
        }
        if (udp.skip == PacketSkip::fragment) {
            const std::optional<UdpPayload> complete = reassembly_.add(packet.time_ns, udp.fragment, udp.bytes);
            if (!complete) {
                continue;
            }
            udp = *complete;
        }
        if (udp.skip == PacketSkip::none) {
            return std::optional(Datagram{packet.time_ns, udp.bytes});
        }
        ++skipped_[static_cast<std::size_t>(udp.skip)];
    }
}

// — writing —

Result<CaptureWriter> CaptureWriter::create(const std::string& path) {
    UniqueFile file(std::fopen(path.c_str(), "wbe"));
    if (file == nullptr) {
        return failed(path, std::strerror(errno));
    }
    CaptureWriter writer(path, std::move(file));
    writer.is_on_disk_ = is_on_disk(::fileno(writer.file_.get()));
    std::setvbuf(writer.file_.get(), nullptr, _IOFBF, std::size_t{1} << 20U);
    std::vector<std::byte>& block = writer.block_;
    constexpr std::uint32_t section_header = 0x0A0D0D0A;
    constexpr std::uint32_t byte_order = 0x1A2B3C4D;
    begin_block(block, section_header);
    append_u32(block, byte_order);
    append_u16(block, 1);  // version 1.0
    append_u16(block, 0);
    append_u32(block, ~0U);  // a section of unknown length
    append_u32(block, ~0U);
    end_block(block);
    writer.write_block();

    constexpr std::uint32_t interface_description = 1;
    constexpr std::uint16_t time_resolution = 9;  // option if_tsresol: 10^-9 s
    begin_block(block, interface_description);
    append_u16(block, kLinkRawIp);
    append_u16(block, 0);
    append_u32(block, 0);  // snap length: unlimited
    append_u16(block, time_resolution);
    append_u16(block, 1);
    append_u32(block, 9);
    append_u32(block, 0);  // end of options
    end_block(block);
    writer.write_block();
    return writer;
}

void CaptureWriter::write_block() {
    pending_.insert(pending_.end(), block_.begin(), block_.end());
    if (!is_on_disk_) {
        write_pending();
    }
}

void CaptureWriter::write_pending() {
    if (error_ == 0 && !pending_.empty() &&
        std::fwrite(pending_.data(), 1, pending_.size(), file_.get()) != pending_.size()) {
        error_ = errno;
    }
    pending_.clear();
}

void CaptureWriter::flush_some() {
    constexpr std::size_t kPendingBytesMax = 65536;
    if (pending_.size() >= kPendingBytesMax) {
        DiskThread::run([this] { write_pending(); });
    }
}

void CaptureWriter::write(std::int64_t time_ns, const Flow& flow, std::span<const std::byte> payload) {
    const std::span<const std::byte> kept = payload.first(std::min(payload.size(), kPayloadMax));
    const auto time = static_cast<std::uint64_t>(time_ns);
    constexpr std::uint32_t enhanced_packet = 6;
    begin_block(block_, enhanced_packet);
    append_u32(block_, 0);  // interface
    append_u32(block_, static_cast<std::uint32_t>(time >> 32U));
    append_u32(block_, static_cast<std::uint32_t>(time));
    const std::size_t header_bytes = ip_header_bytes(flow) + kWrittenUdpBytes;
    append_u32(block_, static_cast<std::uint32_t>(header_bytes + kept.size()));
    append_u32(block_, static_cast<std::uint32_t>(header_bytes + payload.size()));

    append_datagram(block_, flow, kept);
    end_block(block_);
    write_block();
}

Result<void> CaptureWriter::close() {
    write_pending();
    if (std::fclose(file_.release()) != 0 && error_ == 0) {
        error_ = errno;
    }
    return error_ == 0 ? Result<void>() : failed(path_, fmt::format("cannot write: {}", std::strerror(error_)));
}

}  // namespace bowline::tools
