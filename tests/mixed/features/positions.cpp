// Two readers store their positions, and each new process resumes from those that its machine has kept. Together, the
// processes of one name get each message once ("Resuming after a restart" in docs/learn/TOPICS.md).
#include "tests/mixed/roles/resuming_reader.hpp"

namespace bowline::mixed {
namespace {

struct PositionsFeature : TopicFeature {
    explicit PositionsFeature(Run& its_run) : TopicFeature(its_run, "positions") {
        topics.options.deliver = topics.is_journaled && random.percent(30) ? Deliver::synced : Deliver::at_once;
        topics.options.hold_for = {nodes[1]};
        run.node(topics.publisher).add_role<TopicWriter>(topics, timetable);
        for (const std::string& reader : {nodes[1], nodes[2]}) {
            add_reader<ResumingReader>(topics, reader, {.from = From::first}, checkpoints);
        }
    }

    TopicLedger topics{*this, "executions", nodes[0], random.percent(70)};
    Timetable timetable{.pace = {random.split(), 120ms, 10},
                        .size_max = random.pick({200U, 990U}),
                        .day = random.percent(40) ? kNever : random.between(500ms, 2s),
                        .has_daily_names = random.percent(70)};
    Checkpoints checkpoints{*this};
};

}  // namespace

std::unique_ptr<Feature> make_positions(Run& run) { return std::make_unique<PositionsFeature>(run); }

}  // namespace bowline::mixed
