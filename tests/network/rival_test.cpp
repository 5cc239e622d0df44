// A flood shares a port with one that behaves like TCP. tests/e2e/udp/udp_shared_link.sh uses the kernel's.
#include "tests/network/experiment.hpp"

namespace bowline::network {
namespace {

/// Whichever begins first.
void expect_neither_starves(Layout layout, Duration settling, Duration time) {
    layout.fan = 2;
    layout.has_rival = true;
    layout.jitter = 200us;  // or the phases of the two flows decide whose packets are lost
    layout.message_bytes = kLargeMessage;
    for (const char* const first : {"a1", "a2"}) {
        Experiment it(layout);
        it[first].floods = true;
        it[first].send();
        it.run_for(settling / 4);
        it.flood();
        it.run_for(settling);
        it.goodput_in(time);
        auto messages = it.tally().messages;
        const double own = static_cast<double>(messages["a1"]) / static_cast<double>(messages["a1"] + messages["a2"]);
        expect_at_least(std::string("share if ") + first + " is first", own, 0.2);
        expect_at_least("the rival's", 1 - own, 0.2);
    }
}

BOWLINE_NETWORK_SUITE(Rival);

TEST_P(Rival, InAShallowBuffer) {
    expect_neither_starves({.run = GetParam(), .port = 10 * kMbit, .buffer_bytes = 30'000}, 2s, 8s);
}

TEST_P(Rival, InADeepBuffer) {
    expect_neither_starves({.run = GetParam(), .port = 10 * kMbit, .buffer_bytes = 150'000}, 8s, 16s);
}

TEST_P(Rival, OnALongPath) {
    expect_neither_starves({.run = GetParam(), .round_trip = 13ms, .port = 50 * kMbit, .buffer_bytes = 40'000}, 4s, 8s);
}

}  // namespace
}  // namespace bowline::network
