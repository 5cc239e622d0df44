#include "topics/publish/searches.hpp"

#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using SearchesTest = PublisherPartsTest;

TEST_F(SearchesTest, KeepsAnOpenUntilTheJournalHasFoundItsTime) {
    JournalLink& journal =
        link.emplace(node.agenda.journal_bells(), std::vector<JournalLink::Epoch>{{7, 1}}, 10, false);
    Topic& topic = publish({}, {.link = &journal});
    side.searches.find_time(topic, kSelf, OpenFrame{.serial = 5}, 1234);
    std::vector<std::uint64_t> found;
    const auto note = [&found](const Searches::Found& it) { found.push_back(it.open.from); };
    side.searches.take_answered(note);
    EXPECT_TRUE(side.searches.is_being_opened(topic));
    JournalLink::Reader& reader = *journal.newest_reader();
    EXPECT_EQ(reader.since, 1234);
    reader.found = 6;
    reader.answered = reader.asked.load();
    side.searches.take_answered(note);
    EXPECT_EQ(found, std::vector<std::uint64_t>{6});
    EXPECT_TRUE(side.searches.empty());
}

}  // namespace
}  // namespace bowline::topics::test
