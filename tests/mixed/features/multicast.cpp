// All nodes use multicast, on one line or two, so the other features' topics do too. This feature adds a topic with two
// readers. The guarantees are the same as without multicast (docs/operate/MULTICAST.md).
#include "tests/mixed/roles/topics.hpp"

namespace bowline::mixed {
namespace {

struct MulticastFeature : TopicFeature {
    explicit MulticastFeature(Run& its_run) : TopicFeature(its_run, "multicast") {
        run.node(topics.publisher).add_role<TopicWriter>(topics, timetable);
        add_reader(topics, nodes[1], {});
        add_reader(topics, nodes[2], {.from = From::first});
        const bool has_line_b = random.percent(40);
        for (auto& [node_name, node] : run.nodes()) {
            node.config.multicast = "239.9.0.0/24";
            node.config.multicast_b = has_line_b ? "239.9.1.0/24" : "";
        }
    }

    void check_end() override {
        TopicFeature::check_end();
        for (const Counter& it : run.node(nodes[1]).process->engine().counters()) {
            on_line_a += it.name == "multicast_a_packets" ? it.value : 0;
            on_line_b += it.name == "multicast_b_packets" ? it.value : 0;
        }
        for (const Counter& it : run.node(topics.publisher).process->engine().counters()) {
            shared_repairs += it.name == "multicast_tx_shared_repairs" ? it.value : 0;
        }
        if (on_line_a == 0 && run.faults().all().empty()) {
            fail(Rule::runs, "multicast is never used", nodes[1] + " has had no packet on line A");
        }
    }

    TopicLedger topics{*this, "broadcasts", nodes[0], false};
    Timetable timetable{.pace = {random.split(), 120ms, 12}, .size_max = random.pick({100U, 990U})};
    std::uint64_t& on_line_a = counter("packets on line A");
    std::uint64_t& on_line_b = counter("packets on line B");
    std::uint64_t& shared_repairs = counter("repairs by multicast");
};

}  // namespace

std::unique_ptr<Feature> make_multicast(Run& run) { return std::make_unique<MulticastFeature>(run); }

}  // namespace bowline::mixed
