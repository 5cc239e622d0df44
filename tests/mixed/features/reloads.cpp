// Every node reloads its permissions now and then. That disturbs no other feature, since the changed rule is about this
// feature's topic. Its publisher takes the reader's permission away and gives it back ("When the rules change" in
// docs/reference/details/SECURITY.md).
#include "tests/mixed/roles/topics.hpp"

namespace bowline::mixed {
namespace {

struct ReloadsFeature : TopicFeature {
    explicit ReloadsFeature(Run& its_run);

    [[nodiscard]] std::vector<TopicPermission> rules(bool permits_reader) const {
        return {{.topics = topics.family + ".*",
                 .publish = {topics.publisher},
                 .subscribe = {permits_reader ? reader->reader : "nobody", text("guest", reloads)}},
                {.topics = ">", .publish = {"*"}, .subscribe = {"*"}}};
    }

    TopicLedger topics{*this, "guarded", nodes[0], false};
    Timetable timetable{.pace = {random.split(), 150ms, 3}};
    ReaderLedger* reader = nullptr;
    Time denied_since = kNever;
    std::uint64_t& reloads = counter("reloads");
    std::uint64_t& denials = counter("subscription_denied events");
};

class Reloader : public Role {
public:
    Reloader(Process& process, ReloadsFeature& feature)
        : process_(process),
          feature_(feature),
          pace_(Random(feature.run.plan().seed, "reloads of " + process.name()), 900ms),
          is_publisher_(process.name() == feature.topics.publisher) {}
    ~Reloader() override { note_permission(true); }  // the next process has the first rules again

    void step() override {
        const Time now = feature_.run.now();
        while (pace_.is_due(process_)) {
            reload(!is_publisher_ || now > kFaultsEnd);
        }
        if (is_publisher_) {
            constexpr Duration kDenial = 300ms;
            if (now >= feature_.denied_since + kDenial) {
                reload(true);
            }
            process_.wake_at(feature_.denied_since + kDenial);
        }
    }

private:
    void reload(bool permits_reader) {
        ++feature_.reloads;
        Config config = feature_.run.node(process_.name()).config;
        config.permissions = feature_.rules(permits_reader);
        if (must(process_.engine().reload(config)).empty()) {
            feature_.fail(Rule::runs, "a reload finds no change", process_.name());
        }
        feature_.run.trace(text(process_.name(), " reloads", permits_reader ? "" : ", and refuses the reader"));
        note_permission(permits_reader);
    }

    void note_permission(bool permits_reader) {
        if (is_publisher_) {
            feature_.reader->set_permitted(permits_reader);
            feature_.denied_since = permits_reader ? kNever : std::min(feature_.denied_since, feature_.run.now());
        }
    }

    Process& process_;
    ReloadsFeature& feature_;
    Pace pace_;
    bool is_publisher_;
};

class GuardedReader : public TopicReader {
public:
    GuardedReader(Process& process, ReaderLedger& ledger, ReloadsFeature& feature)
        : TopicReader(process, ledger), feature_(feature) {}

private:
    void on_own_message(const Message& message) override {
        if (ledger_.published(message).time > feature_.denied_since) {
            ledger_.fail("a refused reader gets a new message", text("message ", message.number()));
        }
    }
    void on_own_event(const Event& event) override {
        feature_.denials += event.kind == Event::Kind::subscription_denied ? 1U : 0U;
    }

    ReloadsFeature& feature_;
};

ReloadsFeature::ReloadsFeature(Run& its_run) : TopicFeature(its_run, "reloads") {
    run.node(topics.publisher).add_role<TopicWriter>(topics, timetable);
    reader = &add_reader<GuardedReader>(topics, nodes[1], {}, *this);
    for (auto& [node_name, node] : run.nodes()) {
        node.config.permissions = rules(true);
        node.add_role<Reloader>(*this);
    }
}

}  // namespace

std::unique_ptr<Feature> make_reloads(Run& run) { return std::make_unique<ReloadsFeature>(run); }

}  // namespace bowline::mixed
