// Captures as other programs write them.

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <zlib.h>
#include <zstd.h>

#include "../bad_input.hpp"
#include "dataplane/capture/merged_source.hpp"
#include "scratch_folder.hpp"
#include "tools/traffic/capture_file.hpp"

namespace bowline::tools {
namespace {

using Strings = std::vector<std::string>;

// Files are big-endian here; CaptureWriter's tests cover the other byte order.
std::string be(std::uint64_t value, unsigned bytes) {
    std::string out;
    while (bytes-- > 0) {
        out += static_cast<char>(value >> (8 * bytes));
    }
    return out;
}

constexpr unsigned kRawIp = 101;
constexpr unsigned kMore = 0x2000;

std::string udp(const std::string& payload) { return be(0, 4) + be(8 + payload.size(), 2) + be(0, 2) + payload; }
std::string ipv4(const std::string& body, std::size_t id = 0, unsigned flags = 0) {
    return be(0x4500, 2) + be(20 + body.size(), 2) + be(id, 2) + be(flags, 2) + be(0x40110000, 4) + be(1, 8) + body;
}
std::string ipv6_fragment(const std::string& body, unsigned flags) {
    return be(0x60000000, 4) + be(8 + body.size(), 2) + be(0x2c40, 2) + std::string(32, 1) + be(0x1100, 2) +
           be(flags, 2) + be(7, 4) + body;
}

std::string pcap(const Strings& packets, std::size_t cut_off = 0, std::size_t seconds_apart = 0) {
    std::string file = be(0xA1B2C3D400020004, 8) + be(0, 8) + be(65535, 4) + be(kRawIp, 4);
    for (std::size_t i = 0; i < packets.size(); ++i) {
        file += be(i * seconds_apart, 4) + be(0, 4) + be(packets[i].size(), 4) + be(packets[i].size() + cut_off, 4) +
                packets[i];
    }
    return file;
}

std::string block(unsigned type, std::string body) {
    body.resize((body.size() + 3) / 4 * 4);
    return be(type, 4) + be(body.size() + 12, 4) + body + be(body.size() + 12, 4);
}
std::string section() { return block(0x0A0D0D0A, be(0x1A2B3C4D00010000, 8) + be(UINT64_MAX, 8)); }
std::string interface(unsigned link, const std::string& options = "") {
    return block(1, be(link, 2) + be(0, 6) + options);
}
std::string packet(unsigned number, std::uint64_t ticks, const std::string& bytes) {
    return block(6, be(number, 4) + be(ticks, 8) + be(bytes.size(), 4) + be(bytes.size(), 4) + bytes);
}

std::string mixed_pcapng() {
    const std::string nanoseconds = be(0x0009000109000000, 8);
    const std::string quarters_from_ten_seconds = be(0x0009000182000000, 8) + be(0x000e0008, 4) + be(10, 8);
    const std::string tagged = std::string(12, 2) + be(0x9100000181000002, 8) + be(0x0800, 2);
    return section() + interface(1) + interface(kRawIp, nanoseconds) + interface(189) +
           packet(0, 5, tagged + ipv4(udp("a"))) + packet(2, 6, "USB") + block(5, "statistics") +
           packet(1, 7001, ipv4(udp("b"))) + section() + interface(0, quarters_from_ten_seconds) +
           packet(0, 1, be(2, 4) + ipv4(udp("c"))) + block(3, be(33, 4) + be(2, 4) + ipv4(udp("d")));
}

std::string gzip(std::string plain) {
    std::string packed(plain.size() + 1000, 0);
    z_stream stream{};
    EXPECT_EQ(deflateInit2(&stream, 1, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY), Z_OK);
    stream.next_in = reinterpret_cast<Bytef*>(plain.data());
    stream.avail_in = static_cast<uInt>(plain.size());
    stream.next_out = reinterpret_cast<Bytef*>(packed.data());
    stream.avail_out = static_cast<uInt>(packed.size());
    EXPECT_EQ(deflate(&stream, Z_FINISH), Z_STREAM_END);
    packed.resize(stream.total_out);
    deflateEnd(&stream);
    return packed;
}

std::string zstd(const std::string& plain) {
    std::string packed(ZSTD_compressBound(plain.size()), 0);
    packed.resize(ZSTD_compress(packed.data(), packed.size(), plain.data(), plain.size(), 1));
    return packed;
}

std::string ethernet(const std::string& ip, const std::string& tags = "") {
    return std::string(12, 2) + tags + be(0x0800, 2) + ip;
}
std::string gre(const std::string& body, unsigned flags = 0) { return ipv4(body, 0, flags).replace(9, 1, be(47, 1)); }

class CaptureFormats : public testing::Test {
protected:
    struct Contents {
        Strings payloads;
        std::vector<std::int64_t> times;
        std::uint64_t unused_fragments = 0;
        std::string error;
    };

