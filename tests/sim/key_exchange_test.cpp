// Every placement of up to two faults among the datagrams with which two sealed nodes meet or change keys.

#include <array>
#include <utility>
#include <vector>

#include "pair.hpp"

namespace bowline::sim {
namespace {

enum class Occasion : std::uint8_t { both_start, a_restarts, b_restarts, both_rekey };
enum class Mishap : std::uint8_t { none, lost, overtaken, replayed, sender_restarts };
/// What happens to each of the first datagrams.
using Mishaps = std::array<Mishap, 7>;

/// Longer than the first retransmission takes.
constexpr Duration kLateBy = Duration::ms(7);

void restart_node(Node& node) {
    node.crash();
    node.start();
}

void begin_occasion(Pair& pair, Occasion occasion) {
    if (occasion == Occasion::both_rekey) {
        pair.a().rekey(kB);
        pair.b().rekey(kA);
    } else if (occasion != Occasion::both_start) {
        restart_node(occasion == Occasion::a_restarts ? pair.a() : pair.b());
    }
}

/// The simulation itself checks nonces, replays and the messages.
void expect_recovery(Occasion occasion, const Mishaps& mishaps) {
    SCOPED_TRACE(testing::PrintToString(mishaps));
    protocol::Settings settings;
    settings.security = protocol::Security::sealed;
    Pair pair(1, settings);
    if (occasion != Occasion::both_start) {
        pair.meet();
    }
    std::size_t next = 0;
    std::vector<NodeId> restarting;
    std::vector<std::pair<NodeId, std::vector<std::byte>>> copies;
    pair.network().set_filter([&](const FrameInfo& frame) -> FilterVerdict {
        const Mishap mishap =
            udp_payload_of(frame.bytes).empty() || next == mishaps.size() ? Mishap::none : mishaps[next++];
        switch (mishap) {
            case Mishap::lost:
                return {.kind = FilterVerdict::Kind::drop, .by = {}};
            case Mishap::overtaken:
                return {.kind = FilterVerdict::Kind::delay, .by = kLateBy};
            case Mishap::replayed:
                copies.emplace_back(frame.from, std::vector(frame.bytes.begin(), frame.bytes.end()));
                break;
            case Mishap::sender_restarts:
                restarting.push_back(frame.from);
                break;
            case Mishap::none:
                break;
        }
        return {};
    });
    begin_occasion(pair, occasion);
    for (int step = 0; step < 4000; ++step) {
        const std::size_t before = next;
        pair->run_for(Duration::us(5));
        for (const NodeId node : std::exchange(restarting, {})) {
            restart_node(pair->node(node));
        }
        for (const auto& [from, bytes] : copies) {
            if (next != before) {  // once beside every later datagram
                pair.network().inject(from, from == kA ? kB : kA, bytes);
            }
        }
    }
    pair.network().set_filter({});
    pair.meet();
    pair.a().send({.to = kB, .count = 1, .size_min = 8, .size_max = 8});
    pair.b().send({.to = kA, .count = 1, .size_min = 8, .size_max = 8});
    pair.finish();
    ASSERT_EQ(pair.delivered(), 2U);
}

void try_all(Occasion occasion, Mishaps mishaps, std::size_t from, int more) {
    expect_recovery(occasion, mishaps);
    for (std::size_t at = from; more > 0 && at < mishaps.size() && !testing::Test::HasFailure(); ++at) {
        for (const Mishap mishap : {Mishap::lost, Mishap::overtaken, Mishap::replayed, Mishap::sender_restarts}) {
            mishaps[at] = mishap;
            try_all(occasion, mishaps, at + 1, more - 1);
        }
        mishaps[at] = Mishap::none;
    }
}

// Guards R11.
TEST(KeyExchange, SurvivesAnyTwoFaultsAtFirstContact) { try_all(Occasion::both_start, {}, 0, 2); }

TEST(KeyExchange, SurvivesAnyTwoFaultsAfterARestart) {
    try_all(Occasion::a_restarts, {}, 0, 2);
    try_all(Occasion::b_restarts, {}, 0, 2);
}

TEST(KeyExchange, SurvivesAnyTwoFaultsWhenBothRenew) { try_all(Occasion::both_rekey, {}, 0, 2); }

}  // namespace
}  // namespace bowline::sim
