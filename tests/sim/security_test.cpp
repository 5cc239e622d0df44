// Secured nodes, where a test needs keys, bytes or the log. tests/scenarios/security/secured_*.scn have the rest.

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "pair.hpp"
#include "protocol/wire/peek.hpp"

namespace bowline::sim {
namespace {

namespace wire = protocol::wire;
using control::Counter;
using protocol::Security;
using Octets = std::vector<std::byte>;

constexpr NodeId kC = 2;

/// Nodes A, B and perhaps C, with everything that they log and send.
struct Secured : Pair {
    explicit Secured(const std::vector<Security>& levels = {Security::sealed, Security::sealed})
        : Pair(1, nodes_with(levels)) {
        for (NodeId id = 0; id < levels.size(); ++id) {
            (*this)->node(id).set_log(
                [this, id](control::LogLevel, const std::string& line) { logs[id] += line + '\n'; });
        }
        network().set_observer([this](const FrameInfo& frame, Outcome outcome) {
            if (const protocol::ByteView payload = udp_payload_of(frame.bytes);
                outcome == Outcome::sent && !payload.empty()) {
                seen.push_back({frame.from, frame.to, {payload.begin(), payload.end()}});
            }
        });
    }
    static std::vector<NodeConfig> nodes_with(const std::vector<Security>& levels) {
        std::vector<NodeConfig> nodes(levels.size());
        for (std::size_t i = 0; i < levels.size(); ++i) {
            nodes[i].name = std::string(1, static_cast<char>('A' + i));
            nodes[i].settings.security = levels[i];
        }
        return nodes;
    }
    static Octets frame_of(const Forger::Datagram& datagram) {
        const wire::HeaderTemplate headers({.src_mac = Network::mac_of(datagram.from),
                                            .dst_mac = Network::mac_of(datagram.to),
                                            .src_ip = Network::ip_of(datagram.from),
                                            .dst_ip = Network::ip_of(datagram.to),
                                            .src_port = 7727,
                                            .dst_port = 7727});
        Octets buffer(wire::HeaderTemplate::kWriteBytes);
        buffer.insert(buffer.end(), datagram.payload.begin(), datagram.payload.end());
        return {headers.write(buffer.data() + wire::HeaderTemplate::kWriteBytes, datagram.payload.size()),
                buffer.data() + buffer.size()};
    }
    void inject(const Forger::Datagram& datagram) {
        network().inject(datagram.from, datagram.to, frame_of(datagram));
        (*this)->run_for(Duration::us(50));
    }
    void send(NodeId from, NodeId to, std::uint64_t count) {
        (*this)->node(from).send({.to = to, .count = count, .size_min = 64, .size_max = 64});
    }
    /// The first DATA packet of A, which does not arrive.
    Octets intercept() {
        Octets taken;
        network().set_filter([&](const FrameInfo& frame) {
            if (taken.empty() && frame.header && frame.header->type == wire::Type::data) {
                std::ranges::copy(udp_payload_of(frame.bytes), std::back_inserter(taken));
            }
            return FilterVerdict{.kind = FilterVerdict::Kind::drop, .by = {}};
        });
        send(kA, kB, 1);
        (*this)->run_for(Duration::us(5));
        network().set_filter({});
        a().set_paused(true);
        return taken;
    }
    std::uint64_t count(NodeId node, Counter counter) {
        return (*this)->node(node).controller().counters().get(counter);
    }
    /// All INITs in `seen` but one.
    [[nodiscard]] std::size_t crossed_inits() const {
        return static_cast<std::size_t>(
            std::ranges::count_if(seen,
                                  [](const Forger::Datagram& datagram) {
                                      const std::optional<protocol::KeyMessage> message =
                                          protocol::KeyMessage::decode(datagram.payload);
                                      return message && message->type == protocol::KeyMessage::Type::init;
                                  }) -
            1);
    }
    bool says(NodeId node, const std::string& words) { return logs[node].find(words) != std::string::npos; }

