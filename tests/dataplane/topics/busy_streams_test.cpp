#include "dataplane/topics/busy_streams.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include <gtest/gtest.h>

namespace bowline::dataplane::topics {
namespace {

struct Sending {
    char name;
    int packets = 0;
    bool dirty = false;
    Sending* next_busy = nullptr;
};

struct Turns : testing::Test {
    void give(Sending& stream, int packets) {
        stream.packets += packets;
        busy.add(stream);
    }
    /// Who has sent each packet.
    std::string send(std::size_t most, std::uint32_t turn_packets = 3) {
        std::string order;
        while (Sending* const stream = order.size() != most ? busy.take() : nullptr) {
            order += stream->name;
            stream->dirty = false;
            if (--stream->packets != 0) {
                busy.put_back(*stream, turn_packets);
            }
        }
        return order;
    }

    BusyStreams<Sending> busy;
    Sending a{'a'};
    Sending b{'b'};
    Sending c{'c'};
};

TEST_F(Turns, HaveOnePacketEachIfTheDeviceGainsNothingFromMore) {
    give(a, 3);
    give(b, 3);
    give(a, 1);
    EXPECT_EQ(send(99, 1), "abababa");
}

TEST_F(Turns, AreLongerOnceEachStreamHasHadOne) {
    give(a, 7);
    give(b, 7);
    give(c, 7);
    EXPECT_EQ(send(99), "abcccaaabbbcccaaabbbc");
}

TEST_F(Turns, GoOnInTheNextBurstSoThatItsEndFavoursNobody) {
    give(a, 99);
    give(b, 99);
    std::string order;
    for (int burst = 0; burst != 4; ++burst) {
        order += send(4);
    }
    EXPECT_EQ(order, "abbbaaabbbaaabbb");
}

TEST_F(Turns, EndEarlyForALoneMessage) {
    give(a, 99);
    give(b, 99);
    EXPECT_EQ(send(5), "abbba");
    give(c, 1);
    EXPECT_EQ(send(9), "abcabbbaa");
}

TEST_F(Turns, StayFairIfEveryBurstHasALoneMessage) {
    give(a, 999);
    give(b, 999);
    std::string order;
    for (int burst = 0; burst != 100; ++burst) {
        give(c, 1);
        order += send(5, 16);
    }
    EXPECT_EQ(std::ranges::count(order, 'c'), 100);
    EXPECT_NEAR(a.packets, b.packets, 4);
}

}  // namespace
}  // namespace bowline::dataplane::topics
