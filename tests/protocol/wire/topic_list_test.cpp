#include "protocol/wire/topic_list.hpp"

#include <span>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

namespace bowline::protocol::wire {
namespace {

topics::Frame with_bytes(topics::Frame frame, std::string_view bytes) {
    frame.bytes = std::as_bytes(std::span(bytes));
    return frame;
}
topics::Frame whole(const ListFrame& frame) { return with_bytes(frame.header, frame.bytes()); }

constexpr TopicFigures kListedFigures{
    .sent = 9, .age_ns = 0x0102, .oldest = 3, .synced = 4, .journal_bytes = 5, .journal = JournalState::full};

TEST(TopicList, FiguresHaveTheDocumentedLayout) {
    const ListFrame frame = encode_topic_figures(7, 6, kListedFigures);
    EXPECT_EQ(static_cast<int>(frame.header.kind), 22);
    EXPECT_EQ(frame.header.topic, 6);
    EXPECT_EQ(frame.header.a, 7U);
    EXPECT_EQ(frame.header.b, 9U);
    EXPECT_EQ(frame.bytes(),
              std::string_view("\2\1\0\0\0\0\0\0\3\0\0\0\0\0\0\0\4\0\0\0\0\0\0\0\5\0\0\0\0\0\0\0\2", 33));
    EXPECT_EQ(decode_topic_figures(whole(frame)), kListedFigures);
}

TEST(TopicList, FiguresMayGrowButNotBeCutShort) {
    ListFrame frame = encode_topic_figures(1, 0, kListedFigures);
    frame.length += 8;
    EXPECT_EQ(decode_topic_figures(whole(frame)), kListedFigures);
    for (frame.length = 0; frame.length < kTopicFiguresBytes; ++frame.length) {
        EXPECT_FALSE(decode_topic_figures(whole(frame))) << frame.length;
    }
}

TEST(TopicList, ImpossibleFiguresAreMalformed) {
    for (const TopicFigures& figures :
         {TopicFigures{.sent = topics::kNumberLimit}, TopicFigures{.age_ns = topics::kNumberLimit},
          TopicFigures{.oldest = topics::kNumberLimit}, TopicFigures{.sent = 1, .synced = 2},
          TopicFigures{.journal = static_cast<JournalState>(4)}}) {
        EXPECT_FALSE(decode_topic_figures(whole(encode_topic_figures(1, 0, figures))));
    }
}

TEST(TopicList, EachFlagOfASubscriberHasItsBit) {
    for (unsigned flags = 0; flags < 16; ++flags) {
        const SubscriberFigures figures{
            std::pmr::string(63, 'n'), 5, 6, (flags & 1U) != 0, (flags & 2U) != 0, (flags & 4U) != 0,
            (flags & 8U) != 0};
        const ListFrame frame = encode_subscriber_figures(1, 0, figures);
        EXPECT_EQ(frame.header.flags, flags);
        EXPECT_EQ(decode_subscriber_figures(whole(frame)), figures);
    }
}

TEST(TopicList, NamesThatCouldControlATerminalAreMalformed) {
    for (const std::string& name : {std::string(), std::string("a\x1b[2J"), std::string("a\nb"), std::string("a b"),
                                    std::string("\x9b"), std::string("a\0b", 3), std::string(128, 'a')}) {
        EXPECT_FALSE(decode_listed_name(with_bytes({}, name)));
        EXPECT_FALSE(decode_list_pattern(with_bytes({}, name)));
        EXPECT_FALSE(decode_subscriber_figures(with_bytes({}, std::string(8, '\0') + name)));
    }
    EXPECT_FALSE(decode_subscriber_figures(with_bytes({}, "short")));
    EXPECT_FALSE(decode_listed_name(with_bytes({}, "md.*")));
    EXPECT_EQ(decode_list_pattern(with_bytes({}, "md.*")), "md.*");
}

}  // namespace
}  // namespace bowline::protocol::wire
