#include "dataplane/ingest/arbiter.hpp"

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "arbitration.hpp"
#include "dataplane/ingest/read_header.hpp"
#include "encoded.hpp"
#include "protocol/time.hpp"
#include "trading_days.hpp"

namespace bowline::dataplane::ingest::test {
namespace {

constexpr std::uint16_t kA = 0;
constexpr std::uint16_t kB = 1;
constexpr std::uint16_t kAgain = 2;
constexpr Arbiter::Settings kWithRetransmissions{protocol::Duration::ms(10), protocol::Duration::ms(100), 1};

Arbiter::Settings reading(Format::Kind kind) { return {.wait = protocol::Duration::ms(10), .format = {kind}}; }

class Lines : public Arbitration {
public:
    using Arbitration::Arbitration;

    /// Datagrams of one message each, 10 microseconds apart. Those of another `day` have other bytes.
    void send(std::uint16_t line, std::initializer_list<std::uint64_t> numbers, std::uint64_t session = 0,
              std::uint64_t day = 0) {
        for (const std::uint64_t number : numbers) {
            run_until(now + protocol::Duration::us(10));
            receive(line, {.session = session, .number = number}, number + (day << 48U));
        }
    }
    void send_range(std::uint16_t line, std::uint64_t first, std::uint64_t last) {
        for (std::uint64_t number = first; number <= last; ++number) {
            send(line, {number});
        }
    }
    void send_timed(std::uint16_t line, const Header& header, std::uint64_t sent_ns) {
        run_until(now + protocol::Duration::us(10));
        receive_bytes(line, header, timed_bytes(header.number, sent_ns));
    }
    void send_encoded(std::uint16_t line, Format::Kind kind, const Contents& contents) {
        run_until(now + protocol::Duration::us(10));
        const std::vector<std::byte> bytes = Encoder::encode(kind, contents);
        receive_bytes(line, read_header({kind}, bytes).value_or(Header()), bytes);
    }
    /// One message in each. They are sent a millisecond apart, from `second` on.
    void send_day(Format::Kind kind, std::uint64_t first, std::uint64_t last, std::uint64_t second) {
        for (std::uint64_t number = first; number <= last; ++number) {
            send_encoded(kA, kind, {.number = number, .sent_ns = (second * 1000 + number) * 1'000'000, .day = second});
        }
    }
    /// news() without the datagrams.
    std::string events() {
        std::erase_if(decisions, [](const Decision& it) { return it.kind == Arbiter::Step::Kind::publish; });
        return news();
    }
    void resume(const Header& last, std::uint64_t next, std::int64_t age_s, std::uint64_t sent_ns = 0) {
        arbiter().resume({timed_bytes(last.number, sent_ns), last, now, (now - protocol::Duration::s(age_s)).ns()},
                         next);
    }
    std::string hole() {
        const std::optional<Arbiter::Hole> found = arbiter().hole(now);
        return found ? std::to_string(found->first) + "-" + std::to_string(found->last) : "";
    }
    void pause(std::int64_t ms) { run_until(now + protocol::Duration::ms(ms)); }
    /// The decisions since the last call. `4+` is a heartbeat, and `4-6` a datagram of three messages.
    std::string news() {
        std::string text;
        for (const Decision& it : std::exchange(decisions, {})) {
            const std::string first = std::to_string(it.first);
            text += text.empty() ? "" : " ";
            text += it.kind == Arbiter::Step::Kind::gap       ? "gap(" + first + "," + std::to_string(it.last) + ")"
                    : it.kind == Arbiter::Step::Kind::restart ? "restart(" + first + "," + std::to_string(it.last) + ")"
                    : it.last == it.first                     ? first + "+"
                    : it.last == it.first + 1                 ? first
                                                              : first + "-" + std::to_string(it.last - 1);
        }
        return text;
    }
};

TEST(Arbiter, KeepsItsPromisesOnRandomFeeds) { EXPECT_EQ(first_failing_feed(200), ""); }

TEST(Arbiter, PublishesTheFirstCopyAtOnce) {
    Lines lines(2);
    lines.send(kA, {1, 2});
    lines.send(kB, {1, 2, 3});
    lines.send(kA, {3});
    EXPECT_EQ(lines.news(), "1 2 3");
    EXPECT_EQ(lines.counters.lines[kA].wins.get(), 2U);
    EXPECT_EQ(lines.counters.lines[kB].wins.get(), 1U);
    EXPECT_EQ(lines.counters.duplicates.get(), 3U);
    EXPECT_GT(lines.counters.lines[kA].lead_ns, 0);
    EXPECT_LT(lines.counters.lines[kB].lead_ns, 0);
}

TEST(Arbiter, AHoleWaitsUntilItIsFilledOrPassedOrTheTimeIsUp) {
    Lines lines(2);
    lines.send(kA, {1, 3, 5, 8});
    EXPECT_EQ(lines.news(), "1");
    lines.send(kB, {1, 2});
    EXPECT_EQ(lines.news(), "2 3");
    lines.send(kB, {3, 5});
    EXPECT_EQ(lines.news(), "gap(4,4) 5");
    lines.pause(9);
    EXPECT_EQ(lines.news(), "");
    lines.pause(1);
    EXPECT_EQ(lines.news(), "gap(6,7) 8");
    lines.send(kB, {6, 7, 8, 9});
    EXPECT_EQ(lines.news(), "9");
    EXPECT_EQ(lines.counters.lines[kA].lost.get(), 4U);
    EXPECT_EQ(lines.counters.missed.get(), 3U);
}

TEST(Arbiter, AfterDamageASilentLineDelaysTheOtherOnlyOnce) {
    Lines lines(2);
    lines.arbiter().resume({Lines::timed_bytes(100, 0), {.number = 100}, lines.now, 1}, 101, true);
    lines.send(kA, {150, 151});
    lines.pause(1990);
    EXPECT_EQ(lines.news(), "");
    lines.pause(10);
    lines.send(kA, {152});
    EXPECT_EQ(lines.news(), "gap(101,149) 150 151 152");
}

TEST(Arbiter, OneLineMayReorder) {
    Lines lines(1);
    lines.send(kA, {1, 4, 3, 2, 2});
    EXPECT_EQ(lines.news(), "1 2 3 4");
}

TEST(Arbiter, ANodeThatJoinsLateBeginsWithTheSlowerLineAndReportsNoGap) {
    Lines lines(2);
    lines.send(kA, {502, 503});
    lines.send(kB, {500, 501, 502});
    EXPECT_EQ(lines.news(), "500 501 502 503");
}

TEST(Arbiter, HeartbeatsArePublishedOnceAndShowALostTail) {
    Lines lines(2);
    lines.send(kA, {1});
    for (const std::uint64_t number : {2U, 2U, 4U}) {
        lines.pause(1000);
        for (const std::uint16_t line : {kA, kA, kB, kB}) {  // as on a bond
            lines.receive(line, {.number = number, .count = 0}, number);
        }
    }
    EXPECT_EQ(lines.news(), "1 2+ 2+ gap(2,3) 4+");
}

TEST(Arbiter, TheHeartbeatsOfALineThatHasMissedManyComeThroughWhenItIsAlone) {
    Lines lines(2);
    lines.send(kA, {1});
    for (int second = 0; second < 106; ++second) {
        lines.pause(1000);
        lines.receive(second < 100 ? kA : kB, {.number = 2, .count = 0}, 0);
    }
    EXPECT_EQ(lines.counters.lines[kB].wins.get(), 3U);
}

TEST(Arbiter, AnOverlapIsRemovedIfTheMessagesHaveLengthsAndOtherwiseMarked) {
    for (const Format::Kind kind : {Format::Kind::pitch, Format::Kind::opra}) {
        Lines lines(2, reading(kind));
        lines.send_encoded(kA, kind, {.number = 1, .count = 3});
        lines.send_encoded(kB, kind, {.number = 1, .count = 2});
        lines.send_encoded(kB, kind, {.number = 3, .count = 3});
        EXPECT_EQ(lines.decisions.back().repeated, kind == Format::Kind::opra ? 1U : 0U);
        EXPECT_EQ(lines.news(), kind == Format::Kind::opra ? "1-3 3-5" : "1-3 4-5");
        EXPECT_EQ(lines.counters.overlaps.get(), 1U);
    }
}

TEST(Arbiter, ARetransmissionThatIsWiderThanItsHoleRepeatsNothing) {
    constexpr Format::Kind kMold = Format::Kind::moldudp64;
    Lines lines(3, {protocol::Duration::ms(10), protocol::Duration::ms(100), 1, {kMold}});
    lines.send_encoded(kA, kMold, {.number = 1, .count = 3});
    lines.send_encoded(kA, kMold, {.number = 6, .count = 4});
    lines.send_encoded(kAgain, kMold, {.number = 2, .count = 6});
    EXPECT_EQ(lines.news(), "1-3 4-7 8-9");
}

TEST(Arbiter, ANewSessionWaitsForTheRestOfTheOldOne) {
    Lines lines(2);
    lines.send(kA, {1, 2}, 7);
    lines.send(kA, {2, 3}, 8);
    lines.send(kB, {1, 2, 3}, 7);
    lines.send(kB, {1, 2}, 8);
    EXPECT_EQ(lines.news(), "1 2 3 restart(1,3) 1 2 3");
}

TEST(Arbiter, ALineThatIsFirstHeardInTheOldSessionDoesNotBringItBack) {
    Lines lines(2);
    lines.send(kA, {1, 2}, 7);
    lines.send(kA, {1, 2}, 8);
    lines.pause(20);
    lines.send(kB, {1, 2}, 7);
    lines.send(kB, {1, 2, 3}, 8);
    lines.pause(20);
    EXPECT_EQ(lines.news(), "1 2 restart(1,2) 1 2 3");
}

TEST(Arbiter, TheFirstDatagramOfADayNeedsNoSecond) {
    Lines lines(1);
    lines.send(kA, {700, 701});
    lines.send(kA, {1});
    lines.pause(10);
    EXPECT_EQ(lines.news(), "700 701 restart(1,701) 1");
}

TEST(Arbiter, TellsARestartFromCopiesByTheBytesOrByTheTime) {
    Lines lines(1);
    lines.send(kA, {1, 2, 3, 1, 2, 3, 4});
    lines.pause(20);
    EXPECT_EQ(lines.news(), "1 2 3 4");
    lines.send(kA, {1, 2, 3}, 0, 1);
    EXPECT_EQ(lines.news(), "restart(1,4) 1 2 3");
    lines.pause(2000);
    lines.send(kA, {1, 2}, 0, 1);
    lines.pause(20);
    EXPECT_EQ(lines.news(), "");
}

TEST(Arbiter, ASessionOrASendTimeProvesCopiesAtAnyDistance) {
    for (const Format::Kind kind : {Format::Kind::moldudp64, Format::Kind::xdp}) {
        Lines lines(1, reading(kind));
        lines.send_day(kind, 5'000'000, 5'000'100, 1);
        for (const std::uint64_t first : {1U, 11U, 500U, 4'999'000U}) {
            lines.pause(5000);
            lines.send_day(kind, first, first + 9, 1);
        }
        lines.send_day(kind, 5'000'101, 5'000'110, 1);
        lines.finish();
        EXPECT_EQ(lines.decisions.size(), 111U);
        EXPECT_EQ(lines.events(), "");
    }
}

TEST(Arbiter, CopiesCostAWaitingDatagramNothing) {
    Lines lines(1);
    lines.send_range(kA, 1, 300);
    lines.decisions.clear();
    lines.send(kA, {302, 100, 101});
    lines.pause(10);
    EXPECT_EQ(lines.news(), "gap(301,301) 302");
}

TEST(Arbiter, ARunThatIsFirstHeardAtAHighNumberHasAGapFromOne) {
    Lines lines(1, reading(Format::Kind::moldudp64));
    lines.send(kA, {1, 2}, 7);
    lines.send(kA, {12'001, 12'002}, 8);
    lines.pause(10);
    EXPECT_EQ(lines.events(), "restart(1,2) gap(1,12000)");
}

TEST(Arbiter, AShortRunWhoseBeginningIsLostIsKnownByItsSendTimes) {
    Lines lines(1, reading(Format::Kind::xdp));
    lines.send_day(Format::Kind::xdp, 1, 90, 1);
    lines.send_day(Format::Kind::xdp, 100, 500, 1);
    lines.pause(20);
    lines.decisions.clear();
    for (const std::uint64_t second : {10U, 20U}) {
        lines.send_day(Format::Kind::xdp, 95, 120, second);
        lines.pause(20);
    }
    EXPECT_EQ(lines.events(), "restart(1,500) gap(1,94) restart(1,120) gap(1,94)");
}

TEST(Arbiter, ARestartSaysWhetherTheEndOfTheSessionHasCome) {
    for (const Format::Kind kind : {Format::Kind::moldudp64, Format::Kind::memx}) {
        for (const bool has_end : {true, false}) {
            Lines lines(1, reading(kind));
            lines.send_encoded(kA, kind, {.number = 1});
            lines.send_encoded(kA, kind, {.number = 2, .count = 0});
            lines.send_encoded(kA, kind, {.number = 2, .count = 0, .is_end = has_end});
            lines.decisions.clear();
            lines.send_encoded(kA, kind, {.session = 2, .number = 1});
            lines.pause(10);
            EXPECT_EQ(lines.decisions.at(0).is_end_unseen, !has_end);
            EXPECT_EQ(lines.news(), "restart(1,1) 1");
        }
    }
}

TEST(Arbiter, AHoleWaitsForASourceThatDeliversAndNotForOneThatHasDied) {
    Lines lines(
        2, {.wait = protocol::Duration::ms(10), .retransmission_wait = protocol::Duration::ms(200), .source_lines = 2});
    const auto send = [&lines](std::uint16_t source, std::uint64_t number, std::int64_t pause_ms) {
        lines.send(source, {number});
        lines.arbiter().on_source_heard(source, lines.now);
        lines.pause(pause_ms);
    };
    for (const std::uint64_t number : {1U, 2U, 3U, 5U}) {
        send(kA, number, 0);
    }
    for (const std::uint64_t number : {1U, 2U, 3U, 4U}) {
        send(kB, number, 150);
    }
    EXPECT_EQ(lines.news(), "1 2 3 4 5");
    send(kA, 6, 300);
    send(kA, 8, 10);
    EXPECT_EQ(lines.news(), "6 gap(7,7) 8");
}

TEST(Arbiter, AResetIsNoGapAndARetransmissionNoRestart) {
    Lines lines(1);
    lines.send(kA, {1, 2, 4});
    lines.receive(kA, {.number = 3, .is_retransmission = true}, 99);
    lines.receive(kA, {.number = 1, .is_retransmission = true}, 98);
    lines.receive(kA, {.number = 900, .is_reset = true}, 97);
    lines.send(kA, {901});
    EXPECT_EQ(lines.news(), "1 2 3 4 restart(900,4) 900 901");
}

TEST(Arbiter, AWildNumberOnBothLinesNeitherStallsNorIsPublished) {
    Lines lines(2);
    for (const std::uint16_t line : {kA, kB}) {
        lines.send(line, {1, 2, kNumberMax});
    }
    lines.pause(5000);
    lines.send(kA, {3});
    lines.send(kB, {3});
    EXPECT_EQ(lines.news(), "1 2 3");
    EXPECT_EQ(lines.counters.wild.get(), 2U);
    EXPECT_EQ(lines.counters.lines[kA].lost.get(), 0U);
}

TEST(Arbiter, ANearWildNumberIsDroppedIfItsLineGoesOnBelowIt) {
    Lines lines(1);
    lines.send(kA, {1, 5000});
    lines.send_range(kA, 2, 12);
    lines.pause(20);
    EXPECT_EQ(lines.news(), "1 2 3 4 5 6 7 8 9 10 11 12");
    EXPECT_EQ(lines.counters.wild.get(), 1U);
}

TEST(Arbiter, AWildNumberCostsASlowFeedNoDatagram) {
    const auto news_of = [](std::int64_t pause_ms) {
        Lines lines(2);
        for (std::uint64_t number = 100; number <= 104; ++number) {
            lines.send(kA, {number});
            lines.send(kB, {number});
            if (number == 101) {
                lines.send(kA, {5000});
            }
            lines.pause(pause_ms);
        }
        lines.pause(20);
        return lines.news();
    };
    EXPECT_EQ(news_of(4), "100 101 102 103 104");
    // Nothing contradicts it within the wait.
    EXPECT_EQ(news_of(100), "100 101 gap(102,4999) 5000 restart(102,5000) 102 103 104");
}

TEST(Arbiter, ALongOutageIsAGap) {
    Lines lines(1);
    lines.send(kA, {1, 5'000'000, 5'000'001});
    lines.pause(10);
    EXPECT_EQ(lines.news(), "1 gap(2,4999999) 5000000 5000001");
}

TEST(Arbiter, ReturnsFromWildNumbersThatItHasBelieved) {
    Lines far(1);
    far.send(kA, {100, 5'000'000, 5'000'001});
    far.pause(10);
    far.send(kA, {101, 102});
    EXPECT_EQ(far.news(), "100 gap(101,4999999) 5000000 5000001 restart(101,5000001) 101 102");

    Lines near(1);
    near.send(kA, {100, 140});
    for (std::uint64_t number = 101; number <= 105; ++number) {
        near.pause(900);
        near.send(kA, {number});
    }
    near.pause(10);
    EXPECT_EQ(near.news(), "100 gap(101,139) 140 restart(101,140) 101 102 103 104 105");
}

TEST(Arbiter, AFullBufferEndsTheWaitEarly) {
    Lines lines(2, protocol::Duration::s(1), ReorderBuffer::kBytesMin);
    lines.send(kA, {1});
    for (std::uint64_t number = 3; number < 2000; number += 2) {
        lines.receive(kA, {.number = number}, number, 8 + number * 37 % kDatagramMax / 2);
    }
    lines.pause(1000);
    EXPECT_EQ(lines.counters.lines[kA].wins.get(), 1000U);
    EXPECT_EQ(lines.counters.missed.get(), 999U);
    EXPECT_EQ(lines.counters.dropped.get(), 0U);
}

TEST(Arbiter, WhatAFullTopicMakesItDropIsAGap) {
    Lines lines(1, protocol::Duration::ms(10), ReorderBuffer::kBytesMin);
    lines.send(kA, {1});
    lines.is_blocked = true;
    lines.send_range(kA, 2, 1000);
    lines.is_blocked = false;
    lines.serve();
    const std::uint64_t kept = lines.counters.lines[kA].wins.get();
    EXPECT_EQ(kept + lines.counters.dropped.get(), 1000U);
    lines.decisions.clear();
    lines.send(kA, {1001});
    lines.pause(10);
    EXPECT_EQ(lines.news(), "gap(" + std::to_string(kept + 1) + ",1000) 1001");
}

TEST(Arbiter, ALateLineMakesNoRestart) {
    Lines lines(2);
    lines.send(kA, {100, 5'000'000});
    lines.send_range(kA, 5'000'001, 5'000'100);
    lines.pause(10);
    lines.decisions.clear();
    for (const std::uint64_t number : {100U, 101U, 103U, 102U, 104U, 900U, 105U, 106U, 107U, 108U, 109U, 110U}) {
        lines.pause(1500);
        lines.send(kB, {number});
    }
    lines.finish();
    EXPECT_EQ(lines.news(), "");
}

TEST(Arbiter, ALineThatIsFirstHeardInAnUnknownSessionDoesNotDisplaceALiveOne) {
    Lines lines(2);
    lines.send(kA, {1, 2}, 8);
    lines.send(kB, {900, 901, 902}, 7);
    lines.pause(20);
    lines.send(kB, {1, 2, 3}, 8);
    EXPECT_EQ(lines.news(), "1 2 3");
}

TEST(Arbiter, ALineThatWasOutDuringRestartsJoinsTheNewestRun) {
    for (const std::uint64_t before : {100U, 9000U}) {
        Lines lines(2);
        lines.send(kB, {before});
        lines.send(kA, {before});
        for (int day = 0; day < 3; ++day) {
            lines.pause(5000);
            lines.send_range(kA, 1, 2000);
        }
        lines.decisions.clear();
        lines.send(kB, {2001, 2002});
        EXPECT_EQ(lines.news(), "2001 2002");
    }
}

TEST(Arbiter, ALineThatIsFirstHeardOnANewDayServesThatDay) {
    Lines faster(2);
    faster.send(kA, {9000});
    faster.pause(5000);
    faster.send(kB, {1, 2});
    faster.send(kA, {1, 2});
    faster.send(kB, {3, 4});
    EXPECT_EQ(faster.news(), "9000 restart(1,9000) 1 2 3 4");

    Lines alone(2);
    alone.send(kA, {9000});
    alone.pause(8'000'000);
    alone.send(kB, {100, 101, 102});
    alone.pause(10);
    EXPECT_EQ(alone.news(), "9000 restart(1,9000) gap(1,99) 100 101 102");
}

TEST(Arbiter, RecoversFromWildDatagramsOnADeadLine) {
    for (const std::uint64_t session : {0U, 9U}) {
        Lines lines(2);
        lines.send(kA, {100});
        lines.send(kB, {100});
        lines.send(kB, {5'000'000, 5'000'001}, session);
        for (std::uint64_t number = 101; number < 200; ++number) {
            lines.pause(100);
            lines.send(kA, {number});
        }
        EXPECT_TRUE(lines.news().ends_with("198 199"));
    }
}

TEST(Arbiter, TellsTheSendersOfAFailoverApartByTheirTimes) {
    Lines lines(1, reading(Format::Kind::eobi));
    lines.send_timed(kA, {.number = 500'000}, 10);
    lines.send_timed(kA, {.number = 1, .is_reset = true}, 20);
    lines.send_timed(kA, {.number = 500'001}, 11);
    lines.send_timed(kA, {.number = 2}, 21);
    lines.send_timed(kA, {.number = 500'002}, 12);
    lines.send_timed(kA, {.number = 500'003}, 13);
    lines.send_timed(kA, {.number = 3}, 22);
    lines.finish();
    EXPECT_EQ(lines.news(), "500000 500001 restart(1,500001) 1 2 3");
}

TEST(Arbiter, LinesMayHaveSendTimesOfTheirOwn) {
    Lines lines(2, reading(Format::Kind::mdp3));
    std::uint64_t sent_ns = 0;
    for (const std::uint64_t number : {1U, 2U, 3U, 1U, 2U, 3U, 1U, 2U}) {
        lines.send_timed(kA, {.number = number}, ++sent_ns);
        lines.send_timed(kB, {.number = number}, ++sent_ns);
    }
    EXPECT_EQ(lines.news(), "1 2 3 restart(1,3) 1 2 3 restart(1,3) 1 2");
}

TEST(Arbiter, ADayThatIsSentAgainWithItsOldTimesIsARestart) {
    Lines lines(2, reading(Format::Kind::mdp3));
    for (int day = 0; day < 3; ++day) {
        lines.pause(5000);
        for (std::uint64_t number = 1; number <= 200; ++number) {
            lines.send_timed(number % 2 == 0 || number < 9 ? kA : kB, {.number = number}, number);
            lines.send_timed(kB, {.number = number}, number);
        }
    }
    EXPECT_EQ(lines.counters.restarts.get(), 2U);
    EXPECT_EQ(lines.decisions.size(), 602U);
}

TEST(Arbiter, AResetThatIsAnnouncedSeveralTimesIsOneRestart) {
    Lines lines(1);
    lines.send(kA, {700});
    for (std::uint64_t mark = 1; mark <= 3; ++mark) {
        lines.receive(kA, {.number = 1, .is_reset = true}, mark);
        lines.pause(1000);
    }
    lines.send(kA, {2});
    EXPECT_EQ(lines.news(), "700 restart(1,700) 1 2");
}

TEST(Arbiter, NumbersThatWrapWithinADatagramLeaveNoGap) {
    Lines lines(1, Arbiter::Settings{.format = {Format::Kind::custom, {0, 2}}});
    lines.receive(kA, {.number = 65'534, .count = 5}, 0);
    lines.send(kA, {3, 4});
    EXPECT_EQ(lines.news(), "65534-65538 restart(3,65538) 3 4");
}

TEST(Arbiter, ASecondSessionOnALineIsCountedAsWildOrReportedAsRestarts) {
    Lines lines(1);
    for (std::uint64_t number = 100; number < 103; ++number) {
        lines.send(kA, {number}, 7);
        lines.send(kA, {number + 50'000}, 8);
    }
    lines.send(kA, {50'103}, 8);
    lines.send(kA, {103, 104}, 7);
    EXPECT_EQ(lines.counters.wild.get(), 2U);
    EXPECT_EQ(lines.news(), "100 101 102 restart(50102,102) 50102 50103 restart(103,50103) 103 104");
}

TEST(Arbiter, AnUnsequencedDatagramIsPublishedAsOftenAsItWasSent) {
    Lines lines(2);
    for (const std::uint16_t line : {kA, kA, kB, kA, kB, kB, kB}) {
        lines.receive(line, {.count = 0, .is_unsequenced = true}, 7);
    }
    lines.send(kA, {21'134});
    lines.finish();
    EXPECT_EQ(lines.unsequenced.size(), 4U);
    EXPECT_EQ(lines.news(), "21134");
}

TEST(Arbiter, SettlesWhatItHoldsAtTheEnd) {
    Lines outage(2);
    outage.send(kA, {1, 50'100});
    outage.send(kB, {1, 50'100});
    outage.finish();
    EXPECT_EQ(outage.news(), "1 gap(2,50099) 50100");

    Lines wild(1);
    wild.send(kA, {1, kNumberMax});
    wild.finish();
    EXPECT_EQ(wild.news(), "1");
    EXPECT_EQ(wild.counters.wild.get(), 1U);
}

TEST(Arbiter, AHoleWaitsForItsRetransmission) {
    Lines lines(3, kWithRetransmissions);
    lines.send(kA, {1, 4});
    EXPECT_EQ(lines.hole(), "");
    lines.send(kB, {1, 4});
    EXPECT_EQ(lines.hole(), "2-3");
    lines.send(kAgain, {3, 4}, 9);
    lines.send(kAgain, {1, 2, 5, 6, 90'000, 90'001});
    lines.pause(99);
    EXPECT_EQ(lines.hole(), "3-3");
    lines.pause(1);
    EXPECT_EQ(lines.news(), "1 2 gap(3,3) 4");

    lines.receive(kA, {.number = 6, .count = 0}, 0);
    EXPECT_EQ(lines.arbiter().deadline(), lines.now + protocol::Duration::ms(10));
    lines.pause(10);
    EXPECT_EQ(lines.hole(), "5-5");
    EXPECT_EQ(lines.arbiter().deadline(), lines.now + protocol::Duration::ms(90));
    lines.send(kAgain, {5});
    EXPECT_EQ(lines.news(), "5 6+");
}

TEST(Arbiter, AHoleCanBeLargerThanTheBuffer) {
    Lines lines(3, kWithRetransmissions, ReorderBuffer::kBytesMin);
    lines.send(kA, {1, 5000});
    lines.send_range(kAgain, 2, 4999);
    EXPECT_EQ(lines.decisions.size(), 5000U);
    EXPECT_EQ(lines.counters.gaps.get(), 0U);
}

TEST(Arbiter, ResumesWithinASession) {
    Lines lines(2, reading(Format::Kind::moldudp64));
    lines.resume({.session = 7, .number = 100}, 103, 600);
    lines.send(kB, {1, 2, 100, 101, 102}, 7);
    lines.send(kA, {9'000'000}, 7);
    lines.pause(10);
    EXPECT_EQ(lines.news(), "gap(103,8999999) 9000000");
}

TEST(Arbiter, ResumesInANewRun) {
    const auto news_of = [](Format::Kind kind, std::uint64_t session, std::int64_t age_s, std::uint64_t sent_ns) {
        Lines lines(1, reading(kind));
        lines.resume({.number = 60'000}, 60'001, age_s, 500);
        lines.send_timed(kA, {.session = session, .number = 50'000}, sent_ns);
        lines.send_timed(kA, {.session = session, .number = 50'001}, sent_ns + 1);
        lines.pause(10);
        return lines.news();
    };
    const std::string anew = "restart(1,60000) gap(1,49999) 50000 50001";
    EXPECT_EQ(news_of(Format::Kind::moldudp64, 8, 1, 0), anew);
    EXPECT_EQ(news_of(Format::Kind::mdp3, 0, 1, 600), anew);
    EXPECT_EQ(news_of(Format::Kind::mdp3, 0, 600, 400), "");
    EXPECT_EQ(news_of(Format::Kind::pitch, 0, 600, 0), anew);
    EXPECT_EQ(news_of(Format::Kind::pitch, 0, 1, 0), "");
}

TEST(Arbiter, AHigherNumberAfterANightIsANewRunUnlessASessionSaysOtherwise) {
    const auto news_of = [](Format::Kind kind, std::int64_t age_s, std::uint64_t sent_s) {
        Lines lines(1, reading(kind));
        lines.resume({.number = 300}, 301, age_s, 1);
        lines.send_timed(kA, {.number = 501}, sent_s * 1'000'000'000);
        lines.send_timed(kA, {.number = 502}, sent_s * 1'000'000'000);
        lines.pause(10);
        return lines.events();
    };
    EXPECT_EQ(news_of(Format::Kind::eobi, 1, 86'400), "restart(1,300) gap(1,500)");
    EXPECT_EQ(news_of(Format::Kind::eobi, 86'400, 600), "gap(301,500)");
    EXPECT_EQ(news_of(Format::Kind::pitch, 86'400, 0), "restart(1,300) gap(1,500)");
    EXPECT_EQ(news_of(Format::Kind::pitch, 600, 0), "gap(301,500)");
    EXPECT_EQ(news_of(Format::Kind::moldudp64, 86'400, 0), "gap(301,500)");
}

TEST(Arbiter, NumbersThatNeverReachTheResumedOnesAreANewRun) {
    Lines lines(1, reading(Format::Kind::pitch));
    lines.resume({.number = 900}, 901, 1);
    lines.send(kA, {100, 101});
    lines.pause(60'000);
    lines.send(kA, {102, 103});
    lines.pause(10);
    EXPECT_EQ(lines.news(), "restart(1,900) gap(1,101) 102 103");
}

}  // namespace
}  // namespace bowline::dataplane::ingest::test
