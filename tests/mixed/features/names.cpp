// Short-lived jobs run one after another, each under a new name. A job sends messages to a node that stays, publishes a
// topic for it, and reads its topic. That node has fewer slots than there are names, so it must reuse them ("Peers" in
// docs/reference/LIMITS.md).
#include "tests/mixed/roles/topics.hpp"
#include "tests/mixed/roles/unicast.hpp"

namespace bowline::mixed {
namespace {

constexpr unsigned kJobs = 6;
/// A job whose stop was not heard keeps its slot for `etcd_lease`.
constexpr unsigned kSlotsForJobs = 4;

struct Job {
    Job(Feature& feature, const std::string& name, const std::string& host)
        : messages(feature, name, name, host),
          pace(feature.random.split(), 100ms, 2),
          topics(feature, name, name, false),
          timetable{.pace = {feature.random.split(), 100ms, 2}} {}

    UnicastLedger messages;
    Pace pace;
    TopicLedger topics;
    Timetable timetable;
};

struct NamesFeature : TopicFeature {
    explicit NamesFeature(Run& its_run) : TopicFeature(its_run, "names") {
        Node& host = run.node(topics.publisher);
        host.add_role<TopicWriter>(topics, timetable);
        host.spare_slots = int{kSlotsForJobs} - int{kJobs};
        for (unsigned index = 0; index < kJobs; ++index) {
            add_job(text("job", index + 1), 100ms + index * (kTrafficEnds / kJobs));
        }
    }

    void add_job(const std::string& job_name, Time begin) {
        Job& job = jobs.emplace_back(*this, job_name, topics.publisher);
        Node& node = run.node(job_name);
        node.starts_with_world = false;
        node.add_role<UnicastSender>(job.messages, job.pace);
        node.add_role<TopicWriter>(job.topics, job.timetable);
        add_reader(topics, job_name, {.from = From::first});
        run.node(topics.publisher).add_role<UnicastReceiver>(job.messages, *this);
        add_reader(job.topics, topics.publisher, {});
        run.at(begin, [this, job_name] { run.start(job_name); });
        run.at(begin + random.pick<Duration>({50us, 5ms, 200ms, 400ms}), [this, job_name] {
            run.begin({.kind = Fault::Kind::absence, .node = job_name});
            ++ended;
        });
    }

    TopicLedger topics{*this, "notices", nodes[0], false};
    Timetable timetable{.pace = {random.split(), 200ms}};
    std::deque<Job> jobs;
    std::uint64_t& ended = counter("jobs");
};

}  // namespace

std::unique_ptr<Feature> make_names(Run& run) { return std::make_unique<NamesFeature>(run); }

}  // namespace bowline::mixed
