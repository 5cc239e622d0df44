#include <cstring>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "dataplane/dpdk/dpdk_port.hpp"
#include "dataplane/frame_tap.hpp"
#include "tests/dataplane/dpdk/eal_fixture.hpp"

namespace bowline::dataplane::dpdk {
namespace {

struct RecordingTap final : FrameTap {
    void on_frame(std::span<const std::byte> frame, bool outgoing) override {
        seen.push_back((outgoing ? "out " : "in ") +
                       std::string(reinterpret_cast<const char*>(frame.data()), frame.size()));
    }
    std::vector<std::string> seen;
};

TEST(TapHooks, ATapSeesItsDevicesFramesInBothDirectionsForAsLongAsItIsSet) {
    RecordingTap tap;
    const std::unique_ptr<Device> tapped = open_device("ring:tapped");
    const std::unique_ptr<Device> other = open_device("ring:tapped");
    ASSERT_TRUE(tapped != nullptr && other != nullptr);
    DpdkPort near(*tapped);
    DpdkPort far(*other);
    const auto pass = [](DpdkPort& from, DpdkPort& to, const std::string& frame) {
        Packet* packet = from.alloc();
        std::memcpy(from.payload(packet), frame.data(), frame.size());
        from.seal(packet, 0, static_cast<std::uint32_t>(frame.size()));
        ASSERT_EQ(from.tx_burst(&packet, 1), 1);
        ASSERT_EQ(to.rx_burst(&packet, 1), 1);
        to.free(packet);
    };
    const std::string question(61, 'q');
    const std::string answer(1514, 'a');
    for (int capture = 0; capture < 2; ++capture) {
        ASSERT_TRUE(tapped->set_tap(&tap));
        pass(near, far, question);
        pass(far, near, answer);
        ASSERT_TRUE(tapped->set_tap(nullptr));
        pass(near, far, question);
        pass(far, near, answer);
        EXPECT_EQ(std::exchange(tap.seen, {}), (std::vector{"out " + question, "in " + answer}));
    }
}

}  // namespace
}  // namespace bowline::dataplane::dpdk
