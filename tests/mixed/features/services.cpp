// Two or three replicas run a service, which sends one or two results for each order. The gateway reads them. Each
// order has its results once and in order, unless the service is told (docs/learn/ORDER_FLOW.md).
#include "tests/mixed/features/services.hpp"

#include <algorithm>
#include <utility>

namespace bowline::mixed {
namespace {

constexpr std::uint64_t kNumbersPerCause = 1'000'000;

std::uint64_t count_of_results(std::uint64_t order) { return 1 + order % 2; }

class ServiceInstance : public Role {
public:
    ServiceInstance(Process& process, ServicesFeature& service) : process_(process), service_(service) {}

    void on_message(const Message& message) override {
        if (state_ != State::running || message.topic() != input_->orders.log.topic) {
            return;
        }
        const std::uint64_t order = reading().on_message(message);
        book().add(order);
        book().position = reading().position();
        unsent_.insert(unsent_.end(), count_of_results(order), {message.number(), order});
    }

    void on_event(const Event& event) override {
        if (event.topic() == service_.reports.topic) {
            on_event_of_results(event);
        } else if (state_ == State::running && event.topic() == input_->orders.log.topic) {
            reading().on_event(event);
            const bool is_broken = event.kind == Event::Kind::topic_rewound || event.kind == Event::Kind::topic_gap;
            state_ = is_broken ? State::needs_snapshot : state_;
        }
    }

    void step() override {
        // The manual has the operator stop the instances while a leader is being forced.
        if (state_ == State::closed && service_.replicas.set.forced_until != kNever) {
            open();
        }
        if (state_ == State::loading) {
            load();
        }
        if (state_ == State::running && !unsent_.empty()) {
            send_results();
        }
        if (state_ == State::needs_snapshot || (state_ == State::running && has_finished_day())) {
            must(orders_.cancel());
            must(results_.close());
            state_ = State::closing;
        }
    }

private:
    enum class State { closed, loading, running, needs_snapshot, closing };
    struct Unsent {
        std::uint64_t cause;
        std::uint64_t order;
    };

    [[nodiscard]] bool has_finished_day() {
        return input_ != service_.input && unsent_.empty() && book().position.next > input_->orders.log.last();
    }

    void open() {
        // A new process may first go through yesterday's orders, whose results the topic has already.
        const bool looks_back = input_ == nullptr && service_.inputs.size() > 1 && service_.random.between(0, 1) == 0;
        input_ = looks_back ? &service_.inputs.front() : service_.input;
        results_ = must(process_.engine().publish(service_.reports.topic,
                                                  {.history_bytes = 64U << 10U, .submit = true, .service = "matcher"}));
        must(results_.set_input(input_->orders.log.topic));
        unsent_.clear();
        state_ = State::loading;
    }

    void load() {
        if (const std::optional<Book> loaded = service_.load(process_, reading())) {
            book() = *loaded;
            orders_ = must(process_.engine().subscribe(input_->orders.log.topic, {.positions = {loaded->position}}));
            reading().on_subscribed(loaded->position);
            state_ = State::running;
        }
    }

    void send_results() {
        for (; !unsent_.empty(); unsent_.pop_front()) {
            const auto [cause, order] = unsent_.front();
            must(results_.set_cause(cause));
            const SendResult result = results_.send(make_payload(service_.reports.topic, order, order % 7 * 100));
            if (result.status == SendStatus::back_pressured) {
                return;
            }
            if (!result) {
                throw std::runtime_error(text("a result is rejected as ", to_string(result.status)));
            }
        }
        service_.on_results_sent(process_, input_->orders.log, book());
    }

    void on_event_of_results(const Event& event) {
        if (event.kind == Event::Kind::topic_closed) {
            state_ = State::closed;
        } else if (event.kind == Event::Kind::results_missing && service_.replicas.set.was_forced()) {
            for (std::uint64_t cause = event.first; cause <= std::min(event.last, input_->orders.last_id); ++cause) {
                service_.reported_causes.insert(cause);
            }
        } else if (event.kind == Event::Kind::results_missing || event.kind == Event::Kind::results_differ) {
            service_.reports.fail(text(event.name(), " has no reason"), text(process_.name(), ", cause ", event.first));
        }
    }

