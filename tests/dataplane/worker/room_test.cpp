// Resources that peers share: full windows, and packets when they are scarce.
#include <algorithm>
#include <cstring>
#include <memory>
#include <vector>

#include <gtest/gtest.h>

#include "../worker_pair.hpp"
#include "protocol/random.hpp"

namespace bowline::dataplane {
namespace {

/// Two workers with equally many peers. Peers with the same index talk to each other, all over one wire.
class ManyPeers : public testing::Test {
protected:
    struct End {
        End(const WorkerConfig& config, std::size_t packets, Wire& out, Wire& in, Time now)
            : commands(std::bit_ceil(std::size_t{2} * config.peers)),
              notices(std::bit_ceil((kNoticesPerPeer + 1) * config.peers)),
              activity(config.peers),
              port(packets, out, in),
              worker(port, config, commands, notices, activity, protocol::Random(config.incarnation), now),
              sent(config.peers),
              received(config.peers) {}

        SpscRing<Command> commands;
        SpscRing<Notice> notices;
        std::vector<PeerActivity> activity;
        TestPort port;
        Worker<TestPort> worker;
        std::vector<std::uint64_t> sent;  ///< number of the last message
        std::vector<std::uint64_t> received;
        bool reading = true;
    };

    /// Both ends use `config`, apart from their identity.
    void start(WorkerConfig config, std::size_t packets) {
        config.udp_port = kTestUdpPort;
        for (std::uint8_t host = 1; host <= 2; ++host) {
            config.incarnation = host;
            config.ip = dataplane::Node::address(host);
            Wire& out = host == 1 ? ab_ : ba_;
            Wire& in = host == 1 ? ba_ : ab_;
            ends_[host - 1U] = std::make_unique<End>(config, packets, out, in, now_);
        }
        for (PeerIndex peer = 0; peer < config.peers; ++peer) {
            associate(peer);
        }
        turns(2);
    }
    void associate(PeerIndex peer) {
        for (std::size_t i = 0; i < 2; ++i) {
            End& self = *ends_[i];
            End& other = *ends_[1 - i];
            Command command;
            command.kind = Command::Kind::set_endpoints;
            command.peer = peer;
            command.endpoints.src_ip = dataplane::Node::address(static_cast<std::uint8_t>(1 + i));
            command.endpoints.dst_ip = dataplane::Node::address(static_cast<std::uint8_t>(2 - i));
            command.endpoints.src_port = command.endpoints.dst_port = kTestUdpPort;
            ASSERT_TRUE(self.commands.try_push(command));
            command.kind = Command::Kind::associate;
            Association& association = command.association;
            association.local_slot = association.remote_slot = static_cast<std::uint16_t>(2 * peer);
            association.local_tag = static_cast<std::uint32_t>(1U + 2U * peer + i);
            association.remote_tag = static_cast<std::uint32_t>(2U + 2U * peer - i);
            association.peer_incarnation = 2 - i;
            association.peer_stream_id = other.worker.peer(peer).send.stream_id();
            association.packet_bytes_max = kTestPacketBytes;
            association.peer_window_pkts = other.worker.window_of(other.worker.peer(peer));
            association.message_max = 1U << 20U;
            association.peer_ack_delay = Duration::us(25);
            ASSERT_TRUE(self.commands.try_push(command));
        }
    }
    void TearDown() override {
        for (std::unique_ptr<End>& end : ends_) {
            end.reset();
        }
    }

    End& a() { return *ends_[0]; }
    End& b() { return *ends_[1]; }

    /// Sends the peer its next message, filled with the message number.
    bool send(End& end, PeerIndex peer, std::size_t size) {
        Bytes bytes(size);
        const std::uint64_t next = end.sent[peer] + 1;
        for (std::size_t at = 0; at < size; ++at) {
            bytes[at] = content(next + peer, at);
        }
        std::uint64_t number = 0;
        if (end.worker.offer(peer, now_, bytes.data(), size, number) != Offer::accepted) {
            return false;
        }
        EXPECT_EQ(number, next);
        end.sent[peer] = number;
        return true;
    }
    void turn(End& end) {
        end.worker.receive(now_);
        if (end.reading) {
            end.worker.read(
                256,
                [&](PeerIndex peer, const std::byte* bytes, std::uint32_t size, std::uint64_t number, Packet*) {
                    ASSERT_EQ(number, ++end.received[peer]);
                    for (std::size_t at = 0; at < size; ++at) {
                        ASSERT_EQ(bytes[at], content(number + peer, at));
                    }
                },
                [](PeerIndex, const PeerEvent&) {});
            end.worker.finish_batch();
        }
        end.worker.send(now_);
        end.worker.check_invariants();
    }
    void turns(std::size_t count) {
        for (std::size_t i = 0; i < count && !HasFatalFailure(); ++i) {
            now_ = now_ + Duration::us(20);
            turn(a());
            turn(b());
        }
    }
    /// Also waits until unused windows are returned.
    bool settle() {
        for (std::size_t i = 0; i < 200'000 && !HasFatalFailure(); ++i) {
            turns(1);
            if (a().worker.drained() && b().worker.drained() && ab_.empty() && ba_.empty()) {
                turns(20);
                return true;
            }
        }
        return false;
    }
    /// Sends `messages` one-packet messages to each of `count` peers, as fast as they are accepted.
    void flood(PeerIndex count, std::uint64_t messages) {
        for (std::size_t i = 0; i < 200'000 && !HasFatalFailure(); ++i) {
            bool more = false;
            for (PeerIndex peer = 0; peer < count; ++peer) {
                while (a().sent[peer] < messages && send(a(), peer, 1000)) {
                }
                more = more || a().sent[peer] < messages;
            }
            turns(1);
            if (!more) {
                return;
            }
        }
        FAIL() << "somebody gets nowhere";
    }
    void expect_all_received(PeerIndex count) {
        ASSERT_TRUE(settle());
        for (PeerIndex peer = 0; peer < count; ++peer) {
            EXPECT_EQ(b().received[peer], a().sent[peer]) << peer;
        }
    }
    void lose(std::uint64_t percent) {
        for (std::unique_ptr<End>& end : ends_) {
            end->port.fault = [this, percent](std::span<std::byte>) {
                return random_.below(100) < percent ? Fate::drop : Fate::pass;
            };
        }
    }

