// Gives each state of each of a feed's state machines each input. Guards R16, R19, R30 and R32.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <memory_resource>
#include <optional>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "../../lone_parts.hpp"
#include "topics/subscribe/feed.hpp"

namespace bowline::topics::test {
namespace {

template <typename... Parts>
constexpr bool kNoneIsAssignable = (!std::is_move_assignable_v<Parts> && ...);
static_assert(
    kNoneIsAssignable<FeedLife, FeedEnd, FeedPosition, FeedOpening, FeedProgress, FeedLog, FeedChannel, FeedValues>);

/// In a table: no caller gives that input in that state, and the part aborts if one does.
constexpr std::nullopt_t kAborts = std::nullopt;

/// The inputs of one part by name, and the check of a table of them.
class FeedInputs {
public:
    using Input = std::function<void(Feed&)>;
    template <typename State>
    struct Column {
        State state;
        std::vector<std::string_view> path;  ///< the inputs that take a new feed there
    };
    /// By input, the state that follows in each column.
    template <typename State>
    using Rows = std::map<std::string_view, std::vector<std::optional<State>>>;

    FeedInputs(std::initializer_list<std::pair<const std::string_view, Input>> inputs) : inputs_(inputs) {}

    /// An input that has no row must change no state.
    template <typename State>
    void expect(const std::function<State(const Feed&)>& state_of, const std::vector<Column<State>>& columns,
                const Rows<State>& rows) const {
        for (const auto& row : rows) {
            ASSERT_TRUE(inputs_.contains(row.first)) << row.first;
            ASSERT_EQ(row.second.size(), columns.size()) << row.first;
        }
        for (const auto& input : inputs_) {
            for (std::size_t index = 0; index < columns.size(); ++index) {
                SCOPED_TRACE(testing::Message() << "'" << input.first << "' in column " << index);
                Feed feed(1, 0, "md", std::pmr::new_delete_resource());
                for (const std::string_view step : columns[index].path) {
                    inputs_.at(step)(feed);
                }
                ASSERT_EQ(state_of(feed), columns[index].state);
                const std::optional<State> next =
                    rows.contains(input.first) ? rows.at(input.first)[index] : columns[index].state;
                if (!next) {
                    EXPECT_DEATH(input.second(feed), "state_");
                    continue;
                }
                input.second(feed);
                EXPECT_EQ(state_of(feed), *next);
                feed.log.check_invariants();
                feed.end.check_invariants();
            }
        }
    }

private:
    std::map<std::string_view, Input> inputs_;
};

FeedInputs life_inputs() {
    return {{"replica chosen", [](Feed& it) { it.life.on_replica_chosen(3); }},
            {"offered", [](Feed& it) { it.life.on_offered(5); }},
            {"offer void", [](Feed& it) { it.life.on_offer_void(); }},
            {"log pending", [](Feed& it) { it.life.on_log_pending(); }},
            {"opening", [](Feed& it) { it.life.on_opening(); }},
            {"started", [](Feed& it) { it.life.on_started(); }},
            {"refused", [](Feed& it) { std::ignore = it.life.on_refused(); }},
            {"denied", [](Feed& it) { std::ignore = it.life.on_denied(Denial::subscriber, 1); }},
            {"renewed", [](Feed& it) { it.life.on_renewed(); }},
            {"log left", [](Feed& it) { it.life.on_log_left(); }},
            {"new stream", [](Feed& it) { it.life.on_new_stream(); }},
            {"closed", [](Feed& it) { it.life.on_closed(); }}};
}

TEST(FeedTransitions, OfItsLife) {
    using enum FeedLife::State;
    life_inputs().expect<FeedLife::State>(&Feed::state,
                                          {{closed, {}},
                                           {sharing, {"offered", "log pending"}},
                                           {opening, {"offered", "opening"}},
                                           {open, {"offered", "opening", "started"}},
                                           {away, {"offered", "opening", "started", "log left"}}},
                                          {{"log pending", {sharing, sharing, sharing, sharing, sharing}},
                                           {"opening", {opening, opening, opening, opening, opening}},
                                           {"started", {kAborts, open, open, open, open}},
                                           {"log left", {kAborts, away, away, away, away}},
                                           {"new stream", {closed, opening, opening, opening, opening}},
                                           {"closed", {closed, closed, closed, closed, closed}}});
}

TEST(FeedTransitions, AnOfferLastsUntilItIsVoidOrItsStreamIsReplaced) {
    life_inputs().expect<bool>(
        [](const Feed& it) { return it.life.is_offered(); }, {{false, {"opening"}}, {true, {"offered", "opening"}}},
        {{"offered", {true, true}}, {"offer void", {false, false}}, {"new stream", {false, false}}});
}

TEST(FeedTransitions, ARefusalAndADenialLastUntilAStart) {
    life_inputs().expect<bool>([](const Feed& it) { return it.life.was_refused(); },
                               {{false, {"opening"}}, {true, {"opening", "refused"}}},
                               {{"refused", {true, true}}, {"started", {false, false}}, {"renewed", {false, false}}});
    life_inputs().expect<bool>([](const Feed& it) { return it.life.was_denied(); },
                               {{false, {"opening"}}, {true, {"opening", "denied"}}},
                               {{"denied", {true, true}}, {"started", {false, false}}});
}

TEST(FeedTransitions, ARepeatedRefusalOrDenialIsNoNews) {
    FeedLife life(0);
    EXPECT_TRUE(life.on_refused());
    EXPECT_FALSE(life.on_refused());
    EXPECT_TRUE(life.on_denied(Denial::subscriber, 1));
    EXPECT_FALSE(life.on_denied(Denial::subscriber, 1));
    EXPECT_TRUE(life.on_denied(Denial::subscriber, 2));
    EXPECT_TRUE(life.on_denied(Denial::publisher, 2));
}

FeedInputs end_inputs() {
    return {{"begun", [](Feed& it) { it.end.on_begun(); }},
            {"offered", [](Feed& it) { it.end.on_offered(); }},
            {"stopping", [](Feed& it) { it.end.on_stopping(7); }},
            {"closing", [](Feed& it) { it.end.on_closing(9, false); }},
            {"ack wanted",
             [](Feed& it) {
                 it.end.on_closing(9, false);
                 it.end.on_ack_wanted();
             }},
            {"ack settled", [](Feed& it) { it.end.on_ack_settled(); }},
            {"ended", [](Feed& it) { it.end.on_ended(); }},
            {"reopened", [](Feed& it) { it.end.on_reopened(); }},
            {"gone", [](Feed& it) { it.end.on_gone(); }},
            {"farewell", [](Feed& it) { it.end.on_farewell(); }},
            {"process lost", [](Feed& it) { it.end.on_process_lost(); }},
            {"restarted", [](Feed& it) { it.end.on_restarted(); }},
            {"replica left", [](Feed& it) { it.end.on_replica_left(); }}};
}

TEST(FeedTransitions, OfTheEndOfItsTopic) {
    using enum FeedEnd::Stage;
    for (const std::string_view publisher : {"offered", "stopping", "farewell"}) {
        SCOPED_TRACE(publisher);
        end_inputs().expect<FeedEnd::Stage>([](const Feed& it) { return it.end.stage(); },
                                            {{running, {publisher}},
                                             {ended, {publisher, "ended"}},
                                             {gone, {publisher, "gone"}},
                                             {ended_and_gone, {publisher, "ended", "gone"}}},
                                            {{"begun", {running, running, running, running}},
                                             {"ended", {ended, ended, ended_and_gone, ended_and_gone}},
                                             {"gone", {gone, ended_and_gone, gone, ended_and_gone}},
                                             {"restarted", {running, ended_and_gone, gone, ended_and_gone}}});
    }
}

TEST(FeedTransitions, OfTheEndOfItsPublisher) {
    using enum FeedEnd::Publisher;
    for (const std::string_view topic : {"begun", "ended"}) {
        SCOPED_TRACE(topic);
        end_inputs().expect<FeedEnd::Publisher>([](const Feed& it) { return it.end.publisher(); },
                                                {{present, {topic}},
                                                 {finishing, {topic, "stopping"}},
                                                 {absent, {topic, "farewell"}},
                                                 {finished, {topic, "stopping", "farewell"}}},
                                                {{"begun", {present, present, present, present}},
                                                 {"offered", {present, finishing, present, finishing}},
                                                 {"stopping", {finishing, finishing, finished, finished}},
                                                 {"gone", {finishing, finishing, finished, finished}},
                                                 {"farewell", {absent, finished, absent, finished}},
                                                 {"process lost", {present, finishing, present, finishing}}});
    }
}

TEST(FeedTransitions, NeitherAnEndNorAFarewellAloneIsFinal) {
    end_inputs().expect<bool>([](const Feed& it) { return it.end.is_final(); },
                              {{false, {}}, {false, {"ended"}}, {false, {"farewell"}}, {false, {"stopping"}}},
                              {{"stopping", {false, true, true, false}},
                               {"gone", {false, true, true, false}},
                               {"ended", {false, false, false, true}},
                               {"farewell", {false, false, false, true}}});
}

TEST(FeedTransitions, OfTheNumbersAtItsEnd) {
    using Numbers = std::tuple<std::uint64_t, std::uint64_t, bool>;
    const Numbers none(0, 0, false);
    const Numbers closing(9, 9, false);
    const Numbers owing(9, 9, true);
    end_inputs().expect<Numbers>(
        [](const Feed& it) { return Numbers(it.end.stops_at(), it.end.closes_at(), it.end.owes_ack()); },
        {{none, {}}, {closing, {"closing"}}, {owing, {"ack wanted"}}},
        {{"begun", {none, none, none}},
         {"stopping", {Numbers(7, 0, false), Numbers(7, 9, false), Numbers(7, 9, true)}},
         {"closing", {closing, closing, owing}},
         {"ack wanted", {owing, owing, owing}},
         {"ack settled", {none, closing, closing}},
         {"reopened", {none, none, none}},
         {"gone", {none, none, none}},
         {"farewell", {none, none, none}},
         {"process lost", {none, none, none}},
         {"replica left", {none, Numbers(0, 9, false), Numbers(0, 9, true)}}});
}

TEST(FeedTransitions, OfWhereItOpens) {
    using enum FeedOpening::Origin;
    const auto begin = [](bool from_first, std::optional<Time> dropped_at) {
        return [=](Feed& it) {
            Interest interest;
            interest.from_first = from_first;
            FeedPosition unpinned;
            it.opening.begin({1, interest, 7, 2, nullptr, dropped_at}, unpinned, it.epochs);
        };
    };
    const FeedInputs inputs{{"offered", [](Feed& it) { it.opening.on_offered(Time(), true); }},
                            {"begun from first", begin(true, std::nullopt)},
                            {"begun from now", begin(false, std::nullopt)},
                            {"begun after a drop", begin(false, Time())},
                            {"hold resumed", [](Feed& it) { it.opening.on_hold_resumed(); }},
                            {"age", [](Feed& it) { it.opening.on_age(Time()); }},
                            {"reopened", [](Feed& it) { it.opening.on_reopened(); }},
                            {"restarted", [](Feed& it) { it.opening.on_restarted(); }},
                            {"started", [](Feed& it) { it.opening.on_started(); }}};
    inputs.expect<FeedOpening::Origin>(
        [](const Feed& it) { return it.opening.origin(); },
        {{stated, {}}, {now, {"begun from now"}}, {lost, {"begun after a drop"}}, {held, {"hold resumed"}}},
        {{"begun from first", {stated, stated, stated, stated}},
         {"begun from now", {now, now, now, now}},
         {"begun after a drop", {lost, lost, lost, lost}},
         {"hold resumed", {held, held, held, held}},
         {"started", {stated, now, stated, stated}}});
}

TEST(FeedTransitions, OfItsSharedLog) {
    using enum FeedLog::State;
    dataplane::LargeBuffer memory{PartsTest::kShape.bytes()};
    dataplane::topics::TopicWriter writer(memory.bytes(), PartsTest::kShape, 7, 1, false);
    writer.begin_segment();
    const FeedInputs inputs{{"mapped",
                             [&](Feed& it) {
                                 it.log.on_mapped({writer.view(), nullptr, nullptr});
                             }},
                            {"started", [](Feed& it) { it.log.on_started(0, {}, nullptr); }},
                            {"rewound", [](Feed& it) { it.log.on_rewound(); }},
                            {"stranded", [](Feed& it) { it.log.on_stranded(); }},
                            {"caught up", [](Feed& it) { it.log.on_caught_up(); }},
                            {"unmapped", [](Feed& it) { it.log.on_unmapped(); }},
                            {"broken", [](Feed& it) { it.log.on_broken(); }},
                            {"renewed", [](Feed& it) { it.log.on_renewed(); }},
                            {"news", [](Feed& it) { std::ignore = it.log.on_news(); }},
                            {"turn taken", [](Feed& it) { it.log.on_turn_taken(false); }}};
    inputs.expect<FeedLog::State>([](const Feed& it) { return it.log.state(); },
                                  {{absent, {}},
                                   {mapped, {"mapped"}},
                                   {reading, {"mapped", "started"}},
                                   {replaying, {"mapped", "started", "stranded"}},
                                   {shunned, {"broken"}}},
                                  {{"mapped", {mapped, mapped, kAborts, kAborts, kAborts}},
                                   {"started", {kAborts, reading, kAborts, kAborts, kAborts}},
                                   {"rewound", {absent, mapped, mapped, replaying, shunned}},
                                   {"stranded", {kAborts, kAborts, replaying, kAborts, kAborts}},
                                   {"caught up", {kAborts, kAborts, kAborts, mapped, kAborts}},
                                   {"unmapped", {absent, absent, absent, absent, shunned}},
                                   {"broken", {shunned, kAborts, kAborts, kAborts, kAborts}},
                                   {"renewed", {absent, mapped, reading, replaying, absent}}});
}

TEST(FeedTransitions, OfItsChannel) {
    using enum FeedChannel::State;
    const FeedInputs inputs{{"joined", [](Feed& it) { it.channel.on_joined(4096); }},
                            {"cast", [](Feed& it) { it.channel.on_cast(); }},
                            {"uncast", [](Feed& it) { it.channel.on_uncast(); }},
                            {"left", [](Feed& it) { it.channel.on_left(); }}};
    inputs.expect<FeedChannel::State>([](const Feed& it) { return it.channel.state(); },
                                      {{none, {}}, {joined, {"joined"}}, {cast, {"joined", "cast"}}},
                                      {{"joined", {joined, joined, joined}},
                                       {"cast", {none, cast, cast}},
                                       {"uncast", {none, joined, joined}},
                                       {"left", {none, none, none}}});
}

TEST(FeedTransitions, OfItsInitialValues) {
    using enum FeedValues::State;
    const FeedInputs inputs{{"begun", [](Feed& it) { it.values.begin(true); }},
                            {"unwanted", [](Feed& it) { it.values.on_unwanted(); }},
                            {"started", [](Feed& it) { it.values.on_started(0); }},
                            {"asked", [](Feed& it) { it.values.on_asked(4); }},
                            {"request void", [](Feed& it) { it.values.on_request_void(); }},
                            {"settled", [](Feed& it) { it.values.on_settled(); }},
                            {"given up", [](Feed& it) { it.values.give_up(); }},
                            {"skipped", [](Feed& it) { it.values.on_skipped(3); }}};
    inputs.expect<FeedValues::State>([](const Feed& it) { return it.values.state(); },
                                     {{settled, {}}, {unasked, {"begun"}}, {asked, {"begun", "asked"}}},
                                     {{"begun", {unasked, unasked, unasked}},
                                      {"unwanted", {settled, settled, settled}},
                                      {"started", {settled, unasked, unasked}},
                                      {"asked", {kAborts, asked, kAborts}},
                                      {"request void", {settled, unasked, unasked}},
                                      {"settled", {settled, settled, settled}},
                                      {"given up", {settled, settled, settled}},
                                      {"skipped", {settled, unasked, settled}}});
}

TEST(FeedTransitions, OfItsFilter) {
    using enum FeedFilter::State;
    Selection keys(1, std::pmr::new_delete_resource());
    const FeedInputs inputs{
        {"selected",
         [&](Feed& it) {
             it.attach_selection(std::make_shared<FeedSelection>(keys, std::pmr::new_delete_resource()));
         }},
        {"pending", [](Feed& it) { it.selection()->filter.on_upload_pending(); }},
        {"uploaded", [](Feed& it) { it.selection()->filter.on_uploaded(); }},
        {"named", [](Feed& it) { it.selection()->filter.on_named(); }},
        {"open void", [](Feed& it) { it.selection()->filter.on_open_void(); }},
        {"started", [](Feed& it) { std::ignore = it.selection()->filter.on_started(); }},
        {"resumed", [](Feed& it) { it.selection()->filter.on_resumed(); }}};
    inputs.expect<FeedFilter::State>([](const Feed& it) { return it.selection()->filter.state(); },
                                     {{local, {"selected"}},
                                      {uploading, {"selected", "pending"}},
                                      {remote, {"selected", "named"}},
                                      {updating, {"selected", "named", "pending"}}},
                                     {{"selected", {local, local, local, local}},
                                      {"pending", {uploading, uploading, updating, updating}},
                                      {"uploaded", {local, local, remote, remote}},
                                      {"named", {remote, updating, remote, updating}},
                                      {"open void", {local, local, local, local}}});
}

/// A whole feed, with the parts of the subscriber that drive it. Its publisher is another process of this machine.
class DrivenFeed : public SubscriberPartsTest {
public:
    explicit DrivenFeed(Feed::State state) {
        share_log_of_peer();
        if (state == Feed::State::sharing) {
            neighbours_answer = {.shared = {}, .is_pending = true};
        }
        feed = state == Feed::State::open || state == Feed::State::away ? &started() : &offered();
        if (state == Feed::State::closed) {
            refuse();
        } else if (state == Feed::State::away) {
            go_down();
        }
    }
    void TestBody() override {}

