// Reconfiguration at run time: peers are added, removed, re-added and moved.
#include <vector>

#include <gtest/gtest.h>

#include "control/controller.hpp"
#include "control_bench.hpp"

namespace bowline::control {
namespace {

using namespace test;
using dataplane::DownReason;
using Kind = Command::Kind;
using wire::Type;

constexpr PeerIndex kSecond = 1;

PeerSpec a() { return {.name = name("a"), .ip = ip("10.0.0.2"), .static_mac = mac(2)}; }
/// This peer's name also sorts before ours, so its HELLO wins a simultaneous handshake.
PeerSpec second() { return {.name = name("a2"), .ip = ip("10.0.0.3"), .static_mac = mac(3)}; }

protocol::Settings with_views(protocol::ViewSource views) {
    protocol::Settings settings;
    settings.views = views;
    return settings;
}

class ChangePeers : public testing::TestWithParam<protocol::ViewSource> {
protected:
    ChangePeers() {
        controller_.start(bench_.now);
        bench_.run_for(Duration());
        bench_.clear();
    }
    [[nodiscard]] std::vector<Kind> said_of(PeerIndex peer) const {
        std::vector<Kind> kinds;
        for (const Command& command : bench_.commands) {
            if (command.peer == peer) kinds.push_back(command.kind);
        }
        return kinds;
    }

