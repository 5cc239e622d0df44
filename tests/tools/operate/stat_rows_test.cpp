#include "tools/operate/stat_rows.hpp"

#include <gtest/gtest.h>

namespace bowline::tools {
namespace {

using Json = nlohmann::ordered_json;

Json answer(std::initializer_list<Json> peers) { return {{"ok", true}, {"node", "a"}, {"peers", peers}}; }

Json peer(const char* name, std::uint64_t messages, std::uint64_t packets, std::uint64_t lost) {
    return {{"name", name},
            {"up", true},
            {"accepted_message", messages},
            {"acknowledged_message", messages},
            {"delivered_message", 3 * messages},
            {"packets_sent", packets},
            {"lost", lost},
            {"srtt_ns", 21'300},
            {"in_flight", 2},
            {"window", 64},
            {"stalled", nullptr}};
}

TEST(StatRows, AreRatesBetweenTwoAnswers) {
    const auto rows = stat_rows(answer({peer("b", 100, 50, 0)}), answer({peer("b", 300, 150, 5)}), 0.5);
    ASSERT_EQ(rows.size(), 1U);
    EXPECT_EQ(rows[0].sent, 400);
    EXPECT_EQ(rows[0].received, 1200);
    EXPECT_EQ(rows[0].packets_out, 200);
    EXPECT_EQ(rows[0].loss, 0.05);
    EXPECT_EQ(rows[0].window, 64U);
    EXPECT_TRUE(rows[0].stalled.empty());
}

TEST(StatRows, HaveNoRatesWithoutAnEarlierAnswerNorAfterARestart) {
    EXPECT_EQ(stat_rows(Json::object(), answer({peer("b", 300, 1, 0)}), 1)[0].sent, 0);
    EXPECT_EQ(stat_rows(answer({peer("c", 1, 1, 0)}), answer({peer("b", 300, 1, 0)}), 1)[0].sent, 0);
    EXPECT_EQ(stat_rows(answer({peer("b", 300, 9, 9)}), answer({peer("b", 3, 1, 0)}), 1)[0].sent, 0);
}

TEST(StatRows, OfAnotherVersionsAnswerDoNotFail) {
    const Json odd = Json::parse(R"({"peers":[{},{"name":7,"srtt_ns":"x","latest_event":3}]})");
    EXPECT_EQ(stat_rows(odd, odd, 1).size(), 2U);
    EXPECT_TRUE(stat_rows(odd, Json::parse(R"({"peers":3})"), 1).empty());
}

TEST(StatRows, SortTheLargestFirstAndNamesInTheirOrder) {
    auto rows = stat_rows(answer({peer("c", 0, 0, 0), peer("b", 0, 0, 0), peer("d", 0, 0, 0)}),
                          answer({peer("c", 5, 0, 0), peer("b", 9, 0, 0), peer("d", 5, 0, 0)}), 1);
    const auto names = [&](StatOrder order) {
        sort_rows(rows, order);
        std::string text;
        for (const StatRow& row : rows) {
            text += row.peer;
        }
        return text;
    };
    EXPECT_EQ(names(StatOrder::sent), "bcd");
    EXPECT_EQ(names(StatOrder::name), "bcd");
    rows[2].stalled = "window";
    EXPECT_EQ(names(StatOrder::stalled), "dbc");
}

TEST(StatText, LeavesOutOtherColumnsBeforeItCutsTheReasonForAStall) {
    const std::vector<StatRow> rows = {{.peer = "gateway",
                                        .up = true,
                                        .sent = 12e6,
                                        .received = 400,
                                        .stalled = "peer_not_reading",
                                        .latest = "lost"}};
    EXPECT_EQ(stat_text(rows, 80),
              "PEER     UP   SENT/S  RECV/S  RTT  LOSS%  QUEUED  UNREAD  STALLED           LATEST EVENT\n"
              "gateway  yes  12.0M      400    -  0.00        0       0  peer_not_reading  lost\n");
    for (std::size_t width = 30; width < 160; ++width) {
        const std::string text = stat_text(rows, width);
        EXPECT_NE(text.substr(text.find('\n') + 1, width).find("peer_not_reading"), std::string::npos) << width;
    }
    EXPECT_EQ(stat_text(rows, 160), stat_text(rows));
}

TEST(StatOrders, HaveWordsAndKeysOfTheirOwn) {
    for (const StatOrderName& known : stat_orders()) {
        EXPECT_EQ(stat_order_of(known.word), known.order);
        EXPECT_EQ(std::ranges::count(stat_orders(), known.key, &StatOrderName::key), 1);
        EXPECT_NE(known.key, 'q');
    }
    EXPECT_FALSE(stat_order_of("size"));
}

}  // namespace
}  // namespace bowline::tools
