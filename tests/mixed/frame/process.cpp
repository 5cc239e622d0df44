#include "tests/mixed/frame/process.hpp"

#include <algorithm>

#include "tests/mixed/frame/run.hpp"
#include "tests/mixed/frame/text.hpp"
#include "tests/mixed/oracle/times.hpp"

namespace bowline::mixed {

Process::Process(Run& run, Node& node, Engine& engine) : run_(run), node_(node), engine_(engine) {
    run.trace(name() + " starts");
    node.started = run.now();
    for (const auto& make : node.roles) {
        roles_.push_back(make(*this));
    }
    node.process = this;
}

Process::~Process() {
    run_.trace(name() + " ends");
    node_.process = nullptr;
}

template <typename Call>
void Process::for_each_role(const Call& call) {
    for (const std::unique_ptr<Role>& role : roles_) {
        if (!run_.has_crashed()) {
            call(*role);
        }
    }
}

void Process::step() {
    if (engine_.stop_requested()) {
        engine_.stop(*this, kLinger);
        return for_each_role([](Role& role) { role.on_stopped(); });
    }
    engine_.poll(*this, poll_limit());
    next_step_ = kNever;
    for_each_role([](Role& role) { role.step(); });
    static_cast<void>(engine_.wait(std::max(next_step_ - run_.now(), Duration())));
}

std::size_t Process::poll_limit() const {
    constexpr std::size_t kSlowLimit = 2;
    constexpr std::size_t kUsualLimit = 256;
    if (run_.faults().lasts(Fault::Kind::stuck_handler, name())) {
        return 0;
    }
    return run_.faults().lasts(Fault::Kind::slow_program, name()) ? kSlowLimit : kUsualLimit;
}

void Process::on_message(const Message& message) {
    if (run_.traces()) {
        run_.trace(text(name(), " gets message ", message.number(), " of ", message.peer().name(), " ", message.topic(),
                        message.key() ? text(" key ", *message.key()) : "",
                        message.is_initial_value() ? " (initial value)" : ""));
    }
    for_each_role([&](Role& role) { role.on_message(message); });
}

void Process::on_event(const Event& event) {
    if (run_.traces()) {
        run_.trace(text(name(), " gets ", event.name(), " of ", event.peer.name(), " ", event.topic(), " ", event.first,
                        " ", event.last, event.certainty == Certainty::uncertain ? " (uncertain)" : ""));
    }
    if (event.kind == Event::Kind::peer_up) {
        peers_up_.emplace(event.peer.name());
    } else if (event.kind == Event::Kind::peer_down) {
        peers_up_.erase(std::string(event.peer.name()));
    }
    for_each_role([&](Role& role) { role.on_event(event); });
}

Pace::Pace(Random random, Duration mean, std::uint64_t burst_max)
    : random_(random), mean_(mean), burst_max_(burst_max), next_(random_.between(0ms, mean)) {}

bool Pace::is_due(Process& process) {
    const Time now = process.run().now();
    if (now >= kTrafficEnds || process.run().has_crashed()) {
        return false;
    }
    if (now < next_) {
        process.wake_at(next_);
        return false;
    }
    burst_left_ = (burst_left_ == 0 ? random_.between(1, burst_max_) : burst_left_) - 1;
    if (burst_left_ == 0) {
        next_ = next_burst(process.run().plan(), now);
    } else if (random_.percent(15)) {
        next_ = now + 2us;
    }
    return true;
}

Time Pace::next_burst(const Plan& plan, Time now) {
    const Time usual = now + random_.between(1us, 2 * mean_);
    const Duration spread = 2 * (plan.link_delay + kWakeUp);
    const auto busy = plan.busy_moments.upper_bound(now + spread);
    return busy != plan.busy_moments.end() && *busy < usual && random_.percent(70)
               ? *busy + random_.between(-spread, spread / 2)
               : usual;
}

void Pace::attempt(Process& process, const std::function<bool()>& action) {
    while (is_due(process)) {
        backlog_ = std::min(backlog_ + 1, burst_max_);
    }
    while (backlog_ > 0 && !process.run().has_crashed() && action()) {
        --backlog_;
    }
}

}  // namespace bowline::mixed
