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
    /// `reading` also compares what the recorder gets with what was published.
    Recorder(Process& process, ReaderLedger& reading, RecordingLedger& ledger)
        : process_(process), ledger_(ledger), reading_(&reading) {}
    ~Recorder() override {
        if (reading_ != nullptr) {
            reading_->on_process_ended();
        }
    }

    void on_message(const Message& message) override {
        if (records(message.topic())) {
            recorder_->on_message(message);
            ledger_.on_message(message);
            if (reading_ != nullptr) {
                reading_->on_message(message);
            }
        }
    }

    void on_event(const Event& event) override {
        if (records(event.topic())) {
            recorder_->on_event(event);
            ledger_.on_event(event);
            if (reading_ != nullptr) {
                reading_->on_event(event);
            }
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
        if (reading_ != nullptr) {
            Readings stored;
            for (const TopicPosition& position : positions) {
                stored[position.topic] = {.epoch = position.epoch, .next = position.next};
            }
            reading_->on_subscribed(stored);
        }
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
    ReaderLedger* reading_ = nullptr;
    std::optional<JournalRecorder> recorder_;
};

class RecordersFeature : public TopicFeature {
public:
    explicit RecordersFeature(Run& its_run) : TopicFeature(its_run, "recorders") {
        topics_.options.timestamps = random.percent(50);
        run.node(topics_.publisher).add_role<TopicWriter>(topics_, timetable_);
        const bool takes_break = random.percent(40);
        const std::string recorder = takes_break ? "archive" : nodes[1];
        add_reader<Recorder>(topics_, recorder, {.from = From::first}, add_recording("ticks.*"));
        if (takes_break) {
            run.at(kFaultsBegin + random.between(0ms, 500ms), [this, recorder] {
                run.begin(
                    {.kind = Fault::Kind::absence, .node = recorder, .end = kFaultsEnd - random.between(0ms, 1s)});
            });
        }
        if (run.plan().has("replicas")) {
            of_orders_ = &add_recording("orders");
            run.node(ReplicasFeature::of(run).clients[2]).add_role<Recorder>(*of_orders_);
        }
        if (run.plan().has("ingests")) {
            run.node("c").add_role<Recorder>(add_recording("feed"));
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
        if (of_orders_ != nullptr && of_orders_->last("orders") != ReplicasFeature::of(run).orders.log.last()) {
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
    RecordingLedger* of_orders_ = nullptr;
};

}  // namespace

std::unique_ptr<Feature> make_recorders(Run& run) { return std::make_unique<RecordersFeature>(run); }

}  // namespace bowline::mixed
