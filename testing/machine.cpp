#include "testing/machine.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <utility>

#include <fmt/format.h>

#include "engine/config/device.hpp"
#include "engine/errors.hpp"
#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"
#include "testing/stand_ins.hpp"

namespace bowline::simulated {

namespace {

/// The pace of a program that does not wait, or does not poll.
constexpr Duration kStepEvery = Duration::ms(1);
constexpr Duration kNotedHoldUp = Duration::ms(10);
constexpr Duration kLongestCall = Duration::s(120);

/// Gives a variable a value for a while.
template <typename T>
class Scoped {
public:
    Scoped(T& variable, T value) : variable_(variable), before_(std::exchange(variable, value)) {}
    ~Scoped() { variable_ = before_; }
    Scoped(const Scoped&) = delete;
    Scoped& operator=(const Scoped&) = delete;

private:
    T& variable_;
    T before_;
};

void shut_down(sim::SimDisk& disk, sim::SimDisk::Crash how) {
    disk.crash_after(0, how);
    disk.go_down();
}

}  // namespace

Machine::Machine(Scheduler& scheduler, Links& links, Etcd& etcd, std::string name, NodeId id)
    : scheduler_(scheduler),
      links_(links),
      etcd_(etcd),
      name_(std::move(name)),
      id_(id),
      number_(scheduler.add(*this)),
      disk_(std::make_shared<sim::SimDisk>(scheduler.entropy())) {
    scheduler_.network().attach(id_, *this);
    disk_->set_clocks([this] {
        const Scoped current(scheduler_.current, this);
        return journal::ClockReading{static_cast<std::uint64_t>(scheduler_.steady_time_ns()),
                                     static_cast<std::uint64_t>(scheduler_.unix_time_ns())};
    });
}

std::string Machine::report() {
    constexpr std::array kStates = {"running", "paused", "down", "down, since its program has stopped the engine"};
    return fmt::format("{} is {}{}\n{}{}", name_, kStates[static_cast<std::size_t>(state_)],
                       is_disk_full_ ? ", and its disk is full" : "", engine_ ? engine_->describe() : "", log_.text());
}

// — what a test does —

void Machine::start() {
    if (is_up() || !scheduler_.failure().empty()) {
        return;
    }
    scheduler_.note(name_ + " starts");
    state_ = State::running;
    disk_->restart();
    call(program_.start);
    if (!scheduler_.failure().empty()) {
        return crash(sim::SimDisk::Crash::kill);
    }
    step_soon();
    plan();
}

void Machine::stop() {
    if (!is_up()) {
        return;
    }
    set_paused(false);
    scheduler_.note(name_ + " is stopped in order");
    if (engine_ && scheduler_.failure().empty()) {
        engine_->request_stop();
        call(program_.step, true);
    }
    end_program(State::down);
}

void Machine::crash(sim::SimDisk::Crash how) {
    const bool is_power_cut = how == sim::SimDisk::Crash::power_cut;
    if (!is_up() && !is_power_cut) {
        return;
    }
    scheduler_.note(name_ + (is_power_cut ? " loses power" : " crashes"));
    const Scoped current(scheduler_.current, this);
    const State before = std::exchange(state_, State::down);
    disconnect();
    if (before == State::running) {  // the end may come in the middle of the work that was about to finish
        disk_->crash_after(scheduler_.entropy() % 8, how);
        tasks_.run(scheduler_.now() + Duration::ms(1));
    }
    shut_down(*disk_, how);
    kill_engine();
    if (before <= State::paused) {
        end_program(State::down);
    }
}

void Machine::set_paused(bool is_paused) {
    if (state_ == (is_paused ? State::running : State::paused)) {
        state_ = is_paused ? State::paused : State::running;
        scheduler_.note(name_ + (is_paused ? " is paused" : " resumes"));
        etcd_.refresh();
    }
}

void Machine::set_disk_full(bool is_full) {
    if (std::exchange(is_disk_full_, is_full) != is_full) {
        scheduler_.note(name_ + (is_full ? " has a full disk" : " has room on its disk"));
        is_full ? disk_->refuse_after(0, journal::Fault::Kind::full) : disk_->stop_refusing();
    }
}

void Machine::set_clock_skew(Duration skew) {
    if (std::exchange(clock_skew_, skew) != skew) {
        const std::string amount = protocol::format_duration(std::max(skew, Duration() - skew));
        scheduler_.note(name_ + "'s clock is " +
                        (skew.ns() == 0 ? "right" : amount + (skew.ns() > 0 ? " ahead" : " behind")));
    }
}

// — steps —

bool Machine::has_work() const {
    return !engine_ || !engine_->alarm->armed() || timer_ <= scheduler_.now() || device_->has_received();
}

void Machine::plan() {
    if (state_ != State::running) {
        return;
    }
    Time next = tasks_.plan();
    if (!is_busy_ && scheduler_.failure().empty()) {
        if (round_.heeds_work && has_work()) {
            round_.heeds_work = false;
            step_soon();
        }
        next = std::min({next, round_.due, round_.heeds_work ? timer_ : Time::never()});
    }
    scheduler_.wake_at(std::max(next, scheduler_.now()), number_);
}

void Machine::wake() {
    if (state_ == State::running) {
        const Scoped current(scheduler_.current, this);
        tasks_.run(scheduler_.now());
        if (!is_busy_ && round_.due <= scheduler_.now() && scheduler_.failure().empty()) {
            step_program();
        }
        plan();
    }
}

void Machine::call(void (*callback)(void*), bool is_step) {
    const Scoped current(scheduler_.current, this);
    const Scoped busy(is_busy_, true);
    const Time now = scheduler_.now();
    round_ = {.began = now,
              .may_skip_wait = is_step,
              .has_timed_out = is_step && round_.waits_until.value_or(Time::never()) <= now && !has_work()};
    callback(program_.context);
    round_.may_skip_wait = false;
    ++scheduler_.program_calls;
}

void Machine::step_program() {
    if (engine_) {
        call(program_.step, true);
    }
    if (!engine_) {
        scheduler_.note(name_ + " ends, since its program has no running engine");
        return end_program(State::exited);
    }
    const Time tick = scheduler_.now() + kStepEvery;
    const Time wanted = round_.waits_until.value_or(tick);
    // After items, the program may want another timeout than the one that it gave before them.
    round_.due = round_.had_items ? Time() : round_.heeds_work ? wanted : earlier(wanted, tick);
    round_.due = std::max(round_.due, scheduler_.now() + wake_up_time(scheduler_));
}

void Machine::end_program(State state) {
    call(program_.end);
    state_ = state;
    disconnect();
    shut_down(*disk_, sim::SimDisk::Crash::kill);
    kill_engine();  // if the program has kept it
}

void Machine::kill_engine() {
    if (const std::optional<Controls> controls = std::exchange(engine_, std::nullopt)) {
        controls->kill();
    }
}

void Machine::disconnect() {
    if (device_ != nullptr) {
        std::exchange(device_, nullptr)->disconnect();
    }
}

void Machine::on_frame(std::span<const std::byte> frame) {
    if (device_ != nullptr) {
        const Scoped current(scheduler_.current, this);
        device_->receive(frame, scheduler_.unix_time_ns());
        plan();
    }
}

// — for the engine —

Result<Config> Machine::adapt(const Config& config) {
    if (config.name != name_) {
        return engine::usage_error(fmt::format(
            "key 'name': is '{}', but this is the world's node '{}': give both one name", config.name, name_));
    }
    Result<Config> adapted = with_stand_ins(config, links_);
    BOWLINE_TRY(adapted);
    is_in_host_group_ = engine_ ? is_in_host_group_ : engine::views_of(config) == Config::Views::host;
    adapted->on_log = [this, programs = config.on_log](Config::LogLevel level, std::string_view line) {
        if (is_up()) {
            log_.add(scheduler_.now(), std::string(line));
            programs ? programs(level, line) : void();
        }
    };
    return adapted;
}

Result<engine::SimulatedMachine::Device> Machine::open_device(const Config& config, std::uint32_t pool_packets) {
    constexpr std::uint16_t kCaches = 3;  // of the worker, its dry runs and the device
    auto pool = dataplane::PacketPool::make(pool_packets, sim::Network::kFrameBytesMax, kCaches);
    BOWLINE_TRY(pool);
    auto device = std::make_unique<simulated::Device>(scheduler_.network(), id_, config, *std::move(pool));
    device_ = device.get();
    return SimulatedMachine::Device{std::move(device), &device_->pool(), device_};
}

Result<void> Machine::expect_peer(const std::string& name) {
    if (is_in_host_group_) {
        const Result<NodeId> peer = links_.add_node(name);
        BOWLINE_TRY(peer);
        etcd_.expect(name_, {.name = name, .ip = sim::Network::ip_of(*peer), .port = Links::kPort});
    }
    return {};
}

bool Machine::reaches_etcd() const { return state_ == State::running && !scheduler_.network().link(id_, kEtcd).cut; }

std::unique_ptr<engine::RecordStore> Machine::open_record_store(const Config& config) {
    return etcd_.open_records(config, [this] { return reaches_etcd(); });
}

std::unique_ptr<engine::MemberStore> Machine::open_member_store(const Config& config, control::MemberEntry self,
                                                                std::function<void()> has_entries) {
    return etcd_.open_members(config, std::move(self), std::move(has_entries), [this] { return reaches_etcd(); });
}

void Machine::on_stopped() {
    engine_.reset();
    disconnect();
}

// — a program that waits —

bool Machine::block(Time until, const std::function<bool()>& is_done) {
    const bool is_tests_call = !is_busy_;
    const Scoped current(scheduler_.current, this);
    const Scoped busy(is_busy_, true);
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
                                    outer->name(), name_));
    }
    if (has_taken(kLongestCall)) {
        scheduler_.fail(
            "its program has not returned for 120 simulated seconds: in place of a call or a loop that waits, check "
            "once in each step");
        // A loop that only polls may not notice that its engine has stopped, and would hang without a word.
        std::fputs((scheduler_.failure() + '\n').c_str(), stderr);
        engine_ ? engine_->request_stop() : void();
        kill_engine();
    }
    return is_ready;
}

