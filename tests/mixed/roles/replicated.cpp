#include "tests/mixed/roles/replicated.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

namespace bowline::mixed {
namespace {

class Gateway : public Role {
public:
    Gateway(Process& process, OrderTopic& orders, SubmitterLedger& ledger, Pace& pace)
        : process_(process),
          orders_(orders),
          ledger_(ledger),
          pace_(pace),
          random_(orders.log.feature.random.split()),
          topic_(must(process.engine().publish(
              orders.log.topic, {.history_bytes = 128U << 10U, .submit = true, .expire_after = ledger.expire_after}))) {
    }
    ~Gateway() override { ledger_.on_process_ended(); }

    void on_event(const Event& event) override {
        if (event.topic() == orders_.log.topic) {
            ledger_.on_event(event);
        }
    }
    void step() override {
        ledger_.on_polled(topic_);
        pace_.attempt(process_, [this] { return !orders_.is_open || send(++orders_.last_id); });
        if (!orders_.is_open) {
            ledger_.on_closed();
        }
    }
    void on_stopped() override {
        ledger_.on_polled(topic_);
        ledger_.on_stopped();
    }

private:
    bool send(std::uint64_t id) {
        const std::size_t size =
            random_.percent(orders_.large_percent) ? random_.between(1000, 1900) : random_.between(0, 200);
        const SendResult result = topic_.send(make_payload(orders_.log.topic, id, size));
        if (!ledger_.on_send(id, result)) {
            return false;
        }
        if (ledger_.expire_after != Duration() && random_.percent(8)) {
            ledger_.on_withdrawn(id);
            must(topic_.withdraw(result.number, result.number));
        }
        return true;
    }

    Process& process_;
    OrderTopic& orders_;
    SubmitterLedger& ledger_;
    Pace& pace_;
    Random random_;
    Publisher topic_;
};

}  // namespace

SubmitterLedger& OrderTopic::add_gateway(const std::string& node, bool is_only_gateway) {
    SubmitterLedger& ledger = gateways.emplace_back(log, node, is_only_gateway);
    log.feature.run.node(node).add_role<Gateway>(*this, ledger,
                                                 paces.emplace_back(log.feature.random.split(), 100ms, 6));
    return ledger;
}

void OrderTopic::add_flows_to(ReplicatedReading& reading) {
    for (SubmitterLedger& gateway : gateways) {
        gateway.add_flow_to(reading);
    }
}

bool OrderTopic::is_settled() const {
    return std::all_of(gateways.begin(), gateways.end(), std::mem_fn(&SubmitterLedger::is_settled));
}

void OrderTopic::check_end() const {
    for (const SubmitterLedger& gateway : gateways) {
        gateway.check_end();
    }
}

ReplicatedReader::ReplicatedReader(Process& process, ReplicatedReading& reading)
    : reading_(reading), store_(process.run().world().store(process.name())) {
    TopicPosition position = reading.beginning();
    if (const std::string stored = store_.read(position.topic); !stored.empty()) {
        std::istringstream(stored) >> position.epoch >> position.next;
    }
    subscription_ = must(process.engine().subscribe(position.topic, {.positions = {position}}));
    reading.on_subscribed(position);
}

void ReplicatedReader::on_message(const Message& message) {
    if (message.topic() == reading_.log.topic) {
        reading_.on_message(message);
        has_moved_ = true;
    }
}

void ReplicatedReader::on_event(const Event& event) {
    if (event.topic() == reading_.log.topic) {
        reading_.on_event(event);
    }
}

void ReplicatedReader::step() {
    if (std::exchange(has_moved_, false)) {
        const TopicPosition position = subscription_.positions().at(0);
        if (position.next != reading_.position().next) {
            reading_.log.fail("a position is not that of the next message", text(reading_.reader, " ", position.next));
        }
        // After a full disk or a power cut, the next process resumes from an earlier position.
        static_cast<void>(store_.write(position.topic, text(position.epoch, " ", position.next)));
    }
}

}  // namespace bowline::mixed
