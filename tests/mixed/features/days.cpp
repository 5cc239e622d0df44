// A publisher has a topic for each day. It and a reader that stores its positions are away for nights and weekends, and
// so stop and start in any order. Another reader stays ("Closed topics" in docs/reference/details/TOPICS.md).
#include "tests/mixed/roles/resuming_reader.hpp"

namespace bowline::mixed {
namespace {

struct DaysFeature : TopicFeature {
    explicit DaysFeature(Run& its_run) : TopicFeature(its_run, "days") {
        topics.options.deliver = topics.is_journaled && random.percent(30) ? Deliver::synced : Deliver::at_once;
        run.node(topics.publisher).add_role<TopicWriter>(topics, timetable);
        add_reader<ResumingReader>(topics, "analyst", {.from = From::first}, checkpoints);
        add_reader(topics, nodes[0], {.from = random.pick({From::now, From::first})});
        plan_absences(topics.publisher);
        plan_absences("analyst");
    }

    void plan_absences(const std::string& node) {
        for (Time begin = kFaultsBegin + random.between(0ms, timetable.day); begin < kFaultsEnd;) {
            const Duration away = random.percent(35) ? random.between(timetable.day, 3 * timetable.day)
                                                     : random.between(1ms, timetable.day / 2);
            const Fault fault{.kind = random.percent(20) ? Fault::Kind::crash : Fault::Kind::absence,
                              .node = node,
                              .end = std::min(begin + away, kFaultsEnd),
                              .seed = random.next()};
            run.at(begin, [this, fault] {
                run.begin(fault);
                ++absences;
            });
            begin += away + kLinger + random.between(20ms, 2 * timetable.day);
        }
    }

    TopicLedger topics{*this, "fills", "venue", random.percent(75)};
    Timetable timetable{.pace = {random.split(), 40ms, 6},
                        .size_max = random.pick({200U, 990U}),
                        .day = random.between(250ms, 600ms),
                        .night = random.pick({0ms, 50ms}),
                        .has_daily_names = random.percent(85)};
    Checkpoints checkpoints{*this};
    std::uint64_t& absences = counter("nights and weekends");
};

}  // namespace

std::unique_ptr<Feature> make_days(Run& run) { return std::make_unique<DaysFeature>(run); }

}  // namespace bowline::mixed
