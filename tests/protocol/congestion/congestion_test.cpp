#include "protocol/congestion/congestion.hpp"

#include <gtest/gtest.h>

#include "protocol/congestion/bulk_window.hpp"

namespace bowline::protocol {
namespace {

using Word = Congestion::Word;

CongestionView congestion_view(std::uint64_t in_flight, Duration srtt) {
    const Time now = Time::at_ns(1'000'000'000);
    return {.now = now, .last_sent = now, .srtt = srtt, .in_flight_pkts = in_flight};
}

TEST(Congestion, IsFixedUnlessConfiguredOtherwise) {
    Settings settings;
    settings.window_pkts = 64;
    Congestion congestion(settings);
    const CongestionView view = congestion_view(3, Duration::us(20));
    EXPECT_EQ(congestion.word(), (Word{64, true}));
    EXPECT_EQ(congestion.on_timeout(view), (Word{4, false}));
    EXPECT_EQ(congestion.on_acked(view, {.pkts = 2, .rtt = Duration::ms(9), .delay = {}}), (Word{6, false}));
    EXPECT_EQ(congestion.on_lost(view, {}), (Word{6, false}));
    EXPECT_EQ(congestion.on_recovered(view), (Word{64, true}));
    EXPECT_EQ(congestion.on_opened(view), (Word{64, true}));
    EXPECT_TRUE(congestion.release_at().is_never());
}

TEST(Congestion, AutomaticReadsAcksOnlyAfterCongestionOrForBulk) {
    Settings settings;
    settings.congestion = CongestionAlgorithm::automatic;
    Congestion congestion(settings);
    const CongestionView view = congestion_view(99, Duration::ms(1));
    CongestionLoss loss{.pkts = 1,
                        .unacked_pkts = 200,
                        .sent_pkts = 200,
                        .granted_pkts = 200,
                        .rtt = view.srtt,
                        .least_rtt = view.srtt};
    EXPECT_EQ(congestion.on_lost(view, loss), (Word{1024, true}));
    BulkWindow bulk(settings.window_pkts, view.srtt);
    EXPECT_EQ(congestion.report_acks_to(&bulk), (Word{1024, false}));
    EXPECT_EQ(congestion.report_acks_to(nullptr), (Word{1024, true}));
    loss.rtt = view.srtt * 10;
    EXPECT_EQ(congestion.on_lost(view, loss), (Word{139, false}));
}

TEST(Congestion, SwiftPacesWithinAnEighthOfTheGiveUpTimeAndTheLongestTimeout) {
    Settings settings;
    settings.congestion = CongestionAlgorithm::swift;
    settings.give_up = Duration::ms(80);
    Congestion congestion(settings);
    EXPECT_EQ(congestion.word(), (Word{10, false}));
    CongestionView view = congestion_view(0, Duration::ms(1));
    for (int i = 0; i < 4; ++i) {
        EXPECT_EQ(congestion.on_timeout(view).ignores_acks, false);
    }
    EXPECT_EQ(congestion.on_timeout(view), (Word{0, false}));
    EXPECT_EQ(congestion.release_at(), view.now + Duration::ms(10));
    view.now = congestion.release_at();
    EXPECT_EQ(congestion.on_release(view), (Word{1, false}));
}

}  // namespace
}  // namespace bowline::protocol