    Contents read(const std::string& file) const {
        const std::string path = folder_ / "capture";
        std::remove(path.c_str());  // overwriting would make ext4 flush it
        std::ofstream(path) << file;
        Contents contents;
        Result<CaptureReader> reader = open_capture(path);
        if (!reader) {
            contents.error = reader.error().message;
            return contents;
        }
        Result<std::optional<CaptureReader::Datagram>> next = reader->next();
        for (; next && next->has_value(); next = reader->next()) {
            contents.payloads.emplace_back(reinterpret_cast<const char*>((*next)->payload.data()),
                                           (*next)->payload.size());
            contents.times.push_back((*next)->time_ns);
        }
        contents.error = next ? "" : next.error().message;
        contents.unused_fragments = reader->skipped(PacketSkip::fragment);
        return contents;
    }

    const std::string text = "twenty bytes of text";
    const std::string head = udp(text).substr(0, 16);
    const std::string tail = udp(text).substr(16);

private:
    ScratchFolder folder_;
};

TEST_F(CaptureFormats, EachInterfaceHasItsOwnLinkAndClock) {
    const Contents contents = read(mixed_pcapng());
    EXPECT_EQ(contents.error, "");
    EXPECT_EQ(contents.payloads, Strings({"a", "b", "c", "d"}));
    EXPECT_EQ(contents.times, std::vector<std::int64_t>({5000, 7001, 10'250'000'000, 10'250'000'000}));
    EXPECT_NE(read(section() + interface(189) + packet(0, 0, "x")).error.find("a capture of link type 189"),
              std::string::npos);
}

TEST_F(CaptureFormats, GzipIsReadAsFarAsItGoes) {
    for (const std::string& plain : {pcap(Strings(5000, ipv4(udp(text)))), mixed_pcapng()}) {
        const std::string packed = gzip(plain.substr(0, 50)) + gzip(plain.substr(50));
        EXPECT_EQ(read(packed).error, "");
        const Contents cut = read(packed.substr(0, packed.size() - 1));
        EXPECT_EQ(cut.payloads, read(plain).payloads);
        EXPECT_TRUE(cut.error.ends_with("the gzip data is damaged or truncated")) << cut.error;
    }
}

TEST_F(CaptureFormats, ZstdMayHaveSeveralAndSkippableFrames) {
    const std::string skippable = be(0x5E2A4D1803000000, 8) + "abc";
    const std::string plain = pcap(Strings(5000, ipv4(udp(text))));
    const Contents contents =
        read(skippable + zstd(plain.substr(0, 50)) + zstd("") + zstd(plain.substr(50)) + skippable);
    EXPECT_EQ(contents.error, "");
    EXPECT_EQ(contents.payloads, Strings(5000, text));
}

TEST_F(CaptureFormats, AZstdFrameThatIsCutOffAnywhereIsAnError) {
    const std::string frame = zstd(mixed_pcapng());
    for (std::size_t size = 1; size < frame.size(); ++size) {
        const Contents cut = read(frame + frame.substr(0, size));
        ASSERT_EQ(cut.payloads.size(), 4U);
        ASSERT_TRUE(cut.error.ends_with("the zstd data is damaged or truncated")) << size;
    }
}

TEST_F(CaptureFormats, ZstdMayHaveALongWindow) {
    const std::string frame = be(0x28B52FFD00, 5) + be((28U - 10) << 3U, 1);  // libzstd's default limit is 2^27
    const std::string last_raw_block_of_69 = be(0x290200, 3);
    EXPECT_EQ(read(frame + last_raw_block_of_69 + pcap({ipv4(udp("a"))})).payloads, Strings({"a"}));
}

TEST_F(CaptureFormats, NasdaqsItchFileIsRecognized) {
    const std::string itch = be(12, 2) + "S" + std::string(10, 0) + "O";
    for (const std::string& file : {itch, gzip(itch), be(0, 2) + itch.substr(2)}) {
        EXPECT_NE(read(file).error.find("Nasdaq's ITCH messages"), std::string::npos);
    }
}

TEST_F(CaptureFormats, MirroredAndStampedFramesAreUnwrapped) {
    const std::string ip = ipv4(udp(text));
    const std::string type_1 = be(0x88BE, 4);
    const std::string type_3 = be(0x100022EB00000001, 8) + be(0x2007, 2) + be(0, 8);
    const std::string tag = be(0x81000007, 4);
    for (const std::string& frame :
         {ethernet(gre(type_1 + ethernet(ip, tag))),
          ethernet(gre(be(0x100088BE00000001, 8) + be(0x1007, 2) + be(0, 6) + ethernet(ip))),
          ethernet(gre(type_3 + be(0, 2) + ethernet(ip)), be(0x81000009, 4)),
          ethernet(gre(type_3 + be(1, 2) + be(0, 8) + ethernet(ip))), ethernet(gre(type_3 + be(0x0800, 2) + ip)),
          ethernet(ip, be(0xD28B00010010, 6) + be(5, 8) + tag), ethernet(ip, tag + be(0xD28B00010121, 6) + be(5, 6))}) {
        const std::span<const std::byte> bytes = std::as_bytes(std::span(frame));
        const dataplane::UdpPayload found = find_udp_payload(bytes, dataplane::LinkType::ethernet);
        EXPECT_TRUE(std::ranges::equal(found.bytes, bytes.last(text.size())));
        EXPECT_EQ(found.flow.vlan, 7);
        for (auto end = bytes.begin(); end != bytes.end(); ++end) {
            EXPECT_NE(find_udp_payload(std::vector(bytes.begin(), end), dataplane::LinkType::ethernet).skip,
                      PacketSkip::none);
        }
    }
    const std::string mirrored = type_1 + ethernet(ipv4(head, 1, kMore));
    EXPECT_EQ(read(pcap({gre(mirrored.substr(0, 48), kMore), gre(mirrored.substr(48), 6),
                         gre(type_1 + ethernet(ipv4(tail, 1, 2)))}))
                  .payloads,
              Strings({text}))
        << "fragments in fragments";
}

TEST(MergedCaptures, AFileThatIsOverwrittenBeforeItsTurnIsAnError) {
    const ScratchFolder folder;
    std::ofstream(folder / "ring0") << section() + interface(kRawIp) + packet(0, 1, "a");
    std::ofstream(folder / "ring1") << section() + interface(kRawIp) + packet(0, 2, "b");
    const dataplane::PipeWait wait;
    const auto source = open_merged(*dataplane::find_capture_files(Strings({folder / "ring?"})), wait);
    ASSERT_TRUE(source);
    EXPECT_TRUE((*source)->next());
    std::ofstream(folder / "ring1") << section() + interface(kRawIp) + packet(0, 9, "c");
    EXPECT_NE((*source)->next().error().message.find("ring1': the file has been overwritten"), std::string::npos);
}

TEST(MergedCaptures, TheInterfacesOfAFileAreMergedByTimeBeforeItsError) {
    const ScratchFolder folder;
    std::ofstream(folder / "day") << section() + interface(kRawIp) + interface(kRawIp) + interface(kRawIp) +
                                         packet(1, 2, "b") + packet(1, 9'000'000, "d") + packet(1, 4, "e") +
                                         packet(0, 1, "a") + packet(0, 3, "c") + "cut";
    const dataplane::PipeWait wait;
    const auto source = open_merged(*dataplane::find_capture_files(Strings({folder / "day"})), wait);
    ASSERT_TRUE(source);
    for (const char due : std::string("abcde")) {
        const auto read = (*source)->next();
        ASSERT_TRUE(read && read->has_value());
        EXPECT_EQ(read->value_or(dataplane::CapturedPacket()).bytes[0], static_cast<std::byte>(due));
    }
    EXPECT_NE((*source)->next().error().message.find("is truncated"), std::string::npos);
}

TEST(MergedCaptures, APipeWithoutAWriterIsReportedAndCanBeStopped) {
    const ScratchFolder folder;
    const std::string fifo = folder / "fifo";
    ASSERT_EQ(::mkfifo(fifo.c_str(), 0600), 0);
    dataplane::PipeWait wait{.stop = os::Descriptor(::eventfd(0, EFD_CLOEXEC)),
                             .patience = std::chrono::milliseconds(1)};
    wait.on_silent = [&](const std::string&) { ::eventfd_write(wait.stop.get(), 1); };
    const auto source = open_merged(*dataplane::find_capture_files(Strings({fifo})), wait);
    ASSERT_TRUE(source);
    EXPECT_EQ((*source)->next().error().message, "'" + fifo + "': reading was stopped");
}

TEST_F(CaptureFormats, OffloadLeavesLengthsAtZero) {
    const std::string ip_only = be(0x45000000, 4) + ipv4(udp(text)).substr(4);
    const std::string udp_too = ip_only.substr(0, 20) + be(0, 8) + text;
    EXPECT_EQ(read(pcap({ip_only, udp_too})).payloads, Strings(2, text));
    EXPECT_EQ(read(pcap({udp_too}, 1)).payloads, Strings()) << "not captured whole";
}

TEST_F(CaptureFormats, FragmentsAreReassembledInEveryOrder) {
    Strings fragments = {ipv4(head, 1, kMore),       ipv4(tail.substr(0, 8), 1, kMore | 2U),
                         ipv4(tail.substr(8), 1, 3), ipv4(head, 1, kMore),
                         ipv6_fragment(head, 1),     ipv6_fragment(tail, 16)};
    std::sort(fragments.begin(), fragments.end());
    do {
        const Contents contents = read(pcap(fragments));
        ASSERT_EQ(contents.payloads, Strings(2, text));
        ASSERT_EQ(contents.unused_fragments, 1U) << "the duplicate";
    } while (std::next_permutation(fragments.begin(), fragments.end()));
}

TEST_F(CaptureFormats, FragmentsOfDifferentDatagramsAreNotMixed) {
    const std::string first = ipv4(head, 1, kMore);
    EXPECT_EQ(read(pcap({first, ipv4(tail, 2, 2)})).unused_fragments, 2U) << "another id";
    EXPECT_EQ(read(pcap({first, ipv4(tail, 1, 1)})).unused_fragments, 2U) << "overlapping";
    EXPECT_EQ(read(pcap({first, ipv4(tail, 1, 2)}, 0, 31)).unused_fragments, 2U) << "too late";
    EXPECT_EQ(read(pcap({ipv4(udp("leftover"), 1, kMore), first, ipv4(tail, 1, 2)})).payloads, Strings({text}));
}

TEST_F(CaptureFormats, OnlyTheLatestIncompleteDatagramsAreKept) {
    Strings fragments;
    for (std::size_t id = 0; id <= 256; ++id) {
        fragments.push_back(ipv4(head, id, kMore));
    }
    fragments.push_back(ipv4(tail, 1, 2));
    fragments.push_back(ipv4(tail, 0, 2));
    EXPECT_EQ(read(pcap(fragments)).payloads, Strings({text}));
}

TEST_F(CaptureFormats, ADamagedFileIsReadOrRefusedByName) {
    const std::string fragments =
        pcap({ipv4(head, 1, kMore), ipv6_fragment(tail, 16), ipv4(tail, 1, 2), ipv6_fragment(head, 1)});
    for (const std::string& good : {mixed_pcapng(), fragments, gzip(fragments), zstd(fragments)}) {
        for (std::uint32_t seed = 0; seed < 3000; ++seed) {
            const Contents contents = read(bad_input::damaged(good, seed));
            ASSERT_TRUE(contents.error.empty() || contents.error.find("/capture': ") != std::string::npos) << seed;
            ASSERT_TRUE(std::ranges::all_of(contents.times, [](std::int64_t ns) { return ns >= 0; })) << seed;
        }
    }
}

}  // namespace
}  // namespace bowline::tools
