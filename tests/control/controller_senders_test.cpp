// Senders whose source address a NAT has changed. The scenarios `published_*` run whole nodes, also with keys.
#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "control/membership.hpp"
#include "control_bench.hpp"

namespace bowline::control::test {
namespace {

/// Two containers on one machine.
std::vector<PeerSpec> published_peers() {
    return {{.name = name("a"), .ip = ip("10.0.0.2"), .static_mac = {}, .port = 9001},
            {.name = name("b"), .ip = ip("10.0.0.2"), .static_mac = {}, .port = 9002}};
}

LocalNode advertising_node() {
    LocalNode local = kernel_node("m");
    local.advertised = {ip("10.0.0.2"), 9003};
    return local;
}

class TranslatedBench : public Bench {
public:
    explicit TranslatedBench(const LocalNode& local) : Bench(local, published_peers()) {
        controller().start(now);
        run_for(Duration());
    }
    [[nodiscard]] wire::Hello flagged_hello(PeerIndex peer) const {
        wire::Hello hello = hello_of(peer, 77, 1, 5);
        hello.features |= wire::kAdvertises;
        return hello;
    }
    void greet(const wire::Hello& hello, const wire::Endpoints& from) {
        notice(Notice::Kind::frame, hello_frame(wire::Type::hello, hello, from));
    }
    [[nodiscard]] wire::Endpoints from_bridge() const { return via_kernel("172.17.0.1", "172.17.0.2", 40'000); }
    [[nodiscard]] std::vector<std::string> answered() const {
        std::vector<std::string> addresses;
        for (const SentFrame* answer : sent(wire::Type::hello_ack)) {
            addresses.push_back(wire::UdpAddress{answer->parsed.dst_ip, answer->parsed.dst_port}.to_string(0));
        }
        return addresses;
    }
};

using Answered = std::vector<std::string>;

TEST(TranslatedSenders, OnlyANodeThatAdvertisesSaysSoInItsGreetings) {
    TranslatedBench plain(kernel_node("m"));
    TranslatedBench advertising(advertising_node());
    EXPECT_EQ(plain.sent(wire::Type::hello).at(0)->hello.value().features & wire::kAdvertises, 0U);
    EXPECT_NE(advertising.sent(wire::Type::hello).at(0)->hello.value().features & wire::kAdvertises, 0U);
}

TEST(TranslatedSenders, TheAddressDecidesIfNeitherNodeAdvertises) {
    TranslatedBench bench(kernel_node("m"));
    bench.greet(bench.hello_of(1, 77, 1, 5), bench.from_bridge());
    EXPECT_EQ(bench.answered(), Answered());
    EXPECT_EQ(bench.warnings_with("set `advertise` there"), 1U);
}

TEST(TranslatedSenders, APeerThatAdvertisesIsAnsweredAtItsOwnAddressEvenIfItHasThePortOfAnother) {
    TranslatedBench bench(kernel_node("m"));
    bench.greet(bench.flagged_hello(1), bench.via_kernel("10.0.0.2", "10.0.0.1", 9001));
    EXPECT_EQ(bench.answered(), Answered{"10.0.0.2:9002"});
    EXPECT_EQ(bench.counter(Counter::hello_name_mismatch), 0U);
}

TEST(TranslatedSenders, ANodeThatAdvertisesKnowsAnyPeerByName) {
    TranslatedBench bench(advertising_node());
    bench.greet(bench.hello_of(1, 77, 1, 5), bench.from_bridge());
    EXPECT_EQ(bench.answered(), Answered{"10.0.0.2:9002"});
}

TEST(TranslatedSenders, AnUnknownNameARemovedPeerAndAGreetingForAnotherNodeGetNoAnswer) {
    TranslatedBench bench(advertising_node());
    wire::Hello unknown = bench.flagged_hello(1);
    unknown.from = name("x");
    wire::Hello misdirected = bench.flagged_hello(1);
    misdirected.to = name("x");
    bench.change({{kA, {}}});
    for (const wire::Hello& hello : {unknown, misdirected, bench.flagged_hello(kA)}) {
        bench.greet(hello, bench.from_bridge());
    }
    EXPECT_EQ(bench.answered(), Answered());
    EXPECT_EQ(bench.counter(Counter::hello_unknown_address), 3U);
}

TEST(TranslatedSenders, OnEthernetTheAnswerDoesNotGoToTheMacOfAnotherMachine) {
    TranslatedBench bench(node("m", "10.0.0.1", 1));
    wire::Endpoints elsewhere = bench.from(1, 9);
    elsewhere.src_ip = ip("10.0.0.9");
    bench.greet(bench.flagged_hello(1), elsewhere);
    EXPECT_EQ(bench.answered(), Answered()) << "the peer's MAC is not known yet";
    bench.notice(Notice::Kind::frame, bench.arp_frame(bench.arp_reply(1, 2)));
    bench.greet(bench.flagged_hello(1), elsewhere);
    ASSERT_EQ(bench.answered(), Answered{"10.0.0.2:9002"});
    EXPECT_EQ(bench.sent(wire::Type::hello_ack)[0]->parsed.dst_mac, mac(2));
}

TEST(TranslatedSenders, APeerThatNeverGetsTheAnswersIsWarnedOfOnce) {
    TranslatedBench bench(kernel_node("m"));
    const std::string warning =
        "'b' greets from 172.17.0.1:40000, but does not get the answers that are sent to 10.0.0.2:9002";
    for (int greetings = 1; greetings <= 30; ++greetings) {
        bench.greet(bench.flagged_hello(1), bench.from_bridge());
        EXPECT_EQ(bench.warnings_with(warning), greetings < 10 ? 0U : 1U) << greetings;
    }
}

TEST(TranslatedSenders, NoMemberMayHaveTheAddressThatThisNodeAdvertises) {
    Bench bench(advertising_node(), {}, {}, 1);
    Membership membership(bench.controller(), {}, Duration::s(1), [](const std::string&) { return kA; }, {});
    membership.set_entries({{.name = "a", .incarnation = 1, .ip = ip("10.0.0.2"), .port = 9003}});
    bench.change(membership.decide(bench.now));
    EXPECT_EQ(membership.refusals().at("a").reason, "its address 10.0.0.2:9003 belongs to 'm'");
}

}  // namespace
}  // namespace bowline::control::test