    ReplicatedReading& reading() { return input_->readings.at(process_.name()); }
    Book& book() { return input_->books[process_.name()]; }

    Process& process_;
    ServicesFeature& service_;
    State state_ = State::closed;
    ServiceInput* input_ = nullptr;
    Subscription orders_;
    Publisher results_;
    std::deque<Unsent> unsent_;
};

}  // namespace

ServicesFeature::ServicesFeature(Run& its_run) : Feature(its_run, "services") {
    instances.resize(std::min<std::size_t>(instances.size(), random.between(2, 3)));
    for (const std::string& instance : instances) {
        run.node(instance).add_role<ServiceInstance>(*this);
    }
    run.node(reading.reader).add_role<ReplicatedReader>(reading);
    input = &add_input(replicas.orders);
}

ServiceInput& ServicesFeature::add_input(OrderTopic& orders) {
    ServiceInput& added = inputs.emplace_back(ServiceInput{orders});
    for (const std::string& instance : instances) {
        orders.add_flows_to(added.readings.try_emplace(instance, orders.log, instance).first->second);
    }
    for (SubmitterLedger& gateway : orders.gateways) {
        gateway.add_flow_to(reading, instances);
    }
    return added;
}

bool ServicesFeature::is_done() const {
    const ReplicatedLog& orders = input->orders.log;
    if (orders.last() == 0) {
        return true;
    }
    const std::uint64_t last =
        orders.last() * kNumbersPerCause + count_of_results(orders.history().rbegin()->second.order);
    return reports.last() != 0 && reports.history().rbegin()->second.submission == last &&
           reports.history().rbegin()->second.order == orders.history().rbegin()->second.order;
}

void ServicesFeature::check_end() {
    Book complete;
    for (const auto& [number, message] : input->orders.log.history()) {
        complete.add(message.order);
    }
    for (const auto& [instance, orders] : input->readings) {
        orders.check_end();
        if (input->books[instance].digest != complete.digest) {
            fail(Rule::delivery, "an instance's state does not follow from the orders", instance);
        }
    }

    std::deque<Committed> results = results_of_surviving_orders();
    for (const ServiceInput& each : inputs) {
        check_results(each, results);
    }
    if (!results.empty()) {
        reports.fail("a result is repeated", text("order ", results.front().order));
    }
}

/// The results of messages that a forced leader has lost stay in their topic. Its log may have the same order again,
/// even under the same number, and that message then has later results of its own.
std::deque<Committed> ServicesFeature::results_of_surviving_orders() const {
    using Cause = std::pair<std::uint64_t, std::uint64_t>;  // its number and its order
    std::set<Cause> lost;
    std::set<Cause> surviving;
    for (const ServiceInput& each : inputs) {
        for (const auto& [number, message] : each.orders.log.lost()) {
            lost.emplace(number, message.order);
        }
        for (const auto& [number, message] : each.orders.log.history()) {
            surviving.emplace(number, message.order);
        }
    }
    std::deque<Committed> results;
    for (const auto& [number, result] : reports.history()) {
        const Cause cause(result.submission / kNumbersPerCause, result.order);
        if (lost.contains(cause)) {
            std::erase_if(results, [&same = result](const Committed& it) {
                return it.order == same.order && it.submission == same.submission;
            });
        }
        if (!lost.contains(cause) || surviving.contains(cause)) {
            results.push_back(result);
        }
    }
    return results;
}

/// Takes the results of one input from the front of `results`.
void ServicesFeature::check_results(const ServiceInput& checked, std::deque<Committed>& results) const {
    for (const auto& [cause, message] : checked.orders.log.history()) {
        for (std::uint64_t place = 1; place <= count_of_results(message.order); ++place) {
            if (!results.empty() && results.front().order == message.order &&
                results.front().submission == cause * kNumbersPerCause + place) {
                results.pop_front();
            } else if (!reported_causes.contains(cause)) {
                reports.fail("a result is missing or out of order",
                             text("result ", place, " of message ", cause, " of ", checked.orders.log.topic));
            }
        }
    }
}

std::unique_ptr<Feature> make_services(Run& run) { return std::make_unique<ServicesFeature>(run); }

}  // namespace bowline::mixed
