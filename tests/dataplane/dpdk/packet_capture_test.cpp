#include "dataplane/dpdk/packet_capture.hpp"

#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <unistd.h>

#include "dataplane/dpdk/dpdk_port.hpp"
#include "tests/dataplane/dpdk/eal_fixture.hpp"

namespace bowline::dataplane::dpdk {
namespace {

/// What the test needs of a pcapng file (draft-ietf-opsawg-pcapng §4.2, §4.3).
struct CaptureContents {
    struct Copy {
        std::uint32_t interface;
        std::uint64_t time_ns;
        std::string bytes;
    };
    std::vector<std::string> interfaces;  ///< whole blocks
    std::vector<Copy> copies;

    explicit CaptureContents(const std::string& path) {
        std::ifstream file(path, std::ios::binary);
        const std::string all(std::istreambuf_iterator<char>(file), {});
        const auto word = [&](std::size_t at) {
            std::uint32_t value = 0;
            std::memcpy(&value, &all.at(at), sizeof value);
            return value;
        };
        for (std::size_t at = 0; at < all.size() && word(at + 4) != 0; at += word(at + 4)) {
            if (word(at) == 1) {
                interfaces.push_back(all.substr(at, word(at + 4)));
            } else if (word(at) == 6) {
                copies.push_back({word(at + 8), std::uint64_t{word(at + 12)} << 32U | word(at + 16),
                                  all.substr(at + 28, word(at + 20))});
            }
        }
    }
};

std::uint64_t wall_clock_ns() {
    return static_cast<std::uint64_t>(
        std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count());
}

TEST(PacketCapture, APacketHasItsBytesItsPortAndTheTimeOfTheWallClock) {
    const std::unique_ptr<Device> other = open_device("null");
    const std::unique_ptr<Device> device = open_device("null");
    ASSERT_TRUE(other != nullptr && device != nullptr);
    const std::string path = std::filesystem::temp_directory_path() / ("bowline-capture-" + std::to_string(getpid()));
    const Result<std::unique_ptr<PacketCapture>> capture = PacketCapture::start(*device, path, {});
    ASSERT_TRUE(capture) << capture.error().message;

    DpdkPort port(*device);
    const std::vector<std::string> frames = {std::string(61, 'a'), std::string(1514, 'b')};
    std::vector<std::uint64_t> times = {wall_clock_ns()};
    for (const std::string& frame : frames) {
        Packet* packet = port.alloc();
        std::memcpy(port.payload(packet), frame.data(), frame.size());
        port.seal(packet, 0, static_cast<std::uint32_t>(frame.size()));
        ASSERT_EQ(port.tx_burst(&packet, 1), 1);
        times.push_back(wall_clock_ns());
    }
    EXPECT_EQ((*capture)->stop().packets, frames.size());
    const CaptureContents file(path);
    std::filesystem::remove(path);

    ASSERT_EQ(file.copies.size(), frames.size());
    for (std::size_t i = 0; i < frames.size(); ++i) {
        const CaptureContents::Copy& copy = file.copies[i];
        EXPECT_EQ(copy.bytes, frames[i]);
        EXPECT_GE(copy.time_ns, times[i]);
        EXPECT_LE(copy.time_ns, times[i + 1]);
        ASSERT_LT(copy.interface, file.interfaces.size());
        const std::string& interface = file.interfaces[copy.interface];
        EXPECT_NE(interface.find("vdev-" + device->info().name), std::string::npos);
        EXPECT_NE(interface.find(std::string_view("\x09\0\x01\0\x09", 5)), std::string::npos) << "counts nanoseconds";
    }
}

}  // namespace
}  // namespace bowline::dataplane::dpdk
