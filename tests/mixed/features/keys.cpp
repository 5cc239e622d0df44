// A node publishes quotes with message keys, and retires some keys. One reader selects keys with their initial values,
// and adds and removes some. The other conflates. In the end, both have the newest value of each of their keys, or
// have been told that they may not (docs/learn/SYMBOLS.md).
#include <map>
#include <set>

#include "tests/mixed/roles/topics.hpp"

namespace bowline::mixed {
namespace {

/// A topic begins with one message for each key. Later messages have only the first few.
constexpr std::uint64_t kQuoteKeys = 16;
constexpr std::uint64_t kBusyQuoteKeys = 5;

/// The number of the key's newest message up to `last`, or 0.
std::uint64_t newest_of(const Opening& opening, std::uint64_t key, std::uint64_t last) {
    while (last > 0 && opening.at(last).key != key) {
        --last;
    }
    return last;
}

/// Whether that message or a later one retires the key.
bool is_retired_from(const Opening& opening, std::uint64_t key, std::uint64_t number) {
    for (; number <= opening.last(); ++number) {
        if (opening.at(number).key == key && opening.at(number).retires_key) {
            return true;
        }
    }
    return false;
}

class QuoteWriter : public TopicWriter {
public:
    using TopicWriter::TopicWriter;

private:
    Published compose() override {
        Published message = TopicWriter::compose();
        if (const std::uint64_t sent = ledger_.openings().back().last(); sent < kQuoteKeys) {
            message.key = sent;
        } else if (random_.percent(95)) {
            message.key = random_.next() % kBusyQuoteKeys;
            message.retires_key = random_.percent(3);
        }
        return message;
    }
};

/// What the present process of the selecting reader knows of one of its keys.
struct SelectedKey {
    std::uint64_t call = 0;    ///< of add_keys()
    bool is_delivered = true;  ///< false until an event says that the key is
    std::uint64_t from = 0;    ///< the number that this event gave
    std::uint64_t value = 0;   ///< the id of its last message
    bool is_uncertain = false;
};

struct KeysFeature : TopicFeature {
    explicit KeysFeature(Run& its_run);
    void check_end() override;
    void check_value(std::uint64_t key, const Opening& opening, std::uint64_t last);

    TopicLedger topics{*this, "quotes", nodes[0], random.percent(60)};
    Timetable timetable{.pace = {random.split(), 120ms, 16},
                        .size_max = random.pick({100U, 850U}),
                        .day = random.percent(50) ? kNever : random.between(1s, 3s),
                        .night = 300ms};
    Pace changes{random.split(), 400ms};
    std::map<std::uint64_t, SelectedKey> selected;
    ReaderLedger* selector = nullptr;
    std::uint64_t& initial_values = counter("initial values");
    std::uint64_t& additions = counter("added keys");
    std::uint64_t& retirements = counter("retired keys");
};

class SelectingReader : public TopicReader {
public:
    SelectingReader(Process& process, ReaderLedger& ledger, KeysFeature& feature)
        : TopicReader(process, ledger), feature_(feature), random_(feature.random.split()) {
        must(subscription_.report_initial_values());
        feature.selected.clear();
        for (const std::uint64_t key : *ledger.options.keys) {
            feature.selected[key] = {};
        }
    }

    void step() override {
        while (feature_.changes.is_due(process_)) {
            const std::uint64_t key = random_.next() % kQuoteKeys;
            const bool was_selected = feature_.selected.erase(key) != 0;
            feature_.run.trace(text(process_.name(), was_selected ? " removes" : " adds", " the key ", key));
            if (was_selected) {
                must(subscription_.remove_keys({key}));
                removed_.insert(key);
                forget_waits_of(key);
            } else {
                feature_.selected[key] = {.call = must(subscription_.add_keys({key})), .is_delivered = false};
            }
        }
    }

private:
    void forget_waits_of(std::uint64_t key) {
        for (const Opening& opening : feature_.topics.openings()) {
            for (const Published& message : opening.messages) {
                if (message.key == key) {
                    ledger_.flow.forget(message.id, message.id);
                }
            }
        }
    }

