#include "dataplane/udp/send_news.hpp"

#include <cerrno>
#include <chrono>
#include <cstdint>
#include <optional>

#include <gtest/gtest.h>

namespace bowline::dataplane::udp {
namespace {

SendFailure failure_towards(std::uint32_t host, int error) {
    return {.source = {}, .destination = protocol::wire::Ipv4Address{0x0A00'0000 + host}, .port = 7727, .error = error};
}

TEST(SendNews, TellsOfALastingFailureOnceAMinute) {
    SendNews news;
    const SendNews::Time start;
    EXPECT_EQ(news.tell(start, failure_towards(1, ENETUNREACH)),
              "cannot send to 10.0.0.1 port 7727: Network is unreachable; check the interface, its address and the "
              "routes (ip route get 10.0.0.1)");
    EXPECT_EQ(news.tell(start + std::chrono::seconds(59), failure_towards(1, ENETUNREACH)), std::nullopt);
    EXPECT_TRUE(news.tell(start + std::chrono::seconds(59), failure_towards(1, EPERM)));
    EXPECT_TRUE(news.tell(start + std::chrono::seconds(59), failure_towards(2, ENETUNREACH)));
    EXPECT_TRUE(news.tell(start + std::chrono::seconds(60), failure_towards(1, ENETUNREACH)));
}

TEST(SendNews, AThousandUnreachablePeersDoNotFillTheLog) {
    SendNews news;
    int lines = 0;
    for (std::uint32_t host = 0; host < 1000; ++host) {
        lines += news.tell({}, failure_towards(host, ENETUNREACH)) ? 1 : 0;
    }
    EXPECT_EQ(lines, 32);
}

}  // namespace
}  // namespace bowline::dataplane::udp