    static WorkerConfig config_of(std::uint16_t peers) {
        WorkerConfig config;
        config.settings = test_settings();
        config.settings.give_up = Duration::s(60);
        config.peers = peers;
        return config;
    }

    protocol::Random random_{7};
    Time now_ = Time::at_ns(1'000'000'000);
    Wire ab_{4096};
    Wire ba_{4096};
    std::array<std::unique_ptr<End>, 2> ends_;
};

TEST_F(ManyPeers, AFewActiveOnesHaveTheirFullWindow) {
    WorkerConfig config = config_of(256);
    config.full_windows = 2;
    start(config, 4096);
    b().reading = false;  // so that everything stays in the rings
    flood(2, 64);
    turns(10);
    for (PeerIndex peer = 0; peer < 2; ++peer) {
        EXPECT_EQ(b().worker.peer(peer).ring.published(), 64U);
        EXPECT_EQ(b().worker.window_of(b().worker.peer(peer)), 0U);
    }
    EXPECT_EQ(b().worker.counters().windows_short, 0U);
    // All windows are lent: only the small window is advertised to the next peer.
    EXPECT_EQ(b().worker.window_of(b().worker.peer(2)), SmallWindows::kReceivedPkts);
    b().reading = true;
    expect_all_received(2);
    EXPECT_EQ(b().worker.window_of(b().worker.peer(2)), 64U);
}

TEST_F(ManyPeers, MoreThanThereAreWindowsForGetThereAllTheSame) {
    WorkerConfig config = config_of(24);
    config.full_windows = 3;
    start(config, 8192);
    lose(3);
    flood(24, 300);
    EXPECT_GT(a().worker.counters().windows_short, 0U);
    expect_all_received(24);
    for (PeerIndex peer = 0; peer < 24; ++peer) {
        EXPECT_EQ(a().worker.peer(peer).lent_sending, nullptr);
        EXPECT_EQ(b().worker.peer(peer).lent_receiving, nullptr);
    }
}

TEST_F(ManyPeers, WhatIsReceivedIsNeverMoreThanThereAreOtherPacketsFor) {
    WorkerConfig config = config_of(16);
    config.received_packets_max = 100;  // 16 windows are 1,024
    start(config, 8192);
    lose(5);  // packets held after a gap must not block those that fill it
    const auto standing = [this] {
        std::uint64_t sum = 0;
        for (PeerIndex peer = 0; peer < 16; ++peer) {
            const Peer& it = b().worker.peer(peer);
            sum += it.receive.window().next_position() - it.ring.reclaimed() + it.receive.window().out_of_order_pkts();
        }
        return sum;
    };
    b().reading = false;
    for (int i = 0; i < 100; ++i) {
        for (PeerIndex peer = 0; peer < 16; ++peer) {
            while (a().sent[peer] < 60 && send(a(), peer, 1000)) {
            }
        }
        turns(10);
        ASSERT_LE(standing(), 100U);
    }
    EXPECT_GT(standing(), 60U);
    EXPECT_GT(b().worker.counters().rx_no_room, 0U);
    b().reading = true;
    flood(16, 200);
    expect_all_received(16);
}

TEST_F(ManyPeers, ThoseThatDoNotAnswerLeaveTheOthersRoomToSend) {
    WorkerConfig config = config_of(32);
    config.data_packets_max = 600;  // 32 windows and queues are 4,128
    start(config, 8192);
    ends_[0]->port.fault = [](std::span<std::byte>) { return Fate::drop; };
    for (PeerIndex peer = 0; peer < 31; ++peer) {
        std::uint64_t taken = 0;
        while (send(a(), peer, 1000)) {
            ++taken;
            turns(1);
        }
        EXPECT_GE(taken, 4U) << peer;
    }
    ends_[0]->port.fault = nullptr;
    // Simulate dead peers: nothing more is transmitted to them.
    for (PeerIndex peer = 0; peer < 31; ++peer) {
        Command command;
        command.kind = Command::Kind::dissociate;
        command.peer = peer;
        command.down_reason = DownReason::silent;
        ASSERT_TRUE(a().commands.try_push(command));
    }
    turns(1);
    for (std::uint64_t number = 1; number <= 500; ++number) {
        ASSERT_TRUE(send(a(), 31, 1000)) << number;
        turns(1);
    }
    turns(10);
    EXPECT_EQ(b().received[31], 500U);
}

}  // namespace
}  // namespace bowline::dataplane
