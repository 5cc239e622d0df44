// A node ingests an exchange's feed, with or without a journal. It reads the topic itself, and so does another node.
// Each of the exchange's numbers comes once and in order, or is in an `ingest_gap` (docs/learn/INGEST.md).
#include <algorithm>

#include "tests/mixed/roles/exchange.hpp"

namespace bowline::mixed {
namespace {

constexpr const char* kFeedTopic = "feed";

struct IngestsFeature : Feature {
    explicit IngestsFeature(Run& its_run);

    Exchange exchange{run, random.split(), kFeedTopic};
    bool is_journaled = random.percent(60);
    std::uint64_t& datagrams = counter("datagrams");
    std::uint64_t& gaps = counter("gaps");
    std::uint64_t& restarts = counter("restarts");
};

/// Each process reads the feed from its oldest message.
class FeedReader : public Role {
public:
    FeedReader(Process& process, IngestsFeature& feature, Flow& flow)
        : process_(process), feature_(feature), flow_(flow) {
        must(process.engine().subscribe(kFeedTopic, {.from = From::first}));
    }

    void on_message(const Message& message) override {
        if (message.topic() != kFeedTopic) {
            return;
        }
        const Datagram* const datagram = feature_.exchange.find(message.text());
        if (datagram == nullptr || message.number() != places_.size() + 1) {
            return fail("a message is not the next datagram", message.number());
        }
        Place place = place_before(*datagram);
        const std::uint64_t end = datagram->first + datagram->count;
        if (datagram->session != place.session || datagram->first > place.next) {
            fail("the exchange's numbers are left out without an event", message.number());
        } else if (datagram->first < place.next) {
            fail("the exchange's numbers are repeated", message.number());
        }
        for (; passed_ + 1 < datagram->first; ++passed_) {
            flow_.on_lost(passed_ + 1);
        }
        for (; place.next < end; ++place.next) {
            flow_.on_delivered(place.next);
        }
        places_.emplace_back(place);
        ++feature_.datagrams;
    }

    void on_event(const Event& event) override {
        using Kind = Event::Kind;
        if (event.topic() != kFeedTopic) {
            return;
        }
        if (event.kind == Kind::ingest_gap || event.kind == Kind::ingest_restarted) {
            events_.push_back(event);
        } else if (event.kind == Kind::topic_rewound) {
            const auto loses_messages = [](const Fault& fault) {
                return fault.is_any_of(
                    {Fault::Kind::crash, Fault::Kind::power_cut, Fault::Kind::full_disk, Fault::Kind::slow_disk});
            };
            if (feature_.run.faults().last_end(loses_messages) == Time()) {
                fail("the feed is rewound without a reason", event.first);
            }
            places_.resize(event.first - 1);
        } else if (event.kind == Kind::topic_started && !feature_.is_journaled) {
            places_.assign(event.first - 1, std::nullopt);
        } else if (event.kind == Kind::topic_gap && !feature_.is_journaled) {
            places_.resize(event.last);
        }
    }

private:
    struct Place {
        std::uint64_t session;
        std::uint64_t next;  ///< an id
    };

    /// Where the feed stands by the previous message and the events since.
    Place place_before(const Datagram& datagram) {
        const std::vector<Event> events = std::exchange(events_, {});
        if (places_.empty() || !places_.back()) {  // nothing is reported for the numbers before a start
            return {datagram.session, datagram.first};
        }
        Place place = *places_.back();
        for (const Event& event : events) {
            if (event.kind == Event::Kind::ingest_restarted) {
                if (datagram.session <= place.session ||
                    feature_.exchange.id_of(place.session, event.last + 1) != place.next) {
                    fail("a restart is wrong", places_.size() + 1);
                }
                place = {datagram.session, feature_.exchange.id_of(datagram.session, 1)};
                ++feature_.restarts;
            } else {
                if (feature_.exchange.id_of(place.session, event.first) != place.next) {
                    fail("a gap does not begin at the next number", places_.size() + 1);
                }
                place.next = feature_.exchange.id_of(place.session, event.last + 1);
                ++feature_.gaps;
            }
        }
        return place;
    }

    void fail(const std::string& cause, std::uint64_t number) {
        feature_.fail(Rule::delivery, cause, text(process_.name(), " reads message ", number));
    }

    Process& process_;
    IngestsFeature& feature_;
    Flow& flow_;
    std::vector<std::optional<Place>> places_;  ///< after each message of the topic, if this process has read it
    std::vector<Event> events_;                 ///< of the ingest, since the last message
    std::uint64_t passed_ = 0;                  ///< no id up to this one will come any more
};

IngestsFeature::IngestsFeature(Run& its_run) : Feature(its_run, "ingests") {
    const std::vector<std::string> nodes = random.shuffled<std::string>({"a", "b"});  // `c` is left for a recorder
    Config& config = run.node(nodes[0]).config;
    config.ingests = {exchange.ingest()};
    if (is_journaled) {
        config.journal_topics.emplace_back(kFeedTopic);
    }
    const auto hinders_ingest = [this, node = nodes[0]](const Fault& fault) {
        return fault.hinders(node, "datagrams") || (is_journaled && fault.node == node &&
                                                    fault.is_any_of({Fault::Kind::full_disk, Fault::Kind::slow_disk}));
    };
    for (const std::string& reader : nodes) {
        Flow& flow = add_flow({.name = kFeedTopic,
                               .from = nodes[0],
                               .to = reader,
                               .links = 2,
                               .delay = exchange.longest_hole(),
                               .is_excused_by = hinders_ingest});
        exchange.flows.push_back(&flow);
        run.node(reader).add_role<FeedReader>(*this, flow);
        run.node(reader).publishers.insert(nodes[0]);
    }
}

}  // namespace

std::unique_ptr<Feature> make_ingests(Run& run) { return std::make_unique<IngestsFeature>(run); }

}  // namespace bowline::mixed