    void on_own_message(const Message& message) override {
        if (!message.key()) {
            return;
        }
        const std::uint64_t id = ledger_.published(message).id;
        if (const auto it = feature_.selected.find(*message.key()); it != feature_.selected.end()) {
            it->second.is_uncertain = it->second.is_uncertain && message.is_initial_value();
            if (id < std::exchange(it->second.value, id)) {
                ledger_.fail("a key's value is older than its last", text("message ", message.number()));
            }
        } else if (!removed_.contains(*message.key())) {
            ledger_.fail("a message has a key that was not selected", text("message ", message.number()));
        }
        feature_.initial_values += message.is_initial_value() ? 1U : 0U;
        feature_.retirements += message.retires_key() ? 1U : 0U;
    }

    void on_own_event(const Event& event) override {
        using Kind = Event::Kind;
        for (auto& [key, known] : feature_.selected) {
            if (event.kind == Kind::topic_keys_added && event.last == known.call) {
                known.is_delivered = true;
                known.from = event.first;
                ++feature_.additions;
            } else if (event.kind == Kind::topic_started) {
                known.from = std::min(known.from, event.first);
            } else if (event.kind == Kind::topic_rewound) {
                known.value = 0;
                known.is_uncertain = true;
            } else if (event.kind == Kind::topic_gap || event.certainty == Certainty::uncertain) {
                known.is_uncertain = true;
            } else if (event.kind == Kind::initial_values_complete && event.last == known.call) {
                const std::uint64_t epoch = ledger_.readings().at(std::string(event.topic())).epoch;
                feature_.check_value(key, *feature_.topics.find(event.topic(), epoch), event.first - 1);
            }
        }
    }

    KeysFeature& feature_;
    Random random_;
    std::set<std::uint64_t> removed_;  ///< messages of these may have been waiting
};

KeysFeature::KeysFeature(Run& its_run) : TopicFeature(its_run, "keys") {
    topics.options.restore_latest = topics.is_journaled;
    run.node(topics.publisher).add_role<QuoteWriter>(topics, timetable);

    selector = &add_reader<SelectingReader>(topics, nodes[1],
                                            {.keys = {{0, 1, kQuoteKeys - 1}}, .initial_values = true}, *this);
    selector->may_skip = [this](const Opening& opening, std::uint64_t number) {
        const std::optional<std::uint64_t> key = opening.at(number).key;
        return key && (!selected.contains(*key) || !selected[*key].is_delivered || number < selected[*key].from);
    };

    const Duration lag = random.pick({0ms, 5ms});
    ReaderLedger& screen = add_reader(topics, nodes[2], {.when_behind = Behind::latest, .conflate_after = lag});
    screen.may_skip = [&screen, lag](const Opening& opening, std::uint64_t number) {
        const Published& message = opening.at(number);
        const bool is_outdated = message.key && newest_of(opening, *message.key, opening.last()) > number;
        if (message.time <= screen.joined(opening)) {  // it begins with the current values
            return is_outdated || !message.key || message.retires_key;
        }
        return lag != Duration() && is_outdated && !message.retires_key;
    };
}

void KeysFeature::check_end() {
    TopicFeature::check_end();
    for (const auto& [key, known] : selected) {
        check_value(key, topics.openings().back(), topics.openings().back().last());
    }
}

void KeysFeature::check_value(std::uint64_t key, const Opening& opening, std::uint64_t last) {
    const SelectedKey& known = selected.at(key);
    const std::uint64_t newest = newest_of(opening, key, last);
    if (newest == 0 || known.is_uncertain || known.value >= opening.at(newest).id ||
        is_retired_from(opening, key, newest)) {
        return;
    }
    selector->fail("a key lacks its newest value", text("key ", key, ", message ", newest));
}

}  // namespace

std::unique_ptr<Feature> make_keys(Run& run) { return std::make_unique<KeysFeature>(run); }

}  // namespace bowline::mixed
