#include "testing/scheduler.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/printable.hpp"
#include "testing/machine.hpp"

namespace bowline::simulated {

std::string time_text(Time time) {
    return fmt::format("{}.{:06} s", time.ns() / 1'000'000'000, time.ns() / 1000 % 1'000'000);
}

void Notes::add(Time now, const std::string& text) {
    lines_.push_back(fmt::format("  {:>11}  {}\n", time_text(now), text));
    if (lines_.size() > most_) {
        lines_.pop_front();
        ++dropped_;
    }
}

std::string Notes::text() const {
    std::string all = dropped_ != 0 ? fmt::format("  (earlier lines: {})\n", dropped_) : "";
    for (const std::string& line : lines_) {
        all += line;
    }
    return all;
}

Scheduler::Scheduler(std::uint64_t seed)
    : random_(seed), network_(clock_, protocol::Random(random_.next()), kNodesMax + 2) {}

Duration Scheduler::random_time(Duration least, Duration most) {
    return least +
           Duration::ns(static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>((most - least).ns()) + 1)));
}

std::uint32_t Scheduler::add(Machine& machine) {
    machines_.push_back(&machine);
    return static_cast<std::uint32_t>(machines_.size() - 1);
}

void Scheduler::call_at(Time time, std::function<void()> action) {
    actions_[++last_action_] = std::move(action);
    clock_.plan(time, sim::Event::Kind::action, last_action_);
}

void Scheduler::plan_all() {
    for (Machine* const machine : machines_) {
        machine->plan();
    }
}

bool Scheduler::run(Time end, const std::function<bool()>& is_done) {
    plan_all();
    while (!is_done()) {
        if (clock_.next() > end) {
            clock_.advance_to(std::max(end, now()));  // a program that has waited may have passed it
            return false;
        }
        switch (const sim::Event event = clock_.pop(); event.kind) {
            case sim::Event::Kind::frame:
                network_.arrive(event.subject);
                break;
            case sim::Event::Kind::wake:
                machines_[event.subject]->wake();
                break;
            case sim::Event::Kind::action:
                actions_.extract(event.subject).mapped()();
                break;
        }
    }
    return true;
}

// Not from 0, which often stands for no time.
std::int64_t Scheduler::steady_time_ns() const { return (now() + Duration::s(1000)).ns(); }

std::int64_t Scheduler::unix_time_ns() const {
    constexpr Duration kNewYear2030 = Duration::s(1'893'456'000);
    return (now() + kNewYear2030 + (current != nullptr ? current->clock_skew() : Duration())).ns();
}

engine::SimulatedMachine* Scheduler::current_machine() { return current; }

void Scheduler::fail(const std::string& why) {
    if (failure_.empty()) {
        failure_ =
            fmt::format("the world has failed at {}{}: {}", time_text(now()),
                        current != nullptr ? " on the node '" + current->name() + "'" : "", protocol::printable(why));
    }
}

}  // namespace bowline::simulated