    Bench bench_{node("b", "10.0.0.1", 1), {a()}, with_views(GetParam()), 1};
    Controller& controller_ = bench_.controller();
};
using InAStaticView = ChangePeers;
using InExternalViews = ChangePeers;
INSTANTIATE_TEST_SUITE_P(Views, InAStaticView, testing::Values(protocol::ViewSource::fixed));
INSTANTIATE_TEST_SUITE_P(Views, InExternalViews, testing::Values(protocol::ViewSource::external));

TEST_P(InAStaticView, TheWorkerHearsNothingOfAPeerThatIsRemovedAtOnce) {
    bench_.change({{.peer = kSecond, .spec = second()}, {.peer = kSecond, .spec = {}}});
    EXPECT_TRUE(said_of(kSecond).empty());
}

TEST_P(InAStaticView, ANewPeerIsAMemberAndGreetedAtOnce) {
    EXPECT_EQ(controller_.view().id, 1U);
    bench_.change({{.peer = kSecond, .spec = second()}});
    EXPECT_EQ(said_of(kSecond), (std::vector{Kind::adopt, Kind::set_endpoints, Kind::admit}));
    ASSERT_EQ(bench_.sent(Type::hello).size(), 1U);
    EXPECT_EQ(bench_.sent(Type::hello)[0]->hello->to, name("a2"));
    EXPECT_EQ(bench_.sent(Type::hello)[0]->parsed.dst_mac, mac(3));
    EXPECT_EQ(controller_.view().peers, (std::vector<PeerIndex>{kA, kSecond}));
    ASSERT_EQ(bench_.said(Kind::view_changed).size(), 1U);
    EXPECT_EQ(bench_.said(Kind::view_changed)[0]->number, 2U);
    bench_.associate(kSecond, 3, 77, 1, 0x1234);
    EXPECT_TRUE(controller_.associated(kSecond));
    EXPECT_FALSE(controller_.associated(kA));
}

TEST_P(InAStaticView, ARemovedPeerIsToldAndNeitherGreetedNorAnswered) {
    const std::uint32_t tag = bench_.associate(kA, 2, 77, 1, 0x1234);
    bench_.clear();
    bench_.change({{.peer = kA, .spec = {}}});
    EXPECT_FALSE(controller_.associated(kA));
    ASSERT_FALSE(said_of(kA).empty());
    EXPECT_EQ(said_of(kA).front(), Kind::part) << "which excludes it and says farewell";
    EXPECT_TRUE(bench_.said(Kind::exclude).empty());
    EXPECT_TRUE(controller_.view().peers.empty());
    EXPECT_EQ(bench_.said(Kind::view_changed).size(), 1U);

    // Both notices queued before the removal and new packets from the peer are ignored.
    bench_.clear();
    bench_.notice(Notice::Kind::associated, kA, tag);
    bench_.notice(Notice::Kind::heard, kA);
    bench_.notice(Notice::Kind::wanted, kA);
    bench_.notice(Notice::Kind::gave_up, kA);
    bench_.notice(Notice::Kind::frame,
                  Bench::hello_frame(Type::hello, bench_.hello_of(kA, 77, 2, 0x2345), bench_.from(kA, 2)));
    bench_.run_for(Duration::s(10));
    EXPECT_TRUE(bench_.frames.empty());
    EXPECT_TRUE(bench_.commands.empty() || said_of(kA).empty());
    EXPECT_EQ(bench_.warnings_with("the address of no configured peer"), 1U);
    EXPECT_TRUE(bench_.all_packets_are_back());
}

TEST_P(InAStaticView, APeerThatIsBackHasItsNumberAgain) {
    bench_.associate(kA, 2, 77, 1, 0x1234);
    bench_.change({{.peer = kA, .spec = {}}});
    bench_.clear();
    bench_.change({{.peer = kA, .spec = a()}});
    EXPECT_EQ(controller_.peer_count(), 1U);
    EXPECT_EQ(said_of(kA).front(), Kind::adopt);
    EXPECT_EQ(bench_.said(Kind::admit).size(), 1U);
    EXPECT_FALSE(bench_.sent(Type::hello).empty());
    bench_.associate(kA, 2, 77, 2, 0x2345);
}

TEST_P(InAStaticView, GoneAndBackBeforeTheWorkerHearsOfItBeginsAnew) {
    bench_.associate(kA, 2, 77, 1, 0x1234);
    bench_.clear();
    controller_.change_peers(bench_.now, std::vector<PeerChange>{{.peer = kA, .spec = {}}});
    controller_.change_peers(bench_.now, std::vector<PeerChange>{{.peer = kA, .spec = a()}});
    bench_.run_for(Duration());
    const std::vector<Kind> said = said_of(kA);
    ASSERT_GE(said.size(), 4U);
    EXPECT_EQ(std::vector(said.begin(), said.begin() + 4),
              (std::vector{Kind::part, Kind::adopt, Kind::set_endpoints, Kind::admit}));
    EXPECT_FALSE(controller_.associated(kA));
    EXPECT_FALSE(bench_.sent(Type::hello).empty());
}

TEST_P(InAStaticView, PeersMayTakeEachOthersAddresses) {
    bench_.change({{.peer = kSecond, .spec = second()}});
    bench_.clear();
    PeerSpec moved_a = a();
    PeerSpec moved_second = second();
    std::swap(moved_a.ip, moved_second.ip);
    std::swap(moved_a.static_mac, moved_second.static_mac);
    bench_.change({{.peer = kA, .spec = moved_a}, {.peer = kSecond, .spec = moved_second}});
    ASSERT_EQ(bench_.said(Kind::set_endpoints).size(), 2U);
    EXPECT_EQ(bench_.said(Kind::set_endpoints)[0]->endpoints.dst_ip, ip("10.0.0.3"));
    EXPECT_EQ(bench_.said(Kind::set_endpoints)[0]->endpoints.dst_mac, mac(3));
    EXPECT_TRUE(bench_.said(Kind::view_changed).empty()) << "the members are the same";
    bench_.associate(kA, 3, 77, 1, 0x1234);
    bench_.associate(kSecond, 2, 78, 1, 0x2345);
}

TEST_P(InAStaticView, AMovedPeerIsGreetedWhereItIsNow) {
    bench_.associate(kA, 2, 77, 1, 0x1234);
    bench_.run_for(Duration::s(1));
    bench_.clear();
    PeerSpec moved = a();
    moved.ip = ip("10.0.0.9");
    moved.static_mac.reset();
    bench_.change({{.peer = kA, .spec = moved}});
    ASSERT_EQ(bench_.frames.size(), 1U);
    ASSERT_TRUE(bench_.frames[0].arp) << "first it is requested";
    EXPECT_EQ(bench_.frames[0].arp->target_ip, ip("10.0.0.9"));
    EXPECT_TRUE(controller_.associated(kA)) << "what is in use stays until somebody proves to be there";
    bench_.notice(Notice::Kind::frame, bench_.arp_frame(bench_.arp_reply(kA, 9)));
    bench_.run_for(Duration());
    ASSERT_FALSE(bench_.sent(Type::hello).empty());
    EXPECT_EQ(bench_.sent(Type::hello)[0]->parsed.dst_ip, ip("10.0.0.9"));
    EXPECT_EQ(bench_.sent(Type::hello)[0]->parsed.dst_mac, mac(9));
}

TEST_P(InExternalViews, ANewPeerIsGreetedWhenAViewHasIt) {
    bench_.change({{.peer = kSecond, .spec = second()}});
    EXPECT_EQ(said_of(kSecond), (std::vector{Kind::adopt, Kind::set_endpoints}));
    EXPECT_TRUE(bench_.sent(Type::hello).empty());
    EXPECT_EQ(controller_.view().id, 0U);
    controller_.install_view(bench_.now, std::vector{kSecond});
    bench_.run_for(Duration());
    EXPECT_EQ(bench_.sent(Type::hello).size(), 1U);
}

TEST_P(InExternalViews, AViewThatStillHasARemovedPeerIsInstalledWithoutIt) {
    bench_.change({{.peer = kSecond, .spec = second()}});
    bench_.change({{.peer = kA, .spec = {}}});
    controller_.install_view(bench_.now, std::vector{kSecond, kA});
    bench_.run_for(Duration());
    EXPECT_EQ(controller_.view().peers, std::vector{kSecond});
}

}  // namespace
}  // namespace bowline::control
