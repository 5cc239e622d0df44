// A node opens and closes topics without a journal, under one name or under a new one each day. Two other nodes read
// them, of which one may apply back-pressure, and the publisher may read them too (docs/learn/TOPICS.md).
#include "tests/mixed/roles/topics.hpp"

namespace bowline::mixed {
namespace {

class EndCountingReader : public TopicReader {
public:
    EndCountingReader(Process& process, ReaderLedger& ledger, std::uint64_t& ends)
        : TopicReader(process, ledger), ends_(ends) {}

private:
    void on_own_event(const Event& event) override { ends_ += event.kind == Event::Kind::topic_ended ? 1U : 0U; }

    std::uint64_t& ends_;
};

struct DailyTopicsFeature : TopicFeature {
    explicit DailyTopicsFeature(Run& its_run) : TopicFeature(its_run, "topics") {
        topics.options.timestamps = random.percent(50);
        if (random.percent(70)) {
            topics.options.hold_for = {nodes[1]};
        }
        run.node(topics.publisher).add_role<TopicWriter>(topics, timetable);
        add_reader<EndCountingReader>(topics, nodes[1], {.from = From::first}, counter("ends"));
        add_reader(topics, nodes[2], {.from = From::now});
        if (random.percent(25)) {
            add_reader(topics, topics.publisher, {});
        }
    }

    TopicLedger topics{*this, "auctions", nodes[0], false};
    Timetable timetable{.pace = {random.split(), 120ms, random.pick({8U, 8U, 50U})},
                        .size_max = random.pick({200U, 990U, 990U}),
                        .day = random.percent(30) ? Duration(4s) : random.between(300ms, 2s),
                        .night = random.pick({0ms, 100ms}),
                        .has_daily_names = random.percent(60),
                        .has_skips = run.plan().seed % 5 == 3};
};

}  // namespace

std::unique_ptr<Feature> make_topics(Run& run) { return std::make_unique<DailyTopicsFeature>(run); }

}  // namespace bowline::mixed
