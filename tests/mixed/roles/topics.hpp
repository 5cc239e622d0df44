#pragma once

#include <deque>
#include <string>

#include "tests/mixed/oracle/reader_ledger.hpp"

namespace bowline::mixed {

/// When a TopicWriter sends, and on which topic.
struct Timetable {
    Pace pace;
    std::size_t size_max = 200;
    /// The topic is closed after each day, and the next is opened after the night. The last day has no end.
    Duration day = kNever;
    Duration night = {};
    bool has_daily_names = false;  ///< otherwise each day publishes the same name again
    bool has_skips = false;        ///< it leaves out some numbers now and then
};

/// Publishes a ledger's topics.
class TopicWriter : public Role {
public:
    TopicWriter(Process& process, TopicLedger& ledger, Timetable& timetable);
    ~TopicWriter() override { ledger_.on_ended(Opening::State::crashed); }

    void on_event(const Event& event) override;
    void step() override;
    void on_stopped() override { end(Opening::State::stopped); }

protected:
    /// Chooses the next message's size and key.
    virtual Published compose() { return {.size = random_.between(timetable_.size_max / 4, timetable_.size_max)}; }
    virtual SendResult send(const Published& message, const std::string& payload);

    Process& process_;
    TopicLedger& ledger_;
    Timetable& timetable_;
    Random random_;
    Publisher topic_;

private:
    [[nodiscard]] bool is_too_fast() const;
    [[nodiscard]] std::uint64_t random_skip() {
        return timetable_.has_skips && random_.percent(5) ? random_.between(1, 4) : 0;
    }
    void open();
    void end(Opening::State how);

    Time opens_ = {};
    Time closes_ = kNever;
};

/// Subscribes to a ledger's topics.
class TopicReader : public Role {
public:
    /// Where an earlier process had got to, as the engine and as the oracle saw it.
    struct Checkpoint {
        std::vector<TopicPosition> positions;
        Readings readings;
    };

    TopicReader(Process& process, ReaderLedger& ledger, const Checkpoint& from = {});
    ~TopicReader() override { ledger_.on_process_ended(); }

    void on_message(const Message& message) final;
    void on_event(const Event& event) final;

protected:
    /// These get the items of the ledger's topics, after the ledger.
    virtual void on_own_message(const Message& /*message*/) {}
    virtual void on_own_event(const Event& /*event*/) {}

    Process& process_;
    ReaderLedger& ledger_;
    Subscription subscription_;
};

/// A feature with ledgers of topics.
class TopicFeature : public Feature {
public:
    using Feature::Feature;

    [[nodiscard]] bool is_done() const override;
    void check_end() override;

    /// Gives a node the role `R(process, ledger, arguments...)`, and returns that ledger.
    template <typename R = TopicReader, typename... Arguments>
    ReaderLedger& add_reader(TopicLedger& topics, const std::string& node, const SubscribeOptions& options,
                             Arguments&... arguments) {
        ReaderLedger& ledger = readers_.emplace_back(topics, node, options);
        run.node(node).add_role<R>(ledger, arguments...);
        run.node(node).publishers.insert(topics.publisher);
        return ledger;
    }

    const std::vector<std::string> nodes = random.shuffled(run.plan().nodes);

private:
    std::deque<ReaderLedger> readers_;
};

}  // namespace bowline::mixed
