#include "dataplane/capture/pcapng_writer.hpp"

#include <cerrno>
#include <cstdint>
#include <span>
#include <string_view>
#include <system_error>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "protocol/wire/bytes.hpp"

namespace bowline::dataplane {
namespace {

constexpr std::size_t kFlushBytes = std::size_t{128} << 10U;
constexpr std::size_t kBlockBytesMax = std::size_t{65} << 10U;  // the longest datagram, with all headers

constexpr std::uint32_t kSectionHeader = 0x0A0D0D0A;  // §4.1
constexpr std::uint32_t kByteOrderMagic = 0x1A2B3C4D;
constexpr std::uint16_t kApplicationOption = 4;
constexpr std::uint32_t kInterfaceDescription = 1;  // §4.2
constexpr std::uint32_t kEthernetLink = 1;
constexpr std::uint16_t kNameOption = 2;
constexpr std::uint16_t kResolutionOption = 9;
constexpr std::uint32_t kEnhancedPacket = 6;  // §4.3
constexpr std::uint16_t kFlagsOption = 2;

/// Appends one block to `out`.
class PcapngBlock {
public:
    PcapngBlock(std::vector<std::byte>& out, std::uint32_t type) : out_(out), start_(out.size()) { word(type).word(0); }

    PcapngBlock& word(std::uint32_t value) {
        out_.resize(out_.size() + 4);
        protocol::wire::store_le32(&out_[out_.size() - 4], value);
        return *this;
    }
    PcapngBlock& padded(std::span<const std::byte> bytes) {
        out_.insert(out_.end(), bytes.begin(), bytes.end());
        out_.resize((out_.size() + 3) / 4 * 4);
        return *this;
    }
    PcapngBlock& option(std::uint16_t code, std::string_view value) {
        return word(code | static_cast<std::uint32_t>(value.size()) << 16U).padded(std::as_bytes(std::span(value)));
    }
    void end() {
        word(0);  // the end of the options
        const auto length = static_cast<std::uint32_t>(out_.size() + 4 - start_);
        word(length);
        protocol::wire::store_le32(&out_[start_ + 4], length);
    }

private:
    std::vector<std::byte>& out_;
    std::size_t start_;
};

}  // namespace

Result<PcapngWriter> PcapngWriter::create(const std::string& path) {
    // A slow reader of a pipe would stall whoever stops the capture.
    const Error no_file{Error::Kind::system, "it is a pipe or a link, and no file"};
    os::Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600));
    if (!file) {
        return errno == ENXIO || errno == ELOOP ? no_file : Error{Error::Kind::system, explain(errno)};
    }
    if (struct stat status{}; fstat(file.get(), &status) == 0 && S_ISFIFO(status.st_mode)) {
        return no_file;
    }
    PcapngWriter writer(std::move(file));
    writer.blocks_.reserve(kFlushBytes + kBlockBytesMax);
    PcapngBlock(writer.blocks_, kSectionHeader)
        .word(kByteOrderMagic)
        .word(1)           // version 1.0
        .word(UINT32_MAX)  // the section's length is unknown
        .word(UINT32_MAX)
        .option(kApplicationOption, "bowline")
        .end();
    PcapngBlock(writer.blocks_, kInterfaceDescription)
        .word(kEthernetLink)
        .word(0)                            // no frame is cut
        .option(kResolutionOption, "\x09")  // nanoseconds
        .option(kNameOption, "bowline")
        .end();
    if (const int error = writer.flush(); error != 0) {
        return Error{Error::Kind::system, explain(error)};
    }
    return writer;
}

void PcapngWriter::add(const CapturedFrame& frame) {
    const auto length = static_cast<std::uint32_t>(frame.bytes.size());
    PcapngBlock(blocks_, kEnhancedPacket)
        .word(0)  // the interface
        .word(static_cast<std::uint32_t>(frame.unix_ns >> 32U))
        .word(static_cast<std::uint32_t>(frame.unix_ns))
        .word(length)
        .word(length)
        .padded(frame.bytes)
        .option(kFlagsOption, {frame.outgoing ? "\2\0\0\0" : "\1\0\0\0", 4})
        .end();
}

bool PcapngWriter::is_full() const { return blocks_.size() >= kFlushBytes; }

int PcapngWriter::flush() {
    int error = 0;
    // A full disk and a file at its limit first cause a short write. The next one tells which.
    for (std::span<const std::byte> rest = blocks_; !rest.empty() && error == 0;) {
        const ssize_t written = ::write(file_.get(), rest.data(), rest.size());
        if (written > 0) {
            rest = rest.subspan(static_cast<std::size_t>(written));
        } else {
            error = written == 0 ? ENOSPC : errno == EINTR ? 0 : errno;
        }
    }
    blocks_.clear();
    return error;
}

std::string PcapngWriter::explain(int error) {
    return std::generic_category().message(error) + (error == EFBIG    ? ": raise the node's limit (ulimit -f)"
                                                     : error == EMFILE ? ": raise the node's limit (ulimit -n)"
                                                                       : os::advice_on_disk(error));
}

}  // namespace bowline::dataplane
