// A node records another's topics, and is sometimes away for long enough to miss messages. The replicated orders and
// the exchange's feed are recorded too, if the seed has them ("Recorders" in docs/reference/details/JOURNAL.md).
#include <algorithm>

#include "bowline/recorder.hpp"
#include "tests/mixed/features/replicas.hpp"
#include "tests/mixed/oracle/recording_ledger.hpp"
#include "tests/mixed/roles/topics.hpp"

namespace bowline::mixed {
namespace {

class Recorder : public Role {
public:
    Recorder(Process& process, RecordingLedger& ledger) : process_(process), ledger_(ledger) {}

    void on_message(const Message& message) override {
        if (records(message.topic())) {
            recorder_->on_message(message);
            ledger_.on_message(message);
            check(message);
        }
    }

    void on_event(const Event& event) override {
        if (records(event.topic())) {
            recorder_->on_event(event);
            ledger_.on_event(event);
            check(event);
        } else if (recorder_ && event.topic().empty()) {
            recorder_->on_event(event);
        }
    }

    void step() override {
        if (!recorder_ && !open()) {
            return;
        }
        const Run& run = process_.run();
        must(recorder_->write());
        must(recorder_->mark_stored());
        if (recorder_->has_stored_all() && !run.has_crashed()) {
            ledger_.on_stored();
            if (run.now() >= kTrafficEnds && !ledger_.is_checked()) {
                ledger_.check_files();
            }
        }
        process_.wake_at(run.now() + std::min<Duration>(recorder_->time_until_write(), 1s));
    }

    void on_stopped() override {
        if (recorder_ && !is_disk_full()) {
            must(recorder_->close());
            if (!process_.run().has_crashed()) {
                ledger_.on_stored();
            }
        }
    }

private:
    /// These compare what the recorder gets with what was published.
    virtual void on_subscribed(const std::vector<TopicPosition>& /*positions*/) {}
    virtual void check(const Message& message) = 0;
    virtual void check(const Event& event) = 0;

    bool open() {
        Result<JournalRecorder> opened = JournalRecorder::open(ledger_.folder, {.segment_bytes = 64U << 10U});
        if (!opened && is_disk_full()) {
            return false;
        }
        recorder_ = must(std::move(opened));
        const std::vector<TopicPosition> positions = must(recorder_->positions());
        must(recorder_->attach(
            must(process_.engine().subscribe(ledger_.pattern, {.from = From::first, .positions = positions}))));
        ledger_.on_opened(positions);
        on_subscribed(positions);
        return true;
    }

    [[nodiscard]] bool records(std::string_view topic) const {
        return recorder_ && !topic.empty() && topic_matches(ledger_.pattern, topic);
    }
    [[nodiscard]] bool is_disk_full() const {
        return process_.run().faults().lasts(Fault::Kind::full_disk, process_.name());
    }

    Process& process_;
    RecordingLedger& ledger_;
    std::optional<JournalRecorder> recorder_;
};

class TopicRecorder : public Recorder {
public:
    TopicRecorder(Process& process, ReaderLedger& reading, RecordingLedger& ledger)
        : Recorder(process, ledger), reading_(reading) {}
    ~TopicRecorder() override { reading_.on_process_ended(); }

private:
    void on_subscribed(const std::vector<TopicPosition>& positions) override {
        Readings stored;
        for (const TopicPosition& position : positions) {
            stored[position.topic] = {.epoch = position.epoch, .next = position.next};
        }
        reading_.on_subscribed(stored);
    }
    void check(const Message& message) override { reading_.on_message(message); }
    void check(const Event& event) override { reading_.on_event(event); }

    ReaderLedger& reading_;
};

class OrdersRecorder : public Recorder {
public:
    OrdersRecorder(Process& process, ReplicatedReading& reading, RecordingLedger& ledger)
        : Recorder(process, ledger), reading_(reading) {}

private:
    void on_subscribed(const std::vector<TopicPosition>& positions) override {
        reading_.on_subscribed(positions.empty() ? reading_.beginning() : positions.front());
    }
    void check(const Message& message) override { reading_.on_message(message); }
    void check(const Event& event) override { reading_.on_event(event); }

    ReplicatedReading& reading_;
};

/// The feature `ingests` checks the feed's contents. This recorder must only keep up with it.
class FeedRecorder : public Recorder {
public:
    FeedRecorder(Process& process, Time& last_datagram, RecordingLedger& ledger)
        : Recorder(process, ledger), feature_(ledger.feature), last_datagram_(last_datagram) {}

private:
    void check(const Message& /*message*/) override { last_datagram_ = feature_.run.now(); }
    void check(const Event& event) override {
        const bool is_loss = event.kind == Event::Kind::topic_gap || event.kind == Event::Kind::topic_rewound;
        if (is_loss && feature_.run.plan().faults.empty()) {
            feature_.fail(Rule::delivery, "a recorder loses a feed's messages without a fault", event.name());
        }
    }

    Feature& feature_;
    Time& last_datagram_;
};

class RecordersFeature : public TopicFeature {
public:
    explicit RecordersFeature(Run& its_run) : TopicFeature(its_run, "recorders") {
        topics_.options.timestamps = random.percent(50);
        run.node(topics_.publisher).add_role<TopicWriter>(topics_, timetable_);
        const bool takes_break = random.percent(40);
        const std::string recorder = takes_break ? "archive" : nodes[1];
        add_reader<TopicRecorder>(topics_, recorder, {.from = From::first}, add_recording("ticks.*"));
        if (takes_break) {
            run.at(kFaultsBegin + random.between(0ms, 500ms), [this, recorder] {
                run.begin(
                    {.kind = Fault::Kind::absence, .node = recorder, .end = kFaultsEnd - random.between(0ms, 1s)});
            });
        }
        if (run.plan().has("replicas")) {
            ReplicasFeature& replicas = ReplicasFeature::of(run);
            ReplicatedReading& reading = replicas.readings.emplace_back(replicas.orders.log, replicas.clients[2]);
            replicas.orders.add_flows_to(reading);
            run.node(reading.reader).add_role<OrdersRecorder>(reading, add_recording("orders"));
        }
        if (run.plan().has("ingests")) {
            run.node("c").add_role<FeedRecorder>(last_datagram_, add_recording("feed"));
        }
    }

    [[nodiscard]] bool is_done() const override { return TopicFeature::is_done() && are_all_complete(); }
    void check_end() override {
        TopicFeature::check_end();
        if (!are_all_complete()) {
            fail(Rule::progress, "a recorder never stores its last messages", "");
        }
    }

private:
    RecordingLedger& add_recording(const std::string& pattern) {
        return recordings_.emplace_back(*this, pattern, text("/recording", recordings_.size()));
    }
    [[nodiscard]] bool are_all_complete() const {
        if (run.plan().has("ingests") && last_datagram_ < recovered_at(kFaultsEnd)) {
            return false;
        }
        return std::all_of(recordings_.begin(), recordings_.end(), std::mem_fn(&RecordingLedger::is_checked));
    }

    TopicLedger topics_{*this, "ticks", nodes[0], random.percent(50)};
    Timetable timetable_{.pace = {random.split(), 120ms, 24},
                         .size_max = random.pick({200U, 990U, 990U}),
                         .day = random.percent(30) ? kNever : random.between(1200ms, 2s),
                         .has_daily_names = random.percent(80)};
    std::deque<RecordingLedger> recordings_;
    Time last_datagram_ = {};
};

}  // namespace

std::unique_ptr<Feature> make_recorders(Run& run) { return std::make_unique<RecordersFeature>(run); }

}  // namespace bowline::mixed