    void offer() { side.acceptor.accept(*feed, 0, id); }
    void start() { side.opener.on_start(publisher, {.serial = feed->position.serial(), .first = 1}); }
    void refuse() { side.opener.on_refuse(publisher, {.serial = feed->position.serial()}); }
    void go_down() {
        std::vector<std::byte> buffer(4096);
        side.publishers.on_liveness(publisher, false);
        side.log_reader.read_all(buffer);
    }
    void come_up() { side.publishers.on_liveness(publisher, true); }
    void replace_stream() { side.publishers.on_new_stream(publisher, false); }
    void restart() { side.publishers.on_new_stream(publisher, true); }
    void say_farewell() { side.publishers.on_stopped(publisher); }
    void remove_topic() { side.endings.detach(*feed); }
    void deny() { side.denials.know_as_replicated("md"); }
    void cancel() { side.cancel(id); }

    Feed* feed = nullptr;
};

TEST(FeedTransitions, OfAWholeFeedKeepAllInvariants) {
    using enum FeedLife::State;
    const std::vector<Feed::State> columns{closed, sharing, opening, open, away};
    const std::vector<std::pair<void (DrivenFeed::*)(), std::vector<Feed::State>>> rows{
        {&DrivenFeed::offer, {opening, sharing, opening, opening, opening}},
        {&DrivenFeed::start, {closed, sharing, open, open, away}},
        {&DrivenFeed::refuse, {closed, sharing, closed, open, away}},
        {&DrivenFeed::go_down, {closed, sharing, opening, away, away}},
        {&DrivenFeed::come_up, {closed, sharing, opening, open, opening}},
        {&DrivenFeed::replace_stream, {closed, opening, opening, opening, opening}},
        {&DrivenFeed::restart, {closed, closed, closed, closed, closed}},
        {&DrivenFeed::say_farewell, {closed, closed, closed, open, closed}},  // a shared log is read to its end first
        {&DrivenFeed::remove_topic, {closed, closed, closed, closed, closed}},
        {&DrivenFeed::deny, {closed, closed, closed, closed, closed}},
        {&DrivenFeed::cancel, {closed, closed, closed, closed, closed}},
    };
    for (std::size_t row = 0; row < rows.size(); ++row) {
        for (std::size_t column = 0; column < columns.size(); ++column) {
            SCOPED_TRACE(testing::Message() << "row " << row << ", column " << column);
            DrivenFeed driven(columns[column]);
            ASSERT_EQ(driven.feed->state(), columns[column]);
            std::invoke(rows[row].first, driven);
            EXPECT_EQ(driven.feed->state(), rows[row].second[column]);
            driven.side.check_invariants();
        }
    }
}

}  // namespace
}  // namespace bowline::topics::test
