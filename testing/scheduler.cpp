#include "testing/scheduler.hpp"

#include <algorithm>
#include <cstdio>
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
    const auto number =
        static_cast<std::uint32_t>(std::find(machines_.begin(), machines_.end(), nullptr) - machines_.begin());
    if (number == machines_.size()) {
        machines_.emplace_back();
        wake_times_.push_back(Time::never());
    }
    machines_[number] = &machine;
    return number;
}

void Scheduler::remove(std::uint32_t machine) {
    machines_[machine] = nullptr;
    wake_times_[machine] = Time::never();
}

void Scheduler::call_at(Time time, std::function<void()> action) {
    actions_[++last_action_] = std::move(action);
    clock_.plan(time, sim::Event::Kind::action, last_action_);
}

void Scheduler::plan_all() {
    for (Machine* const machine : machines_) {
        if (machine != nullptr) {
            machine->plan();
        }
    }
}

bool Scheduler::run(Time end, const std::function<bool()>& is_done) {
    plan_all();
    while (!is_done()) {
        const auto first = std::ranges::min_element(wake_times_);
        const Time wake = first != wake_times_.end() ? *first : Time::never();
        if (earlier(wake, clock_.next()) > end) {
            clock_.advance_to(std::max(end, now()));  // a program that has waited may have passed it
            return false;
        }
        if (wake < clock_.next()) {
            clock_.advance_to(std::exchange(*first, Time::never()));
            machines_[static_cast<std::size_t>(first - wake_times_.begin())]->wake();
        } else if (const sim::Event event = clock_.pop(); event.kind == sim::Event::Kind::frame) {
            network_.arrive(event.subject);
        } else {
            actions_.extract(event.subject).mapped()();
        }
    }
    return true;
}

Time Scheduler::callers_time() const {
    const CrashedProcess* const crashed = current != nullptr ? current->crashed() : nullptr;
    return crashed != nullptr ? now() + crashed->waited() : now();
}

// Not from 0, which often stands for no time.
std::int64_t Scheduler::steady_time_ns() const { return (callers_time() + Duration::s(1000)).ns(); }

std::int64_t Scheduler::unix_time_ns() const {
    constexpr Duration kNewYear2030 = Duration::s(1'893'456'000);
    return (callers_time() + kNewYear2030 + (current != nullptr ? current->impairments().clock_skew : Duration())).ns();
}

engine::SimulatedMachine* Scheduler::current_machine() {
    return current != nullptr ? &current->first_engine() : nullptr;
}

void Scheduler::fail(const std::string& why) {
    if (failure_.empty()) {
        failure_ =
            fmt::format("the world has failed at {}{}: {}", time_text(now()),
                        current != nullptr ? " on the node '" + current->name() + "'" : "", protocol::printable(why));
    }
}

void Scheduler::fail_aloud(const std::string& why) {
    fail(why);
    std::fputs((failure_ + '\n').c_str(), stderr);
}

}  // namespace bowline::simulated
