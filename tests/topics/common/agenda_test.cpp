#include "topics/common/agenda.hpp"

#include <gtest/gtest.h>

namespace bowline::topics::test {
namespace {

TEST(Agenda, KeepsTheEarliestDeadlineOfItsTasks) {
    const protocol::Time soon = protocol::Time() + protocol::Duration::ms(1);
    const protocol::Time later = soon + protocol::Duration::ms(1);
    Agenda agenda;
    agenda.advance(Task::replication, soon);
    agenda.advance(Task::replication, later);
    agenda.advance(Task::topics, later);
    EXPECT_EQ(agenda.deadline(), soon);
    EXPECT_TRUE(agenda.is_due(Task::replication, soon));
    EXPECT_FALSE(agenda.is_due(Task::topics, soon));
    agenda.set(Task::replication, protocol::Time::never());
    EXPECT_FALSE(agenda.is_any_due(soon));
    EXPECT_EQ(agenda.deadline(), later);
    agenda.check_invariants();
}

TEST(Agenda, SelectingIsDueInAPollButAsksForNone) {
    Agenda agenda;
    agenda.set(Task::selecting, protocol::Time());
    EXPECT_TRUE(agenda.is_any_due(protocol::Time()));
    EXPECT_TRUE(agenda.deadline().is_never());
}

TEST(Agenda, KeepsEachKindOfNewsUntilItIsTaken) {
    Agenda agenda;
    agenda.raise(News::rules);
    agenda.raise(News::replication);
    EXPECT_FALSE(agenda.journal_bells().has_news);
    EXPECT_TRUE(agenda.take(News::rules));
    EXPECT_FALSE(agenda.take(News::rules));
    EXPECT_TRUE(agenda.has_news());
    EXPECT_TRUE(agenda.take(News::replication));
    EXPECT_FALSE(agenda.has_news());
}

}  // namespace
}  // namespace bowline::topics::test
