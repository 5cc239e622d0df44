// The input is a capture file: pcap or pcapng, plain, gzip or zstd.
//
// Datagrams, including reassembled ones, are unchanged after being written and read again. Compression does not change
// the result. Time never goes backwards in a replay. Error messages are printable, and name the file.

#include "tools/support/captures.hpp"

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <sys/mman.h>
#include <unistd.h>
#define ZLIB_CONST  // as in capture_input.cpp, which is in the same unit
#include <zlib.h>
#include <zstd.h>

#include "os/descriptor.hpp"
#include "protocol/printable.hpp"
#include "target.hpp"
#include "tools/traffic/capture_file.hpp"

namespace bowline::tools {
namespace {

/// The readers take a path. This one names memory.
class MemoryFile {
public:
    MemoryFile() { BOWLINE_CHECK(fd_); }

    void assign(std::string_view bytes) const {
        BOWLINE_CHECK(::ftruncate(fd_.get(), 0) == 0);
        BOWLINE_CHECK(::pwrite(fd_.get(), bytes.data(), bytes.size(), 0) == static_cast<ssize_t>(bytes.size()));
    }
    [[nodiscard]] std::string path() const { return "/proc/self/fd/" + std::to_string(fd_.get()); }

private:
    os::Descriptor fd_{::memfd_create("capture", MFD_CLOEXEC)};
};

struct Datagram {
    std::int64_t time_ns = 0;
    std::string payload;
    bool operator==(const Datagram&) const = default;
};

struct Contents {
    std::vector<Datagram> datagrams;
    std::string error;
    bool operator==(const Contents&) const = default;
};

Contents read_capture(const std::string& path) {
    Result<CaptureReader> reader = open_capture(path);
    if (!reader) {
        return {{}, reader.error().message};
    }
    Contents contents;
    Result<std::optional<CaptureReader::Datagram>> next = reader->next();
    for (; next && next->has_value(); next = reader->next()) {
        const auto [time_ns, payload, flow] = **next;
        contents.datagrams.push_back({time_ns, {reinterpret_cast<const char*>(payload.data()), payload.size()}});
    }
    contents.error = next ? "" : next.error().message;
    return contents;
}

/// Stored, not compressed, and with the smallest window: that is quickest.
std::string gzip(std::string plain) {
    constexpr int kWindowBitsWithHeader = 9 + 16;
    z_stream stream{};
    BOWLINE_CHECK(deflateInit2(&stream, 0, Z_DEFLATED, kWindowBitsWithHeader, 1, Z_DEFAULT_STRATEGY) == Z_OK);
    std::string packed(deflateBound(&stream, plain.size()), 0);
    stream.next_in = reinterpret_cast<Bytef*>(plain.data());
    stream.avail_in = static_cast<uInt>(plain.size());
    stream.next_out = reinterpret_cast<Bytef*>(packed.data());
    stream.avail_out = static_cast<uInt>(packed.size());
    BOWLINE_CHECK(deflate(&stream, Z_FINISH) == Z_STREAM_END);
    packed.resize(stream.total_out);
    deflateEnd(&stream);
    return packed;
}

std::string zstd(std::string_view plain) {
    std::string packed(ZSTD_compressBound(plain.size()), 0);
    packed.resize(ZSTD_compress(packed.data(), packed.size(), plain.data(), plain.size(), 1));
    return packed;
}

/// Whether a zstd frame may ask for more than 8 MiB (RFC 8878 §3.1.1.1). The reader grants 2 GiB, and libFuzzer does
/// not.
bool has_large_window(std::string_view bytes) {
    constexpr std::string_view kMagic = "\x28\xB5\x2F\xFD";
    for (std::size_t at = bytes.find(kMagic); at < bytes.size() && at + 5 < bytes.size();
         at = bytes.find(kMagic, at + 1)) {
        const auto flags = static_cast<std::uint8_t>(bytes[at + 4]);
        if ((flags & 0x20U) != 0 ? flags >= 0x80 : static_cast<std::uint8_t>(bytes[at + 5]) > 13 * 8) {
            return true;
        }
    }
    return false;
}

/// A replay never goes back in time, nor waits longer than it was told.
void check_times(const std::vector<Datagram>& datagrams, std::int64_t gap_max_ns) {
    CaptureTimeline timeline(gap_max_ns);
    std::int64_t last_ns = 0;
    for (const Datagram& datagram : datagrams) {
        BOWLINE_CHECK(datagram.time_ns >= 0);
        const std::int64_t due_ns = timeline.due(datagram.time_ns);
        BOWLINE_CHECK(due_ns >= last_ns && due_ns - last_ns <= gap_max_ns);
        last_ns = due_ns;
    }
}

void check_round_trip(std::vector<Datagram> datagrams, const std::string& path) {
    Result<CaptureWriter> writer = CaptureWriter::create(path);
    BOWLINE_CHECK(writer);
    for (Datagram& datagram : datagrams) {
        writer->write(datagram.time_ns, {}, std::as_bytes(std::span(datagram.payload)));
        datagram.payload.resize(std::min(datagram.payload.size(), CaptureWriter::kPayloadMax));
    }
    BOWLINE_CHECK(writer->close());
    const Contents again = read_capture(path);
    BOWLINE_CHECK(again.error.empty());
    BOWLINE_CHECK(again.datagrams == datagrams);
}

void check_capture(std::string_view bytes) {
    if (has_large_window(bytes)) {
        return;
    }
    static const MemoryFile file;
    file.assign(bytes);
    const Contents contents = read_capture(file.path());
    BOWLINE_CHECK(contents.error.empty() || contents.error.starts_with("'" + file.path() + "': "));
    BOWLINE_CHECK(protocol::is_printable(contents.error));
    if (contents.datagrams.empty()) {
        return;
    }
    check_times(contents.datagrams, 1'000'000'000);
    check_times(contents.datagrams, INT64_MAX);
    check_round_trip(contents.datagrams, file.path());
    if (const bool is_plain = bytes[0] == '\n' || bytes[0] == '\xA1' || bytes[3] == '\xA1';
        is_plain && bytes[0] != '\x1f') {
        const std::size_t half = bytes.size() / 2;
        file.assign(gzip(std::string(bytes.substr(0, half))) + gzip(std::string(bytes.substr(half))));
        BOWLINE_CHECK(read_capture(file.path()) == contents);
        file.assign(zstd(bytes.substr(0, half)) + zstd(bytes.substr(half)));
        BOWLINE_CHECK(read_capture(file.path()) == contents);
    }
}

}  // namespace
}  // namespace bowline::tools

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    bowline::tools::check_capture({reinterpret_cast<const char*>(data), size});
    return 0;
}
