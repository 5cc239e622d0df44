// The controller on a KernelLink.
#include "control/link/kernel_link.hpp"

#include <vector>

#include <gtest/gtest.h>

#include "../address_drills.hpp"
#include "../control_bench.hpp"

namespace bowline::control::test {
namespace {

class KernelLinkTest : public testing::Test {
protected:
    KernelLinkTest() {
        bench_.controller().probe_address_first(Duration::ms(100));
        bench_.controller().start(bench_.now);
        bench_.run_for(Duration());
    }

    Bench bench_{kernel_node("m"),
                 {{.name = name("a"), .ip = ip("192.0.2.2"), .static_mac = {}},
                  {.name = name("z"), .ip = ip("fd00::2"), .static_mac = {}}}};
};

TEST_F(KernelLinkTest, GreetsAtOnceFromWhereverTheKernelLikesAndSendsNothingElse) {
    EXPECT_EQ(bench_.controller().address_status().state, AddressStatus::State::ours);
    EXPECT_EQ(bench_.sent(wire::Type::hello).size(), 2U);
    bench_.controller().on_link_back(bench_.now);
    bench_.run_for(Duration::s(60));
    for (const SentFrame& frame : bench_.frames) {
        EXPECT_TRUE(frame.is(wire::Type::hello));
        EXPECT_EQ(frame.parsed.dst_mac, wire::kKernelMac);
        EXPECT_EQ(frame.parsed.src_ip, frame.parsed.dst_ip.unspecified());
    }
    EXPECT_TRUE(bench_.logged(LogLevel::error).empty());
}

TEST_F(KernelLinkTest, TakesAnyUnicastDestinationWhateverTheChecksums) {
    const auto hello_to = [this](const char* own) {
        Bytes frame =
            Bench::hello_frame(wire::Type::hello, bench_.hello_of(kA, 77, 1, 5), bench_.via_kernel("192.0.2.2", own));
        frame[wire::kEthernetBytes + 10] ^= std::byte{1};
        bench_.notice(Notice::Kind::frame, frame);
    };
    hello_to("224.0.0.1");
    EXPECT_EQ(bench_.counter(Counter::not_for_us), 1U);
    hello_to("10.1.2.3");
    ASSERT_EQ(bench_.sent(wire::Type::hello_ack).size(), 1U);
    EXPECT_EQ(bench_.sent(wire::Type::hello_ack)[0]->parsed.src_ip, ip("10.1.2.3"));
}

TEST_F(KernelLinkTest, AResetLeavesFromTheAddressThatWasAsked) {
    bench_.notice(Notice::Kind::unknown_tag,
                  Bench::packet_frame(wire::Type::heartbeat, 1, 2, {}, bench_.via_kernel("fd00::2", "fd00::7")));
    ASSERT_EQ(bench_.sent(wire::Type::reset).size(), 1U);
    EXPECT_EQ(bench_.sent(wire::Type::reset)[0]->parsed.src_ip, ip("fd00::7"));
}

TEST_F(KernelLinkTest, OurOwnGreetingIsRepeatedFromTheAddressThatThePeerKnows) {
    bench_.notice(Notice::Kind::frame, Bench::hello_frame(wire::Type::hello, bench_.hello_of(kC, 77, 1, 5),
                                                          bench_.via_kernel("fd00::2", "fd00::7")));
    bench_.clear();
    bench_.run_for(Duration::s(3));
    ASSERT_FALSE(bench_.frames.empty());
    for (const SentFrame& frame : bench_.frames) {
        EXPECT_EQ(frame.parsed.src_ip, frame.parsed.dst_ip.is_v6() ? ip("fd00::7") : ip("0.0.0.0"));
    }
}

TEST_F(KernelLinkTest, APeerThatMovesToTheOtherFamilyGetsASourceOfThat) {
    bench_.associate(kA, bench_.hello_of(kA, 77, 1, 5), bench_.via_kernel("192.0.2.2", "10.0.0.1"));
    bench_.change({{kA, PeerSpec{.name = name("a"), .ip = ip("fd00::3"), .static_mac = {}}}});
    EXPECT_EQ(bench_.said(Command::Kind::set_endpoints).back()->endpoints.src_ip, ip("::"));
}

TEST(KernelLinkSource, MovesOnlyWithACompletedHandshakeWhileThePeerIsUp) { EXPECT_EQ(drill_unproved_hello(), ""); }

TEST(KernelLinkSource, IsLeftToTheKernelWhileThePeerIsDown) { EXPECT_EQ(drill_source_while_down(), ""); }

}  // namespace
}  // namespace bowline::control::test
