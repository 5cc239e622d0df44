#include "tools/operate/unseal.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <iomanip>
#include <system_error>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include "os/descriptor.hpp"
#include "protocol/security/aes_gcm.hpp"
#include "protocol/security/open_envelope.hpp"
#include "protocol/wire/envelope.hpp"
#include "protocol/wire/ethernet.hpp"
#include "tools/cli/errors.hpp"
#include "tools/operate/udp_checksum.hpp"

namespace bowline::tools {

namespace wire = protocol::wire;
using protocol::AesGcm;

Result<Unsealer> Unsealer::from_key_log(const std::string& path) {
    if (!AesGcm::is_supported()) {
        return system_error("--key-log needs a processor with AES-NI");
    }
    std::ifstream log;
    if (std::error_code ignored; std::filesystem::is_regular_file(path, ignored)) {
        log.open(path);
    }
    if (!log.is_open()) {
        return usage_error(fmt::format("--key-log: cannot read '{}'; it must be the node's `key_log`", path));
    }
    Unsealer unsealer;
    while (!(log >> std::ws).eof()) {
        std::uint32_t id = 0;
        std::string digits;
        protocol::Secret key;
        if (!(log >> std::hex >> id >> std::setw(65) >> digits) || !protocol::from_hex(digits, key.bytes)) {
            return usage_error(
                fmt::format("--key-log: {}:{}: not a line of a node's `key_log`", path, unsealer.keys_.size() + 1));
        }
        unsealer.keys_.emplace(id, key);
    }
    return unsealer;
}

bool Unsealer::unseal_frame(std::span<std::byte> frame) {
    const wire::ParsedFrame parsed = wire::parse_frame(frame, {.ip_checksum = false, .udp_checksum = false});
    const protocol::ByteView envelope = wire::skip_key_message(parsed.payload);
    if (parsed.kind != wire::FrameClass::udp || !wire::is_envelope(envelope) ||
        wire::load_u8(envelope.data()) != wire::kMagicSealed) {
        return false;
    }
    ++sealed_;
    std::optional<std::vector<std::byte>> plain;
    const auto [first, last] = keys_.equal_range(wire::nonce_of(envelope).session.id);
    const auto opens = [&](const auto& entry) {
        plain = protocol::open_envelope(entry.second.bytes, protocol::Security::sealed, envelope);
        return plain.has_value();
    };
    if (std::none_of(first, last, opens)) {
        return false;
    }
    ++unsealed_;
    std::byte* const packet = frame.data() + (envelope.data() - frame.data());
    std::ranges::copy(*plain, packet);
    wire::store_u8(packet, wire::kMagicUnsealed);
    if (parsed.udp_checksum != 0) {
        fill_udp_checksum(frame.data(), parsed);
    }
    return true;
}

Result<void> Unsealer::unseal_file(const std::string& path) {
    const auto failure = [&](const std::string& why) {
        return system_error(fmt::format("cannot decrypt '{}': {}", path, why));
    };
    const os::Descriptor fd(::open(path.c_str(), O_RDWR | O_CLOEXEC | O_NONBLOCK));
    struct stat file {};
    if (fd && ::fstat(fd.get(), &file) == 0 && !S_ISREG(file.st_mode)) {
        return failure("it is not a regular file");
    }
    if (!fd || ::fchmod(fd.get(), S_IRUSR | S_IWUSR) != 0) {
        return failure(std::generic_category().message(errno));
    }
    constexpr std::uint32_t enhanced_packet_block = 6;
    constexpr off_t frame_at = 28;
    std::array<std::byte, frame_at> block{};
    std::vector<std::byte> frame;
    for (off_t at = 0; ::pread(fd.get(), block.data(), block.size(), at) == frame_at;
         at += wire::load_le32(&block[4])) {
        if (wire::load_le32(&block[4]) == 0) {
            return failure("it is damaged");
        }
        if (wire::load_le32(block.data()) != enhanced_packet_block) {
            continue;
        }
        frame.resize(std::min(wire::load_le32(&block[20]), std::uint32_t{65'536}));
        if (::pread(fd.get(), frame.data(), frame.size(), at + frame_at) == std::ssize(frame) && unseal_frame(frame) &&
            ::pwrite(fd.get(), frame.data(), frame.size(), at + frame_at) != std::ssize(frame)) {
            return failure(std::generic_category().message(errno));
        }
    }
    return {};
}

}  // namespace bowline::tools
