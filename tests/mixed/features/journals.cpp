// A node publishes topics with a journal. One reader replays whatever it has missed, from the first message on in each
// of its processes. The other starts now, and may prefer gaps (docs/learn/JOURNAL.md).
#include "tests/mixed/roles/topics.hpp"

namespace bowline::mixed {
namespace {

class ReplayingReader : public TopicReader {
public:
    ReplayingReader(Process& process, ReaderLedger& ledger, std::uint64_t& replayed)
        : TopicReader(process, ledger), replayed_(replayed) {}

private:
    void on_own_message(const Message& message) override {
        const Opening* const opening = ledger_.topics.find(message.topic());
        if (opening != nullptr && message.number() < opening->first) {
            ++replayed_;
        }
    }

    std::uint64_t& replayed_;
};

struct JournalsFeature : TopicFeature {
    explicit JournalsFeature(Run& its_run) : TopicFeature(its_run, "journals") {
        topics.options.deliver = random.pick({Deliver::at_once, Deliver::at_once, Deliver::synced});
        topics.options.hold_for_all = random.percent(25);
        run.node(topics.publisher).add_role<TopicWriter>(topics, timetable);
        add_reader<ReplayingReader>(topics, nodes[1], {.from = From::first}, counter("messages of earlier openings"));
        add_reader(topics, nodes[2], {.when_behind = random.pick({Behind::replay, Behind::gap})});
    }

    TopicLedger topics{*this, "trades", nodes[0], true};
    Timetable timetable{.pace = {random.split(), 120ms, random.pick({8U, 8U, 50U})},
                        .size_max = random.pick({200U, 990U, 990U}),
                        .day = random.percent(30) ? kNever : random.between(400ms, 2s),
                        .night = random.pick({0ms, 100ms}),
                        .has_daily_names = random.percent(70)};
};

}  // namespace

std::unique_ptr<Feature> make_journals(Run& run) { return std::make_unique<JournalsFeature>(run); }

}  // namespace bowline::mixed
