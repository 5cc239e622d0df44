#include "control/link/multicast_listener.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "../control_bench.hpp"
#include "protocol/wire/group.hpp"

namespace bowline::control {
namespace {

using namespace test;

/// Such as "v3 +239.9.0.1 =239.9.0.2 -239.9.0.3": joined, listening, left. MLD's versions count as IGMP's.
std::string words_of_report(const wire::ListenerReport& report) {
    std::string words = "v" + std::to_string(1 + static_cast<int>(report.version));
    for (const wire::ListenerRecord& record : report.said()) {
        words += std::string(" ") + "+=-"[static_cast<int>(record.kind)] + record.group.to_string();
    }
    return words;
}

class GroupListener : public testing::Test {
protected:
    using Said = std::vector<std::string>;
    using Version = wire::ListenerVersion;

    void set(std::vector<const char*> groups) {
        std::vector<wire::IpAddress> all;
        for (const char* group : groups) all.push_back(ip(group));
        listener_.set_groups(now_, all);
    }
    /// Has joined, and is silent again.
    void settle(std::vector<const char*> groups) {
        set(std::move(groups));
        said_within(Duration::s(5));
    }
    bool ask(Version version, const char* group = "0.0.0.0", std::uint32_t max_delay_ms = 10'000) {
        return listener_.on_query(now_, {.group = ip(group), .version = version, .max_delay_ms = max_delay_ms});
    }
    Said said_within(Duration duration) {
        Said said;
        const Time end = now_ + duration;
        while (listener_.next_deadline() <= end) {
            now_ = std::max(now_, listener_.next_deadline());
            if (const std::optional<wire::ListenerReport> report = listener_.poll(now_)) {
                said.push_back(words_of_report(*report));
                times_.insert(now_.ns());
            }
        }
        now_ = end;
        return said;
    }

