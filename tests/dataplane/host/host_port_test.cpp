// Both ends of a link use the same addresses here, so ThreadSanitizer sees what crosses between them.
#include <deque>

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "dataplane/host/routes.hpp"
#include "protocol/random.hpp"
#include "protocol/wire/group.hpp"
#include "protocol/wire/line_notice.hpp"
#include "protocol/wire/listeners.hpp"
#include "station.hpp"

namespace bowline::dataplane::host {
namespace {

constexpr std::uint32_t kReview = LinkPoller::kTurnsPerReview;

std::unique_ptr<PairMemory> make_pair_memory() {
    std::unique_ptr<PairMemory> memory = std::make_unique_for_overwrite<PairMemory>();
    std::ranges::for_each(memory->towards, &RingMemory::format);
    return memory;
}

TEST(Ring, HoldsLongPacketsUpToItsSizeAndWrapsWithoutOverlap) {
    const std::unique_ptr<PairMemory> memory = make_pair_memory();
    RingWriter writer(memory->towards[0]);
    RingReader reader(memory->towards[0]);
    protocol::Random random(1);
    std::deque<std::vector<std::byte>> unread;
    std::size_t unread_bytes = 0;
    for (int i = 0; i < 5000; ++i) {
        const auto length = static_cast<std::uint32_t>(kPacketBytesMax - random.below(i < 2500 ? 100 : 16'000));
        std::byte* at = nullptr;
        while ((at = writer.try_claim(length)) == nullptr) {
            ASSERT_TRUE(unread.size() == kSlots || unread_bytes > kDataBytes - 3 * kPacketBytesMax);
            const std::span<const std::byte> got(reader.long_packet(reader.peek().length()), reader.peek().length());
            ASSERT_TRUE(have_same_bytes(got, unread.front())) << "before packet " << i;
            unread_bytes -= got.size();
            unread.pop_front();
            reader.pop();
            reader.release();
        }
        std::vector<std::byte>& packet = unread.emplace_back(length, static_cast<std::byte>(i));
        packet[random.below(length)] ^= std::byte{0xFF};
        std::memcpy(at, packet.data(), length);
        writer.publish(length, 0);
        unread_bytes += length;
    }
}

/// Station 0, linked with each of the others.
class Star : public testing::Test {
protected:
    struct Spoke {
        std::unique_ptr<PairMemory> memory = make_pair_memory();
        std::array<os::Descriptor, 2> sockets;
        std::array<std::optional<Link>, 2> ends;  ///< the hub's first
    };

    Station& add() {
        const auto number = static_cast<PeerIndex>(stations.size());
        Station& added = stations.emplace_back(number, bells[number]);
        Spoke& spoke = spokes.emplace_back();
        std::array<int, 2> fds{};
        EXPECT_EQ(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, fds.data()), 0);
        for (const std::uint32_t side : {0U, 1U}) {
            Station& station = side == 0 ? hub : added;
            const std::uint32_t other = side == 0 ? number : 0;
            spoke.sockets[side] = os::Descriptor(fds[side]);
            Link& link = spoke.ends[side].emplace(*spoke.memory, side, bells[other], station.number, fds[side]);
            link.id = other;
            link.packet_bytes_max = Station::kPacketBytes;
            station.prepare(link);
            station.link_poller.attach(link);
        }
        return added;
    }
    void add_idle(int count) {
        while (count-- > 0) {
            add();
        }
        hub.turns(3 * kReview);
    }
    void TearDown() override { EXPECT_TRUE(std::ranges::all_of(stations, &Station::leaves_no_packet)); }

    std::array<BellWord, Station::kPlaces> bells{};
    std::deque<Spoke> spokes;
    std::deque<Station> stations;
    Station& hub = stations.emplace_back(0, bells[0]);
};

TEST_F(Star, IdleNeighboursAreNotPolledYetHeardInOneTurn) {
    add_idle(100);
    for (PeerIndex i = 1; i <= 100; ++i) {
        ASSERT_EQ(hub.link_poller.watched_count(), LinkPoller::kAlwaysWatched);
        stations[i].send(0);
        ASSERT_EQ(hub.turn(), 1);
        hub.turns(4 * kReview);
    }
}

TEST_F(Star, ATurnServesSeveralNeighboursAndNoneStarvesTheOthers) {
    add_idle(8);
    for (int i = 0; i < 200; ++i) {
        stations[8].send(0);
    }
    for (PeerIndex i = 1; i < 8; ++i) {
        stations[i].send(0);
    }
    hub.turns(2);
    EXPECT_EQ(std::count(&hub.received[1], &hub.received[8], 1U), 7);
}

TEST_F(Star, EveryWakeUpIsTakenOutOfTheSocket) {
    Station& talker = add();
    const int socket = spokes.front().sockets[0].get();
    const os::Descriptor epoll(epoll_create1(EPOLL_CLOEXEC));
    epoll_event event{.events = EPOLLIN | EPOLLET, .data = {.u32 = talker.number}};
    ASSERT_EQ(epoll_ctl(epoll.get(), EPOLL_CTL_ADD, socket, &event), 0);
    for (int i = 0; i < 100; ++i) {
        static_cast<void>(hub.link_poller.prepare_to_sleep());
        talker.send(0);
        hub.turn();
    }
    ASSERT_GT(talker.link_poller.counters.wakes_sent.get(), 50U);
    hub.link_poller.take_wake_ups(epoll.get());
    char wake_up = 0;
    EXPECT_EQ(recv(socket, &wake_up, 1, MSG_DONTWAIT), -1);
}

TEST_F(Star, ABellThatAThirdHasWipedOnlyDelays) {
    add_idle(16);
    stations[16].send(0);
    ASSERT_NE(bells[0].exchange(0), 0U);
    hub.turns(2 * kReview + 1);
    EXPECT_EQ(hub.received[16], 1U);
}

TEST_F(Star, AStoppedNeighbourLosesItsOwnPacketsOnly) {
    add();
    Station& slow = add();
    for (int round = 0; round < 20; ++round) {
        for (int i = 0; i < 100; ++i) {
            hub.send(1);
            hub.send(2);
        }
        for (int i = 0; i < 100; ++i) {
            slow.turn();
            hub.turn();
        }
    }
    EXPECT_EQ(slow.received[0], 2000U);
    EXPECT_GE(hub.link_poller.counters.tx_dropped.get(), 2000 - kSlots - Station::kBacklog);
}

TEST_F(Star, ADetachedLinkIsReadToItsEnd) {
    Station& leaving = add();
    for (std::uint32_t i = 0; i < kSlots; ++i) {
        leaving.send(0);
    }
    hub.link_poller.detach(*spokes[0].ends[0]);
    hub.turns(8);
    EXPECT_TRUE(spokes[0].ends[0]->released);
    EXPECT_EQ(hub.received[1], kSlots);
}

TEST_F(Star, ANeighbourCannotSpeakForAnother) {
    add().send_as(2, 0);
    EXPECT_EQ(hub.turn(), 0);
    EXPECT_EQ(hub.link_poller.counters.rx_forged.get(), 1U);
}

TEST_F(Star, RubbishBreaksItsOwnLinkAndNothingElse) {
    Station& honest = add();
    protocol::Random random(2);
    for (std::uint32_t vandal = 1; vandal <= 100; ++vandal) {
        const PeerIndex number = add().number;
        for (RingMemory& ring : spokes.back().memory->towards) {
            // The right sequences, so that lengths and offsets are looked at.
            for (std::uint32_t i = 0; i < kSlots; ++i) {
                const auto length = static_cast<std::uint32_t>(random.below(random.below(8) == 0 ? 65'536 : 1'500));
                ring.slots[i].word =
                    SlotWord::make(kFirstSequence + i, length, static_cast<std::uint32_t>(random.next())).value;
                wire::store_le32(ring.slots[i].bytes.data(),
                                 static_cast<std::uint32_t>(random.below(8) == 0 ? random.next()
                                                                                 : kDataBytes - random.below(8'000)));
            }
            ring.taken = ring.requests = static_cast<std::uint32_t>(random.next());
        }
        bells[0] |= random.next();
        for (int i = 0; i < 100; ++i) {
            honest.send(0);
            hub.send(number);
            hub.turns(2);
        }
        ASSERT_EQ(hub.link_poller.counters.links_broken.get(), vandal);
    }
    EXPECT_EQ(hub.received[1], 10'000U);
}

TEST_F(Star, ThreadsExchangeBothWaysWithoutWakeUps) {
    const auto talk = [](Station& station, PeerIndex other) {
        while (station.received[other] < 20'000 || station.sent[other] < 20'000 || station.port.has_backlog()) {
            while (station.sent[other] < 20'000 && !station.port.has_backlog()) {
                station.send(other);
            }
            if (station.turn() == 0) {
                std::this_thread::yield();
            }
            ASSERT_EQ(station.wrong[other], 0U);
        }
        EXPECT_EQ(station.link_poller.counters.wakes_sent.get(), 0U);
    };
    const std::jthread thread(talk, std::ref(add()), 0);
    talk(hub, 1);
}

TEST_F(Star, SleepersMissNoWakeUp) {
    const auto play = [this](PeerIndex side) {
        Station& station = stations[side];
        const auto other = static_cast<PeerIndex>(1 - side);
        for (std::uint32_t round = 1; round <= 3000; ++round) {
            station.send(other);
            while (station.received[other] < round) {
                const bool may_sleep = station.link_poller.prepare_to_sleep();
                if (pollfd socket{spokes[0].sockets[side].get(), POLLIN, 0}; station.turn() == 0 && may_sleep) {
                    ASSERT_EQ(poll(&socket, 1, 20'000), 1);
                    char wake_up = 0;
                    ASSERT_EQ(recv(socket.fd, &wake_up, 1, 0), 1);
                    station.turn();
                }
            }
        }
    };
    add();
    const std::jthread thread(play, 1);
    play(0);
}

// — `bowline share` —

class Sharing : public testing::Test {
protected:
    using Frame = std::vector<std::byte>;
    using Links = std::vector<std::uint32_t>;

    Sharing() {
        routes.add({address_of(1), 7727, 0, 10});
        routes.add({address_of(1), 7727, 1, 11});
        routes.add({address_of(1), 9000, 0, 12});
        routes.add({address_of(2), 7727, 0, 20});
    }
    static Frame udp(std::uint32_t from, std::uint32_t to, std::uint16_t port) {
        Frame bytes(128);
        const wire::HeaderTemplate headers({.src_mac = {},
                                            .dst_mac = {},
                                            .src_ip = address_of(from),
                                            .dst_ip = address_of(to),
                                            .src_port = port,
                                            .dst_port = port,
                                            .vlan = 7});
        return {headers.write(&bytes[100], 0), &bytes[100]};
    }
    static Frame arp(std::uint32_t from, std::uint32_t to) {
        Frame bytes(60);
        std::byte* const body = wire::encode_ethernet({}, {}, wire::kNoVlan, wire::kEtherTypeArp, bytes.data());
        address_of(from).store(body + 14);
        address_of(to).store(body + 24);
        return bytes;
    }
    Links receivers(const Frame& frame) {
        const std::span<const std::uint32_t> links = routes.receivers(frame);
        return {links.begin(), links.end()};
    }

    Routes routes{8};
};

TEST_F(Sharing, SteersByAddressAndPort) {
    routes.add({address_of(1), 7727, 0, 66});
    EXPECT_EQ(receivers(udp(9, 1, 7727)), Links{10});
    EXPECT_EQ(receivers(udp(9, 1, 9000)), Links{12});
    EXPECT_EQ(receivers(udp(9, 2, 9000)), Links{});
    EXPECT_EQ(receivers(arp(9, 2)), Links{20});
    EXPECT_EQ(receivers(arp(9, 9)), (Links{10, 12, 20}));
    routes.remove(10);
    EXPECT_EQ(receivers(udp(9, 1, 7727)), Links{});
}

TEST_F(Sharing, AMemberSendsInItsOwnNameOnly) {
    EXPECT_TRUE(routes.may_send(11, udp(1, 9, 7727)));
    EXPECT_FALSE(routes.may_send(12, udp(1, 9, 7727)));
    EXPECT_FALSE(routes.may_send(20, udp(1, 9, 7727)));
    EXPECT_TRUE(routes.may_send(20, arp(2, 9)));
    EXPECT_FALSE(routes.may_send(20, arp(1, 9)));
}

TEST_F(Sharing, AMemberSendsFromAUnicastLineThatItHasAlone) {
    const auto add_line = [&](std::uint32_t link) {
        Frame notice(128);
        notice.resize(wire::encode_line_notice({address_of(1), 7727, 7}, {}, notice.data()));
        EXPECT_FALSE(routes.listeners().on_sent(link, notice));
    };
    add_line(12);
    EXPECT_FALSE(routes.may_send(12, udp(1, 9, 7727)));
    routes.remove(10);
    routes.remove(11);
    EXPECT_TRUE(routes.may_send(12, udp(1, 9, 7727)));
    EXPECT_FALSE(routes.may_send(20, udp(1, 9, 7727)));
    add_line(13);
    EXPECT_FALSE(routes.may_send(12, udp(1, 9, 7727)));
}

TEST_F(Sharing, AGroupReachesThoseWhoHaveReportedItAndIsLeftWithTheLast) {
    using Kind = wire::ListenerRecord::Kind;
    const wire::Group group{wire::Ipv4Address{0xEF09'0001}, wire::kGroupPort, 7};
    const auto passes = [&](std::uint32_t link, Kind kind,
                            wire::ListenerVersion version = wire::ListenerVersion::current) {
        Frame frame(wire::kListenerFrameMax);
        frame.resize(wire::encode_listener_report(wire::ListenerReport::of({group.ip, kind}, version), {},
                                                  address_of(link / 10), group.vlan, frame.data()));
        return routes.may_send(link, frame) && routes.listeners().on_sent(link, frame);
    };
    const auto hearers = [&](std::uint16_t vlan) {
        Frame bytes(128);
        const wire::HeaderTemplate headers(
            wire::endpoints_to_group({}, {address_of(9), 7727}, {group.ip, group.port, vlan}, 1));
        return receivers({headers.write(&bytes[100], 0), &bytes[100]});
    };
    EXPECT_EQ(hearers(7), Links{});
    EXPECT_TRUE(passes(20, Kind::joined));
    EXPECT_TRUE(passes(20, Kind::listening));
    EXPECT_TRUE(passes(10, Kind::joined, wire::ListenerVersion::older));
    EXPECT_TRUE(passes(12, Kind::joined));
    EXPECT_EQ(hearers(7), (Links{10, 12, 20}));
    EXPECT_EQ(hearers(8), Links{});
    routes.listeners().publish();
    EXPECT_EQ(routes.listeners().take_changed().value().size(), 3U);
    EXPECT_FALSE(routes.listeners().take_changed());

    EXPECT_FALSE(passes(10, Kind::left, wire::ListenerVersion::older)) << "the switch would cut the others off";
    routes.remove(12);
    EXPECT_EQ(hearers(7), Links{20});
    EXPECT_TRUE(passes(20, Kind::left));
    EXPECT_EQ(hearers(7), Links{});
    routes.listeners().publish();
    EXPECT_TRUE(routes.listeners().take_changed().value().empty());
}

TEST_F(Sharing, TruncatedFramesGoNowhere) {
    const Frame whole = udp(1, 2, 7727);
    for (auto end = whole.begin(); end != whole.end(); ++end) {
        EXPECT_EQ(receivers({whole.begin(), end}), Links{});
        EXPECT_FALSE(routes.may_send(10, Frame(whole.begin(), end)));
    }
}

}  // namespace
}  // namespace bowline::dataplane::host
