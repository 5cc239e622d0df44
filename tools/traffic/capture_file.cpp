#include "tools/traffic/capture_file.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "tools/session/disk_thread.hpp"
#include "tools/support/bytes.hpp"
#include "tools/support/ip.hpp"
#include "tools/support/system.hpp"

namespace bowline::tools {

namespace {

constexpr std::uint16_t kLinkRawIp = 101;
constexpr std::size_t kWrittenUdpBytes = 8;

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

class ReplayInput final : public CaptureInput {
public:
    ReplayInput(std::string name, UniqueFile file) : CaptureInput(std::move(name)), file_(std::move(file)) {}

private:
    Result<std::size_t> read_some(std::span<std::byte> into) override {
        const ssize_t got = is_on_disk_ ? read_from_disk(fd_, into) : ::read(fd_, into.data(), into.size());
        if (got < 0) {
            return error(std::string("cannot be read: ") + explain_file_errno(errno));
        }
        return static_cast<std::size_t>(got);
    }

    UniqueFile file_;
    int fd_ = ::fileno(file_.get());
    bool is_on_disk_ = is_on_disk(fd_);
};

}  // namespace

// — reading —

Result<CaptureReader> open_capture(const std::string& path) {
    UniqueFile file(path == "-" ? ::fdopen(::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0), "rb")
                                : std::fopen(path.c_str(), "rbe"));
    if (file == nullptr) {
        return capture_error(path, explain_file_errno(errno));
    }
    auto source = open_packets(std::make_unique<ReplayInput>(path, std::move(file)));
    if (!source) {
        return source.error();
    }
    return CaptureReader(path, *std::move(source));
}

// — writing —

Result<CaptureWriter> CaptureWriter::create(const std::string& path) {
    UniqueFile file(path == "-" ? ::fdopen(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0), "wb")
                                : std::fopen(path.c_str(), "wbe"));
    if (file == nullptr) {
        return capture_error(path, explain_file_errno(errno));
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
    return error_ == 0 ? Result<void>()
                       : capture_error(path_, fmt::format("cannot write: {}", explain_file_errno(error_)));
}

}  // namespace bowline::tools