    Time now_ = Time::at_ns(1);
    std::set<std::int64_t> times_;
    MulticastListener listener_{protocol::Random(7)};
};

TEST_F(GroupListener, KeepsTheSourcesOfAGroupInOneRecord) {
    std::vector<MulticastListener::Channel> channels;
    const auto add = [&](const char* group, std::uint32_t count) {
        while (count-- != 0) {
            const auto host = static_cast<std::uint32_t>(channels.size());
            channels.emplace_back(ip(group), wire::IpAddress::from_words({0xFD00'0000, 0, 0, host}));
        }
        listener_.set_groups(now_, {}, channels);
    };
    const auto expect_record = [&](std::size_t sources) {
        std::vector<std::byte> frame(wire::kListenerFrameMax);
        frame.resize(wire::encode_listener_report(listener_.poll(now_).value(), mac(1), {}, 7, frame.data()));
        const wire::ParsedFrame parsed = wire::parse_frame(frame, {});
        EXPECT_EQ(wire::read_report(parsed).value().count, 1U);
        EXPECT_EQ(parsed.payload.size(), 28 + 16 * sources);
    };
    add("ff3e::1", 10);
    add("ff3e::2", 14);
    expect_record(10);
    expect_record(14);
    add("ff3e::2", 1);
    expect_record(15);
    add("ff3e::2", 1);
    expect_record(15);
    expect_record(1);
}

TEST_F(GroupListener, TellsAChangeAtOnceAndAgainWithinASecond) {
    set({"224.0.0.1", "239.9.0.1", "239.9.0.2"});
    EXPECT_EQ(said_within({}), Said{"v3 +239.9.0.1 +239.9.0.2"});
    EXPECT_EQ(said_within(Duration::s(1)), Said{"v3 +239.9.0.1 +239.9.0.2"});
    set({"239.9.0.2", "239.9.0.3"});
    EXPECT_EQ(said_within({}), (Said{"v3 +239.9.0.3", "v3 -239.9.0.1"}));
    EXPECT_EQ(said_within(Duration::s(1)).size(), 2U);
    EXPECT_EQ(listener_.next_deadline(), Time::never());
}

TEST_F(GroupListener, AJoinEndsTheRepeatsOfALeave) {
    settle({"239.9.0.1"});
    set({});
    EXPECT_EQ(said_within({}), Said{"v3 -239.9.0.1"});
    set({"239.9.0.1"});
    EXPECT_EQ(said_within(Duration::s(9)), Said(2, "v3 +239.9.0.1"));
}

TEST_F(GroupListener, AnswersForWhatIsAskedAndForNoGroupThatItHasLeft) {
    settle({"239.9.0.1", "239.9.0.2"});
    EXPECT_FALSE(ask(Version::current, "239.9.0.3"));
    EXPECT_TRUE(ask(Version::current, "239.9.0.2", 1'000));
    EXPECT_EQ(said_within({}), Said{});
    EXPECT_EQ(said_within(Duration::s(1)), Said{"v3 =239.9.0.2"});
    EXPECT_TRUE(ask(Version::current));
    EXPECT_EQ(said_within(Duration::s(10)), Said{"v3 =239.9.0.1 =239.9.0.2"});
    ask(Version::current);
    set({});
    EXPECT_EQ(std::ranges::count(said_within(Duration::s(10)), "v3 =239.9.0.1 =239.9.0.2"), 0);
}

TEST_F(GroupListener, ALaterQueryMayHastenAnAnswerButNotPutItOff) {
    settle({"239.9.0.1"});
    ask(Version::current, "0.0.0.0", 3'000'000);
    ask(Version::current, "239.9.0.1", 100);
    ask(Version::current, "0.0.0.0", 3'000'000);
    EXPECT_EQ(said_within(Duration::ms(100)), Said{"v3 =239.9.0.1"});
    EXPECT_EQ(listener_.next_deadline(), Time::never());
}

TEST_F(GroupListener, ManyGroupsFillSeveralReportsOrAreSpreadOverTheDelay) {
    std::vector<wire::IpAddress> groups;
    for (std::uint32_t i = 0; i < 40; ++i) groups.emplace_back(wire::Ipv4Address{0xEF09'0000 + i});
    listener_.set_groups(now_, groups);
    EXPECT_EQ(said_within({}).size(), 3U);
    said_within(Duration::s(1));
    times_.clear();
    ask(Version::older);
    EXPECT_EQ(said_within(Duration::s(10)).size(), 40U);
    EXPECT_GT(times_.size(), 35U);
}

TEST_F(GroupListener, TakesTheQueriersRobustness) {
    listener_.on_query(now_, {.group = {}, .robustness = 5});
    set({"239.9.0.1"});
    EXPECT_EQ(said_within(Duration::s(9)).size(), 5U);
    listener_.join_again(now_);
    EXPECT_EQ(said_within(Duration::s(9)), Said(5, "v3 +239.9.0.1"));
    set({});
    EXPECT_EQ(said_within(Duration::s(9)), Said(5, "v3 -239.9.0.1"));
}

TEST_F(GroupListener, SpeaksAnOlderQueriersVersionUntilThatHasBeenSilentForLong) {
    ask(Version::older);
    ask(Version::current);
    said_within(Duration::s(258));
    set({"239.9.0.1"});
    EXPECT_EQ(said_within(Duration::s(1)), Said(2, "v2 +239.9.0.1"));
    set({});
    EXPECT_EQ(said_within(Duration::s(1)), Said{"v2 -239.9.0.1"});
    set({"239.9.0.1"});
    EXPECT_EQ(said_within({}), Said{"v3 +239.9.0.1"});
}

TEST_F(GroupListener, LeavesInSilenceBesideAQuerierOfIgmp1) {
    settle({"239.9.0.1"});
    ask(Version::igmp_1);
    ask(Version::older);
    EXPECT_EQ(said_within(Duration::s(10)), Said{"v1 =239.9.0.1"});
    set({});
    EXPECT_EQ(said_within(Duration::s(300)), Said{});
}

TEST_F(GroupListener, AnothersReportReplacesOursOnlyInAnOlderVersion) {
    settle({"239.9.0.1", "239.9.0.2"});
    ask(Version::current);
    EXPECT_TRUE(listener_.on_others_report(now_, ip("239.9.0.1")));
    EXPECT_EQ(said_within(Duration::s(10)), Said{"v3 =239.9.0.1 =239.9.0.2"});
    ask(Version::older);
    EXPECT_TRUE(listener_.on_others_report(now_, ip("239.9.0.1")));
    EXPECT_FALSE(listener_.on_others_report(now_, ip("239.9.0.3")));
    EXPECT_EQ(said_within(Duration::s(10)), Said{"v2 =239.9.0.2"});
}

class NodeInGroups : public testing::Test {
protected:
    using Said = std::vector<std::string>;

    NodeInGroups() {
        const std::vector<wire::Group> groups = {
            {ip("239.9.0.1"), 7726}, {ip("239.9.0.1"), 7000}, {ip("239.9.1.1"), 7726, 20}, {ip("ff15::1"), 7726}};
        bench_.controller().link().set_groups(bench_.now, groups);
    }
    Said said_within(Duration duration) {
        bench_.drain();
        bench_.run_for(duration);
        Said said;
        for (const SentFrame& frame : bench_.frames) {
            if (const std::optional<wire::ListenerReport> report = wire::read_report(frame.parsed)) {
                EXPECT_EQ(frame.parsed.src_ip, ip("10.0.0.1"));
                said.push_back(words_of_report(*report) + (frame.parsed.vlan == 20 ? " on 20" : ""));
            }
        }
        bench_.clear();
        return said;
    }
    /// A report of version 2 has the layout of a query for its group.
    void hear(const char* group, std::uint16_t vlan, bool as_query, std::uint8_t from = 9) {
        const auto report = wire::ListenerReport::of({ip(group)}, wire::ListenerVersion::older);
        Bytes frame = bytes_of(make_listener_frame(report, mac(from), ip("10.0.0.9"), vlan));
        if (std::byte* const message = &frame[wire::ip_offset(frame.data()) + 24]; as_query) {
            wire::store_be32(message, 0x110A'0000);
            wire::store_le16(message + 2, wire::internet_checksum({message, 8}));
        }
        bench_.notice(Notice::Kind::frame, frame);
    }

    Bench bench_{node("b", "10.0.0.1", 1), {}};
    const Said joins_ = {"v3 +239.9.1.1 on 20", "v3 +239.9.0.1"};
};

TEST_F(NodeInGroups, JoinsOnceItHasItsAddressAndOnEachNewLinkAndLeavesAtTheStop) {
    bench_.controller().probe_address_first(Duration::ms(100));
    EXPECT_EQ(said_within(Duration::s(1)), Said{});
    bench_.controller().start(bench_.now);
    EXPECT_EQ(said_within(Duration::ms(99)), Said{});
    EXPECT_EQ(said_within(Duration::s(5)).size(), 4U);
    bench_.controller().on_link_back(bench_.now);
    EXPECT_EQ(said_within({}), joins_);
    bench_.controller().begin_stop(bench_.now);
    EXPECT_FALSE(bench_.controller().stop_said());
    EXPECT_EQ(said_within({}), (Said{"v3 -239.9.1.1 on 20", "v3 -239.9.0.1"}));
    EXPECT_TRUE(bench_.controller().stop_said());
    EXPECT_EQ(bench_.counter(Counter::igmp_reports_sent), 8U);
}

TEST_F(NodeInGroups, EachVlanHasAQuerierOfItsOwn) {
    bench_.controller().start(bench_.now);
    said_within(Duration::s(5));
    hear("239.9.0.1", 20, true);
    hear("239.9.1.1", 30, true);
    EXPECT_EQ(said_within(Duration::s(1)), Said{});
    EXPECT_EQ(bench_.counter(Counter::not_for_us), 1U);
    EXPECT_EQ(bench_.counter(Counter::wrong_vlan), 1U);
    hear("239.9.1.1", 20, true);
    hear("239.9.1.1", 20, false, 1);
    EXPECT_EQ(said_within(Duration::s(1)), Said{"v2 =239.9.1.1 on 20"}) << "its own report suppresses nothing";
    hear("239.9.1.1", 20, true);
    hear("239.9.1.1", 20, false);
    EXPECT_EQ(said_within(Duration::s(1)), Said{});
    bench_.controller().on_link_back(bench_.now);
    EXPECT_EQ(said_within({}), (Said{"v2 =239.9.1.1 on 20", "v3 +239.9.0.1"}));
    EXPECT_TRUE(bench_.all_packets_are_back());
}

}  // namespace
}  // namespace bowline::control