WaitResult Machine::wait(std::chrono::nanoseconds timeout) {
    const Time until = timeout.count() < 0 ? Time::never() : scheduler_.now() + Duration::ns(timeout.count());
    if (std::exchange(round_.may_skip_wait, false)) {
        round_.waits_until = until;
        return {round_.has_timed_out ? WaitStatus::timed_out : WaitStatus::ready};
    }
    round_.idle_polls = 0;
    block(std::min({until, timer_, scheduler_.now() + kLongestCall}), [this] { return has_work(); });
    if (!sleep(wake_up_time(scheduler_))) {
        return {WaitStatus::failed, {Error::Kind::misuse, scheduler_.failure()}};
    }
    return {has_work() ? WaitStatus::ready : WaitStatus::timed_out};
}

bool Machine::sleep(Duration time) {
    block(scheduler_.now() + time, [] { return false; });
    return scheduler_.failure().empty();
}

void Machine::after_poll(bool had_items) {
    constexpr std::int64_t kFreePolls = 8;
    round_.heeds_work = true;
    round_.had_items = round_.had_items || had_items;
    round_.idle_polls = had_items ? 0 : round_.idle_polls + 1;
    if (round_.idle_polls > kFreePolls) {  // it waits by polling, as a stop does
        sleep(std::min(Duration::us(round_.idle_polls), kStepEvery));
    }
}

}  // namespace bowline::simulated