    std::array<std::string, 3> logs;
    std::vector<Forger::Datagram> seen;
};

control::Keyring keyring(const std::string& own, const std::string& peer, const std::string& peers_key) {
    return {.own = simulated_key(own), .peers = {{peer, simulated_key(peers_key).public_key()}}};
}

// Guards R11.
TEST(Security, EveryBitAndEveryByteOfAPacketCounts) {
    for (const Security level : {Security::authenticated, Security::sealed}) {
        Secured pair({level, level});
        pair.meet();
        const Octets packet = pair.intercept();
        const std::uint64_t before = pair.b().worker().counters().rx_authentic;
        for (std::size_t bit = 0; bit < 8 * packet.size(); ++bit) {
            Octets altered = packet;
            altered[bit / 8] ^= std::byte{1} << (bit % 8);
            pair.inject({kA, kB, altered});
        }
        for (Octets shorter = packet; !shorter.empty();) {
            shorter.pop_back();
            pair.inject({kA, kB, shorter});
        }
        EXPECT_EQ(pair.b().worker().counters().rx_authentic, before);
        pair.inject({kA, kB, packet});
        pair.inject({kA, kB, packet});
        EXPECT_EQ(pair.delivered(), 1U);
        EXPECT_EQ(pair.b().worker().counters().rx_authentic, before + 1);
        pair.a().set_paused(false);
        pair.finish();
        EXPECT_EQ(pair.count(kA, Counter::key_sessions), 1U);
    }
}

TEST(Security, OnlySealedHidesTheContent) {
    for (const Security level : {Security::authenticated, Security::sealed}) {
        Secured pair({level, level});
        pair.meet();
        Octets packet = pair.intercept();
        packet[0] = std::byte{wire::kMagicVersion};
        packet.resize(packet.size() - wire::kTrailerBytes);
        EXPECT_EQ(wire::decode(packet).has_value(), level == Security::authenticated);
    }
}

// Guards R11.
TEST(Security, ReplayingAllThatEverPassedChangesNothing) {
    Secured pair;
    pair.meet();
    for (const NodeId node : {kA, kB}) {
        pair->node(node).crash();
        pair->node(node).start();
        pair.meet();
        pair->node(node).rekey(node == kA ? kB : kA);
        pair.send(kA, kB, 5);
        pair.finish();
    }
    pair->run_for(Duration::s(3));
    const auto state = [&](NodeId node) {
        const control::Controller& controller = pair->node(node).controller();
        return std::tuple(pair.count(node, Counter::key_sessions), pair.count(node, Counter::associations),
                          controller.key_exchange(0)->next_deadline().ns(), controller.view().id, pair.logs[node]);
    };
    const std::pair before(state(kA), state(kB));
    for (const Forger::Datagram& datagram : std::exchange(pair.seen, {})) {
        pair.inject(datagram);
    }
    pair.finish();
    EXPECT_EQ(std::pair(state(kA), state(kB)), before);
    for (const Forger::Datagram& datagram : pair.seen) {
        const std::optional<protocol::KeyMessage> answer = protocol::KeyMessage::decode(datagram.payload);
        EXPECT_TRUE(!answer || answer->type >= protocol::KeyMessage::Type::retry);
    }
}

// Guards R11.
TEST(Security, OnePeerCannotSpeakForAnother) {
    // A has the fast path, and B has not.
    for (const auto& [receiver, victim] : {std::pair(kA, kB), std::pair(kB, kA)}) {
        Secured nodes({Security::sealed, Security::sealed, Security::sealed});
        std::vector<protocol::SessionKeys> sessions;
        nodes->node(kC).set_key_log([&](const protocol::SessionKeys& keys) { sessions.push_back(keys); });
        nodes.meet();
        nodes.send(receiver, victim, 1);
        nodes.finish();
        dataplane::WorkerConfig config;
        config.settings.security = Security::sealed;
        config.peers = 1;
        dataplane::KeyTable table(config);

        const SimWorker& worker = nodes->node(receiver).worker();
        const dataplane::AssociationInUse& association = worker.peer(0).association;
        const dataplane::WorkerCounters before = worker.counters();
        wire::Header ack;
        ack.type = wire::Type::ack;
        ack.flags = wire::kFlagAck | wire::kFlagEcho;
        ack.slot = association.local_slot;
        ack.tag = association.local_tag;
        wire::Header reset;
        reset.type = wire::Type::reset;
        reset.slot = association.remote_slot;
        reset.tag = association.remote_tag;
        for (const protocol::SessionKeys& keys : sessions) {
            table.put(0, 0, keys);
            table.send_with(0, 0);
            table.sending(0)->next.counter = 100;
            for (const wire::Header& header : {ack, reset}) {
                Forger::Datagram datagram{victim, receiver, Octets(wire::kHeaderBytes + wire::kTrailerBytes)};
                wire::encode(header, datagram.payload.data());
                table.protect(*table.sending(0), std::span(datagram.payload).first(wire::kHeaderBytes),
                              datagram.payload.data());
                nodes.network().audit()->on_sent(victim, receiver, Secured::frame_of(datagram));
                nodes.inject(datagram);
            }
        }
        EXPECT_EQ(worker.counters().rx_authentic, before.rx_authentic + 2);
        EXPECT_EQ(worker.counters().rx_unknown_tag, before.rx_unknown_tag + 1);
        EXPECT_EQ(worker.counters().rx_ack_packets, before.rx_ack_packets);
        EXPECT_EQ(nodes.count(receiver, Counter::reset_stale), 1U);
        EXPECT_EQ(nodes.count(receiver, Counter::reset_obeyed), 0U);
    }
}

TEST(Security, EveryProtectedPacketIsSteeredToTheWorkerWithItsKeys) {
    Secured nodes({Security::sealed, Security::sealed, Security::sealed});
    nodes.meet();
    ASSERT_FALSE(nodes.seen.empty());
    for (const Forger::Datagram& datagram : nodes.seen) {
        Octets frame = Secured::frame_of(datagram);
        EXPECT_EQ(wire::peek_slot(std::span(frame).first(frame.size() - 1)), wire::kNoSlot);
        frame.resize(frame.size() + 4);  // padding
        EXPECT_EQ(wire::peek_slot(frame), wire::is_envelope(datagram.payload)
                                              ? 2U * nodes->node(datagram.to).peer_of(datagram.from)
                                              : wire::kNoSlot);
    }
}

TEST(Security, AnotherLevelIsRefusedByNameOnBothSides) {
    for (const Security less : {Security::none, Security::authenticated}) {
        Secured pair({Security::sealed, less});
        pair->run_for(Duration::s(3));
        EXPECT_TRUE(pair.says(kA, "peer 'B' at 10.0.0.2 is refused: it has security = " + std::string(word_of(less))));
        EXPECT_TRUE(pair.says(kB, "peer 'A' at 10.0.0.1 is refused: it has security = sealed"));
        EXPECT_EQ(pair.count(kA, Counter::associations) + pair.count(kB, Counter::associations), 0U);
    }
}

TEST(Security, ARevokedKeyIsOutAtOnceAndRefusedByNameOnBothSides) {
    Secured pair;
    pair.meet();
    pair.b().change_keys(keyring("B", "A", "A's next"));
    pair.send(kA, kB, 5);
    pair->run_for(Duration::ms(500));
    EXPECT_EQ(pair.delivered(), 0U);
    EXPECT_TRUE(pair.says(kA, "peer 'B' at 10.0.0.2 is refused: keys or names do not match"));
    EXPECT_TRUE(pair.says(kB, "peer 'A' at 10.0.0.1 is refused: keys or names do not match"));
    pair.a().change_keys(keyring("A's next", "B", "B"));
    pair.finish();
    EXPECT_EQ(pair.delivered(), 5U);
}

TEST(Security, ASessionOutlivesANewOwnKeyButNotForEver) {
    Secured pair;
    pair.meet();
    pair.a().change_keys(keyring("A's next", "B", "B"));
    pair->run_for(Duration::s(500));
    pair.send(kA, kB, 5);
    pair.finish();
    EXPECT_EQ(pair.delivered(), 5U);
    pair->run_for(Duration::s(800));
    EXPECT_FALSE(pair.a().controller().key_exchange(0)->has_session());
    EXPECT_FALSE(pair.b().controller().key_exchange(0)->has_session());
    pair.b().change_keys(keyring("B", "A", "A's next"));
    pair.meet();
}

TEST(Security, ARemovedPeerLosesItsKeysAndMayComeBack) {
    Secured pair;
    pair.meet();
    pair.a().set_configured(kB, false);
    pair->run_for(Duration::s(1));
    EXPECT_EQ(pair.count(kB, Counter::peers_stopped), 1U);
    EXPECT_GT(pair.a().worker().counters().rx_unknown_key, 0U);
    pair.a().set_configured(kB, true);
    pair.send(kA, kB, 5);
    pair.finish();
    EXPECT_EQ(pair.delivered(), 5U);
}

TEST(Security, ASessionThatCannotBeRenewedStopsAtItsLimit) {
    protocol::Settings settings;
    settings.security = Security::sealed;
    settings.rekey_bytes = 10'000;
    Pair pair(1, settings);
    pair.meet();
    pair.network().set_filter([](const FrameInfo& frame) {
        return FilterVerdict{.kind = frame.header ? FilterVerdict::Kind::pass : FilterVerdict::Kind::drop, .by = {}};
    });
    pair.a().send({.to = kB, .count = 100, .size_min = 1000, .size_max = 1000});
    pair->run_for(Duration::ms(100));
    EXPECT_GT(pair.delivered(), 30U);
    EXPECT_LE(pair.delivered(), 40U);
    pair.network().set_filter({});
    pair.finish();
    EXPECT_EQ(pair.delivered(), 100U);
}

// Guards R10.
TEST(Security, AFloodOfStrangersGreetingsStopsAtTheMac) {
    Secured pair;
    int sessions = 0;
    pair.b().set_key_log([&](const protocol::SessionKeys&) { ++sessions; });
    pair.meet();
    pair.logs[kB].clear();
    const std::uint64_t sent_before = pair.count(kB, Counter::key_messages_sent);
    for (std::uint32_t i = 1; i <= 2000; ++i) {
        const protocol::KeyMessage::Bytes init =
            protocol::KeyMessage{.type = protocol::KeyMessage::Type::init, .level = Security::sealed, .session = i}
                .encode();
        pair.inject({kA, kB, {init.begin(), init.end()}});
        if (i == 1990) {
            pair.a().rekey(kB);
        }
    }
    EXPECT_EQ(pair.count(kB, Counter::key_refused), 2000U);
    EXPECT_LT(pair.count(kB, Counter::key_messages_sent) - sent_before, 20U);
    EXPECT_EQ(std::ranges::count(pair.logs[kB], '\n'), 1);
    EXPECT_EQ(sessions, 2) << "the real peer gets through meanwhile";
}

TEST(Security, MeetingTakesFourDatagramsAndNewKeysThree) {
    for (const NodeId late : {kA, kB}) {
        Secured pair;
        pair->run_for(Duration::us(1));
        for (const char* const occasion : {"first contact", "restart"}) {
            pair->node(late).crash();
            pair->run_for(Duration::ms(1));
            pair.seen.clear();
            pair->node(late).start();
            pair->run_for(Duration::ms(3));
            EXPECT_TRUE(pair.a().settled_with(kB) && pair.b().settled_with(kA)) << occasion;
            // Two nodes that both look for each other may both begin, as they do without security.
            EXPECT_EQ(pair.seen.size() - pair.crossed_inits(), 4U) << occasion;
        }
        pair.seen.clear();
        pair->node(late).rekey(late == kA ? kB : kA);
        pair->run_for(Duration::ms(3));
        EXPECT_EQ(pair.seen.size(), 3U);
    }
}

// Guards R11.
TEST(Security, TheHelloBehindAResponseIsProvedAndCountsOnce) {
    for (const bool is_altered : {false, true}) {
        Secured pair;
        pair.meet();
        Octets response;
        pair.network().set_filter([&](const FrameInfo& frame) {
            const protocol::ByteView payload = udp_payload_of(frame.bytes);
            if (frame.from != kB || !wire::is_key_message(payload)) {
                return FilterVerdict{.kind = FilterVerdict::Kind::pass, .by = {}};
            }
            response.assign(payload.begin(), payload.end());
            return FilterVerdict{.kind = FilterVerdict::Kind::drop, .by = {}};
        });
        pair.a().crash();
        pair.a().start();
        pair->run_for(Duration::ms(1));
        pair.network().set_filter({});
        ASSERT_GT(response.size(), wire::kKeyMessageBytes);
        response.back() ^= static_cast<std::byte>(is_altered);
        pair.inject({kB, kA, response});
        pair.inject({kB, kA, {response.begin() + wire::kKeyMessageBytes, response.end()}});
        pair.meet();
        EXPECT_EQ(pair.count(kA, Counter::key_forged_hello), is_altered ? 1U : 0U);
        EXPECT_EQ(pair.count(kA, Counter::hello_sent), is_altered ? 1U : 0U);
        EXPECT_EQ(pair.a().worker().counters().rx_replayed, is_altered ? 0U : 1U);
    }
}

}  // namespace
}  // namespace bowline::sim
