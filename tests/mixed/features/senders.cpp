// A node sends through two Senders to one peer, and through a third on a topic. Each Sender has numbers and reports of
// its own (bowline/sender.hpp).
#include "tests/mixed/roles/topics.hpp"
#include "tests/mixed/roles/unicast.hpp"

namespace bowline::mixed {
namespace {

constexpr std::size_t kSenderQueueBytes = 4096;

class QueueingSender : public Role {
public:
    QueueingSender(Process& process, UnicastLedger& ledger, Pace& pace)
        : process_(process),
          ledger_(ledger),
          pace_(pace),
          sender_(must(process.engine().open_sender(must(process.engine().peer(ledger.to)), kSenderQueueBytes))) {}
    ~QueueingSender() override { ledger_.on_sender_ended(); }

    void step() override {
        take_reports();
        pace_.attempt(process_, [this] { return ledger_.on_send(sender_.send(ledger_.next_payload(700))); });
    }
    void on_stopped() override {
        take_reports();
        ledger_.on_sender_stopped();
    }

private:
    void take_reports() {
        while (const std::optional<Sender::Report> report = sender_.take_report()) {
            ledger_.on_report(report->first, report->last, report->certainty);
        }
        ledger_.on_handled(sender_.handled());
    }

    Process& process_;
    UnicastLedger& ledger_;
    Pace& pace_;
    Sender sender_;
};

/// Its topic has no journal and no other source, so the Sender's numbers are the topic's.
class QueueingWriter : public TopicWriter {
public:
    using TopicWriter::TopicWriter;

private:
    SendResult send(const Published& /*message*/, const std::string& payload) override {
        if (opened_for_ != topic_) {
            sender_ = must(topic_.open_sender(kSenderQueueBytes));
            opened_for_ = topic_;
        }
        return sender_->send(payload);
    }

    std::optional<Sender> sender_;
    Publisher opened_for_;
};

struct SendersFeature : TopicFeature {
    explicit SendersFeature(Run& its_run) : TopicFeature(its_run, "senders") {
        for (const char* const stream : {"sender1", "sender2"}) {
            UnicastLedger& ledger = ledgers.emplace_back(*this, stream, nodes[0], nodes[1]);
            run.node(ledger.from).add_role<QueueingSender>(ledger, paces.emplace_back(random.split(), 250ms, 8));
            run.node(ledger.to).add_role<UnicastReceiver>(ledger, *this);
        }
        run.node(topics.publisher).add_role<QueueingWriter>(topics, timetable);
        add_reader(topics, nodes[2], {});
    }

    std::deque<UnicastLedger> ledgers;
    std::deque<Pace> paces;
    TopicLedger topics{*this, "queued", nodes[0], false};
    Timetable timetable{.pace = {random.split(), 250ms, 8}, .size_max = 900, .day = random.between(1s, 5s)};
};

}  // namespace

std::unique_ptr<Feature> make_senders(Run& run) { return std::make_unique<SendersFeature>(run); }

}  // namespace bowline::mixed
