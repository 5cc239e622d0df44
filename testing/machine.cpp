#include "testing/machine.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "protocol/printable.hpp"
#include "testing/scoped.hpp"

namespace bowline::simulated {

namespace {

/// The pace of a program that does not wait, or does not poll.
constexpr Duration kStepEvery = Duration::ms(1);
constexpr Duration kNotedHoldUp = Duration::ms(10);

}  // namespace

Machine::Machine(Scheduler& scheduler, Links& links, Etcd& etcd, Observer& observer, std::string name, NodeId id)
    : scheduler_(scheduler),
      links_(links),
      etcd_(etcd),
      observer_(observer),
      number_(scheduler.add(*this)),
      disk_(std::make_shared<sim::SimDisk>(scheduler.entropy())) {
    engines_.emplace_back(*this, scheduler, links, etcd, std::move(name), id);
    disk_->set_clocks([this] {
        const Scoped current(scheduler_.current, this);
        return journal::ClockReading{static_cast<std::uint64_t>(scheduler_.steady_time_ns()),
                                     static_cast<std::uint64_t>(scheduler_.unix_time_ns())};
    });
}

Machine::~Machine() {
    disk_->set_clocks({});
    scheduler_.remove(number_);
}

std::string Machine::report() {
    constexpr std::array kStates = {"running", "paused", "down", "down, since its program has stopped the engine"};
    std::string text = fmt::format("{} is {}{}\n", name(), kStates[static_cast<std::size_t>(state_)],
                                   impairments_.is_disk_full ? ", and its disk is full" : "");
    for (const EngineSlot& engine : engines_) {
        if (engine.is_running()) {
            text +=
                (engine.name() != name() ? "  its engine " + engine.name() + ":\n" : "") + engine.controls().describe();
        }
    }
    return text + log_.text();
}

// — engines —

bool Machine::has_engine() const { return std::ranges::any_of(engines_, &EngineSlot::is_running); }

EngineSlot* Machine::find_engine(const std::string& name) {
    const auto found = std::ranges::find(engines_, name, &EngineSlot::name);
    return found != engines_.end() ? &*found : nullptr;
}

Result<engine::SimulatedMachine*> Machine::place_engine(const std::string& name) {
    EngineSlot* slot = has_engine() ? find_engine(name) : &first_engine();
    if (slot == nullptr) {
        const Result<NodeId> id = links_.add_engine(name, first_engine().name());
        BOWLINE_TRY(id);
        slot = &engines_.emplace_back(*this, scheduler_, links_, etcd_, name, *id);
    }
    if (slot->is_running()) {
        return Error{Error::Kind::misuse, "this thread has a simulated world, in which the engine '" + name +
                                              "' is running already: give each engine a name of its own"};
    }
    return static_cast<engine::SimulatedMachine*>(slot);
}

void Machine::request_stop() {
    for (const EngineSlot& engine : engines_) {
        if (engine.is_running()) {
            engine.controls().request_stop();
        }
    }
}

// — starts, ends and faults —

void Machine::start() {
    if (is_up() || !scheduler_.failure().empty()) {
        return;
    }
    observer_.on_starting(*this);
    scheduler_.note(name() + " starts");
    state_ = State::running;
    disk_->restart();
    call(program_.start);
    if (crashed_) {
        return end_program(State::down);
    }
    if (!scheduler_.failure().empty()) {
        scheduler_.note(name() + " has failed to start");
        return crash(Crash::kill);
    }
    step_soon();
    plan();
}

void Machine::stop() {
    if (!is_up()) {
        return;
    }
    observer_.on_ending(*this);
    scheduler_.note(name() + " is stopped in order");
    if (has_engine() && scheduler_.failure().empty()) {
        request_stop();
        call(program_.step, true);
    }
    end_program(State::down);
}

void Machine::crash(Crash how) {
    if (!is_up() && how != Crash::power_cut) {
        return;
    }
    const Scoped current(scheduler_.current, this);
    const State before = state_;
    begin_crash(how, "");
    if (before == State::running) {  // the end may come in the middle of the work that was about to finish
        disk_->crash_after(scheduler_.entropy() % 8, how);
        tasks_.run(scheduler_.now() + Duration::ms(1));
    }
    finish_crash();
    before <= State::paused ? end_program(State::down) : drop_crashed();
}

void Machine::crash_point(std::string_view point) {
    constexpr std::size_t kPointsMax = 1000;
    if (!is_in_program() || crashed_) {
        return;
    }
    if (!points_.contains(point) && points_.size() < kPointsMax) {
        points_.emplace(point);
    }
    if (const std::optional<Crash> how = observer_.on_crash_point(*this, point)) {
        begin_crash(*how, " at '" + protocol::excerpt(point) + "'");
        crashed_->disk = disk_->image();
    }
}

void Machine::programs_crash_point(std::string_view point) {
    constexpr Duration kLongestPreemption = Duration::ms(20);  // twice the default of `journal_write_delay`
    if (is_in_program() && !crashed_ && observer_.is_crash_due(*this, point) && scheduler_.entropy() % 2 == 0) {
        stand_still(scheduler_.random_time(Duration::us(1), kLongestPreemption));
    }
    crash_point(point);
}

void Machine::begin_crash(Crash how, const std::string& where) {
    scheduler_.note(name() + (how == Crash::power_cut ? " loses power" : " crashes") + where);
    state_ = State::down;
    ++crashes_;
    crashed_ = std::make_unique<CrashedProcess>(scheduler_, tasks_, how);
    std::ranges::for_each(engines_, &EngineSlot::disconnect);
}

void Machine::finish_crash() {
    if (crashed_->disk) {
        disk_->roll_back(std::exchange(crashed_->disk, nullptr));
    }
    shut_down(crashed_->how());
    observer_.on_ending(*this);
}

void Machine::end_program(State state) {
    call(program_.end);
    state_ = crashed_ ? State::down : state;
    shut_down(Crash::kill);  // the program may have kept an engine
    drop_crashed();
}

/// The store is cut only now, so that the rest of the crashed code still reads what it has written.
void Machine::drop_crashed() {
    if (crashed_ && crashed_->how() == Crash::power_cut) {
        store_.cut_power(scheduler_);
    }
    crashed_.reset();
}

void Machine::shut_down(Crash how) {
    std::ranges::for_each(engines_, &EngineSlot::disconnect);
    disk_->crash_after(0, how);
    disk_->go_down();
    std::ranges::for_each(engines_, &EngineSlot::kill);
}

void Machine::impair(const Impairments& impairments) {
    const Impairments before = std::exchange(impairments_, impairments);
    impairments.is_disk_full ? disk_->refuse_after(0, journal::Fault::Kind::full) : disk_->stop_refusing();
    tasks_.set_disk_delay(impairments.disk_delay);
    for (const EngineSlot& engine : engines_) {
        if (impairments.watches_sends() && engine.is_running()) {
            engine.controls().watch_sends();
        }
    }
    if (state_ == (impairments.is_paused ? State::running : State::paused)) {
        state_ = impairments.is_paused ? State::paused : State::running;
        etcd_.refresh();
    }
    if (before.step_time != impairments.step_time || before.disk_delay != impairments.disk_delay) {
        plan();
    }
}

// — steps —

Time Machine::next_step() const { return std::max(round_.due, round_.began + impairments_.step_time); }

void Machine::plan() {
    if (state_ != State::running) {
        return;
    }
    Time next = tasks_.plan();
    if (!is_busy() && scheduler_.failure().empty()) {
        for (EngineSlot& engine : engines_) {
            if (engine.heeds_work && engine.has_work()) {
                engine.heeds_work = false;
                step_soon();
            }
            next = std::min({next, engine.next_workers_turn(), engine.heeds_work ? engine.timer() : Time::never()});
        }
        next = earlier(next, next_step());
    }
    scheduler_.wake_at(std::max(next, scheduler_.now()), number_);
}

void Machine::wake() {
    if (state_ != State::running) {
        return;
    }
    const Scoped current(scheduler_.current, this);
    tasks_.run(scheduler_.now());
    if (!is_busy() && scheduler_.failure().empty()) {
        for (EngineSlot& engine : engines_) {
            if (engine.next_workers_turn() <= scheduler_.now()) {
                engine.turn_worker();
            }
        }
        if (next_step() <= scheduler_.now()) {
            step_program();
        }
    }
    plan();
}

void Machine::call(void (*callback)(void*), bool is_step) {
    const Scoped current(scheduler_.current, this);
    const Scoped activity(activity_, Activity::computing);
    const Time now = scheduler_.now();
    const auto has_work = [](const EngineSlot& it) { return it.is_running() && it.has_work(); };
    round_ = {.began = now,
              .has_timed_out = is_step && round_.waits_until.value_or(Time::never()) <= now &&
                               std::ranges::none_of(engines_, has_work)};
    for (EngineSlot& engine : engines_) {
        engine.may_skip_wait = is_step;
        engine.heeds_work = false;
    }
    const bool was_up = is_up();
    try {
        callback(program_.context);
    } catch (const CrashedProcess::Abandoned&) {
        // It has done its job, which is to end the callback.
    }
    for (EngineSlot& engine : engines_) {
        engine.may_skip_wait = false;
    }
    if (was_up && crashed_) {
        finish_crash();
    }
    ++scheduler_.program_calls;
}

void Machine::step_program() {
    if (first_engine().is_running() && first_engine().controls().is_stop_requested()) {
        return stop();  // an operator has asked for it; a Waker's request is left to the program
    }
    if (has_engine()) {
        call(program_.step, true);
    }
    if (crashed_) {
        return end_program(State::down);
    }
    if (!has_engine()) {
        scheduler_.note(name() + " ends, since its program has no running engine");
        return end_program(State::exited);
    }
    const Time tick = scheduler_.now() + kStepEvery;
    const Time wanted = round_.waits_until.value_or(tick);
    const bool has_polled =
        std::ranges::all_of(engines_, [](const EngineSlot& it) { return it.heeds_work || !it.is_running(); });
    // After items, the program may want another timeout than the one that it gave before them.
    round_.due = round_.had_items ? Time() : has_polled ? wanted : earlier(wanted, tick);
    round_.due = std::max(round_.due, scheduler_.now() + wake_up_time(scheduler_));
}

// — a program that waits —

bool Machine::block(Time until, const std::function<bool()>& is_done) {
    const bool is_tests_call = !is_busy();
    const Scoped current(scheduler_.current, this);
    const Scoped activity(activity_, Activity::waiting);
    const Time before = scheduler_.now();
    const Machine* const outer = std::exchange(scheduler_.waiting, this);
    const bool is_ready = scheduler_.run(until, [&] { return state_ != State::paused && is_done(); });
    while (state_ == State::paused && !is_tests_call) {  // by a random fault, which ends
        scheduler_.run(scheduler_.now() + kStepEvery, [] { return false; });
    }
    scheduler_.waiting = outer;
    const auto has_taken = [&](Duration time) {
        return before < round_.began + time && round_.began + time <= scheduler_.now();
    };
    if (outer != nullptr && has_taken(kNotedHoldUp)) {
        scheduler_.note(fmt::format("{} is held up until a call of {} returns, since both wait inside a step",
                                    outer->name(), name()));
    }
    if (has_taken(kLongestCall + round_.stood_still)) {
        // A loop that only polls may not notice that its engine has stopped, and would hang without a word.
        scheduler_.fail_aloud(
            "its program has not returned for 120 simulated seconds: in place of a call or a loop that waits, check "
            "once in each step");
        request_stop();
        std::ranges::for_each(engines_, &EngineSlot::kill);
    }
    return is_ready;
}

WaitResult Machine::wait(EngineSlot& engine, Duration timeout) {
    const Time until = scheduler_.now() + timeout;
    if (std::exchange(engine.may_skip_wait, false)) {
        round_.waits_until = earlier(until, round_.waits_until.value_or(until));
        return {round_.has_timed_out ? WaitStatus::timed_out : WaitStatus::ready};
    }
    round_.idle_polls = 0;
    if (crashed_) {
        return crashed_->wait(timeout);
    }
    block(std::min({until, engine.timer(), scheduler_.now() + kLongestCall}), [&] { return engine.has_work(); });
    if (!sleep(wake_up_time(scheduler_))) {
        return {WaitStatus::failed, {Error::Kind::misuse, scheduler_.failure()}};
    }
    return {engine.has_work() ? WaitStatus::ready : WaitStatus::timed_out};
}

bool Machine::sleep(Duration time) {
    if (crashed_) {
        return crashed_->sleep(time);
    }
    block(scheduler_.now() + time, [] { return false; });
    return scheduler_.failure().empty();
}

void Machine::stand_still(Duration time) {
    round_.stood_still = round_.stood_still + time;
    const Scoped activity(activity_, Activity::waiting);
    for (const Time end = scheduler_.callers_time() + time; scheduler_.callers_time() < end;) {
        std::ranges::for_each(engines_, &EngineSlot::transmit);
        if (!sleep(std::min(end - scheduler_.callers_time(), kStepEvery))) {
            return;
        }
    }
}

void Machine::after_poll(EngineSlot& engine, bool had_items) {
    constexpr std::int64_t kFreePolls = 8;  // for each engine
    round_.had_items = round_.had_items || had_items;
    round_.idle_polls = had_items ? 0 : round_.idle_polls + 1;
    if (round_.idle_polls <= kFreePolls * std::ssize(engines_)) {
        return;
    }
    // It waits by polling, as a stop does.
    if (crashed_) {
        crashed_->after_idle_poll(engine);
    } else {
        sleep(std::min(Duration::us(round_.idle_polls), kStepEvery));
    }
}

}  // namespace bowline::simulated
