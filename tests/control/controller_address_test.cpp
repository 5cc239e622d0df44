// Address conflicts (RFC 5227), as newcomer, holder and bystander.
#include <gtest/gtest.h>

#include "control/controller.hpp"
#include "control_bench.hpp"

namespace bowline::control {
namespace {

using namespace test;
using State = AddressStatus::State;

class AddressConflict : public testing::Test {
protected:
    void start_probing() {
        bench_.controller().probe_address_first(Duration::ms(100));
        bench_.controller().start(bench_.now);
    }
    void hear(std::uint8_t from_mac, const char* sender, const char* target) {
        bench_.notice(Notice::Kind::frame,
                      bench_.arp_frame(wire::make_arp_request(mac(from_mac), ip(sender), ip(target))));
        bench_.run_for(Duration());
    }
    State state() { return bench_.controller().address_status().state; }
    wire::MacAddress peer_mac() { return bench_.said(Command::Kind::set_endpoints).back()->endpoints.dst_mac; }

    Bench bench_{node("b", "10.0.0.1", 1), {{.name = name("a"), .ip = ip("10.0.0.2"), .static_mac = {}}}};
};

TEST_F(AddressConflict, OnlyThreeProbesLeaveBeforeTheAnnouncement) {
    start_probing();
    hear(2, "10.0.0.2", "10.0.0.1");
    hear(1, "10.0.0.1", "10.0.0.1");  // our own MAC is no rival
    bench_.notice(Notice::Kind::wanted, 0);
    bench_.notice(Notice::Kind::frame,
                  Bench::hello_frame(wire::Type::hello, bench_.hello_of(0, 7, 1, 9), bench_.from(0, 2)));
    bench_.run_for(Duration::ms(99));
    ASSERT_EQ(bench_.frames.size(), 3U);
    for (const SentFrame& frame : bench_.frames) {
        ASSERT_TRUE(frame.arp);
        EXPECT_EQ(frame.arp->sender_ip, ip("0.0.0.0"));
        EXPECT_EQ(frame.arp->target_ip, ip("10.0.0.1"));
    }
    bench_.run_for(Duration::ms(1));
    EXPECT_EQ(state(), State::ours);
    ASSERT_EQ(bench_.frames.size(), 5U);
    EXPECT_EQ(bench_.frames[3].arp->sender_ip, ip("10.0.0.1"));
    EXPECT_EQ(bench_.frames[4].arp->target_ip, ip("10.0.0.2"));
}

TEST_F(AddressConflict, ATakenAddressIsLeftAloneUntilItIsFree) {
    start_probing();
    for (const char* sender : {"0.0.0.0", "10.0.0.1"}) {
        hear(9, sender, "10.0.0.1");
        bench_.run_for(Duration::s(1));
        EXPECT_EQ(state(), State::taken);
    }
    EXPECT_TRUE(bench_.frames.empty());
    EXPECT_EQ(bench_.warnings_with("10.0.0.1 is already in use by 02:00:00:00:00:09"), 1U);
    bench_.run_for(Duration::s(3));
    EXPECT_EQ(state(), State::ours);
}

TEST_F(AddressConflict, TheHolderDefendsOnceInTenSeconds) {
    for (int second = 0; second < 15; ++second) {
        hear(9, "10.0.0.1", "10.0.0.1");
        bench_.run_for(Duration::s(1));
    }
    ASSERT_EQ(bench_.frames.size(), 2U);
    EXPECT_EQ(bench_.frames[0].parsed.dst_mac, wire::MacAddress::broadcast());
    EXPECT_EQ(bench_.frames[0].arp->sender_ip, ip("10.0.0.1"));
    EXPECT_EQ(bench_.counter(Counter::address_defended), 2U);
}

TEST_F(AddressConflict, APeerThatHasDefendedKeepsItsAddressWhileItAnswers) {
    for (int second = 0; second < 20; ++second) {
        hear(2, "10.0.0.2", "10.0.0.2");
        hear(9, "10.0.0.2", "10.0.0.2");
        EXPECT_EQ(peer_mac(), second == 0 ? mac(9) : mac(2));
        bench_.run_for(Duration::s(1));
    }
    bench_.run_for(Duration::s(4));
    hear(9, "10.0.0.2", "10.0.0.2");
    EXPECT_EQ(peer_mac(), mac(9));
}

TEST_F(AddressConflict, APeerThatNamesItsFormerMacHasMoved) {
    for (const int member : {2, 9, 2}) hear(static_cast<std::uint8_t>(member), "10.0.0.2", "10.0.0.2");
    wire::Arp request = wire::make_arp_request(mac(9), ip("10.0.0.2"), ip("10.0.0.1"));
    request.target_mac = mac(2);
    bench_.notice(Notice::Kind::frame, bench_.arp_frame(request));
    bench_.run_for(Duration());
    EXPECT_EQ(peer_mac(), mac(9));

    bench_.controller().set_own_mac(mac(7));
    bench_.controller().on_link_back(bench_.now);
    bench_.run_for(Duration());
    EXPECT_EQ(bench_.frames.back().arp.value().target_mac, mac(1));
}

}  // namespace
}  // namespace bowline::control
