#include "testing/engine_slot.hpp"

#include <utility>

#include <fmt/format.h>

#include "engine/config/device.hpp"
#include "engine/errors.hpp"
#include "protocol/printable.hpp"
#include "testing/machine.hpp"
#include "testing/scoped.hpp"
#include "testing/stand_ins.hpp"

namespace bowline::simulated {

EngineSlot::EngineSlot(Machine& machine, Scheduler& scheduler, Links& links, Etcd& etcd, std::string name, NodeId id)
    : machine_(machine), scheduler_(scheduler), links_(links), etcd_(etcd), name_(std::move(name)), id_(id) {
    scheduler_.network().attach(id_, *this);
}

bool EngineSlot::has_work() const {
    return !controls_ || !controls_->alarm->armed() || timer_ <= scheduler_.now() ||
           (device_ != nullptr && device_->has_received());
}

Time EngineSlot::next_workers_turn() const {
    if (!is_dedicated_ || !controls_ || device_ == nullptr || machine_.impairments().step_time.ns() == 0) {
        return Time::never();
    }
    return workers_turn_ + (device_->has_received() ? Duration::us(50) : Duration::ms(1));
}

void EngineSlot::turn_worker() {
    workers_turn_ = scheduler_.now();
    controls_->turn_worker();
}

void EngineSlot::transmit() {
    if (is_dedicated_ && controls_) {
        controls_->transmit();
    }
}

std::string EngineSlot::answer(const std::string& request) {
    scheduler_.note(name_ + " gets the command " + protocol::printable(request.substr(0, 200)));
    const Scoped current(scheduler_.current, &machine_);
    const Controls kept = *controls_;  // the engine may stop meanwhile
    const std::uint64_t crashes = machine_.crashes();
    const std::string text = kept.answer(request);
    // The answer may have come from the rest of a step.
    return machine_.crashes() == crashes
               ? text
               : R"({"ok":false,"kind":"system","error":"the node has crashed before it has answered"})";
}

void EngineSlot::disconnect() {
    if (device_ != nullptr) {
        std::exchange(device_, nullptr)->disconnect();
    }
}

void EngineSlot::kill() {
    if (const std::optional<Controls> last = std::exchange(controls_, std::nullopt)) {
        last->kill();
    }
}

void EngineSlot::on_frame(std::span<const std::byte> frame) {
    if (device_ != nullptr) {
        const Scoped current(scheduler_.current, &machine_);
        device_->receive(frame, scheduler_.unix_time_ns());
        machine_.plan();
    }
}

// — for the engine —

Result<engine::SimulatedMachine*> EngineSlot::place_engine(const std::string& name) {
    return machine_.place_engine(name);
}

Result<Config> EngineSlot::adapt(const Config& config) {
    if (config.name != name_) {
        return engine::usage_error(fmt::format(
            "key 'name': is '{}', but this is the world's node '{}': give both one name", config.name, name_));
    }
    Result<Config> adapted = with_stand_ins(config, links_);
    BOWLINE_TRY(adapted);
    if (!is_running()) {
        is_in_host_group_ = engine::views_of(config) == Config::Views::host;
        has_automatic_congestion_ = config.congestion == Config::Congestion::auto_;
        is_dedicated_ = config.mode == Config::Mode::dedicated;
    }
    adapted->on_log = [this, programs = config.on_log](Config::LogLevel level, std::string_view line) {
        if (machine_.is_up()) {
            machine_.log((name_ != machine_.name() ? name_ + ": " : "") + std::string(line));
            programs ? programs(level, line) : void();
        }
    };
    return adapted;
}

Result<engine::SimulatedMachine::Device> EngineSlot::open_device(const Config& config, std::uint32_t pool_packets) {
    constexpr std::uint16_t kCaches = 3;  // of the worker, its dry runs and the device
    auto pool = dataplane::PacketPool::make(pool_packets, sim::Network::kFrameBytesMax, kCaches);
    BOWLINE_TRY(pool);
    const auto transmit = [this](std::span<const std::byte> frame) {
        crash_point("transmit");
        if (machine_.is_up()) {
            links_.transmit(id_, frame);
        }
    };
    auto device = std::make_unique<simulated::Device>(scheduler_.network(), id_, config, *std::move(pool), transmit);
    device_ = device.get();
    return SimulatedMachine::Device{std::move(device), &device_->pool(), device_};
}

Result<void> EngineSlot::expect_peer(const std::string& name) {
    if (is_in_host_group_) {
        const Result<NodeId> peer = links_.add_node(name);
        BOWLINE_TRY(peer);
        etcd_.expect(name_, {.name = name, .ip = sim::Network::ip_of(*peer), .port = Links::kPort});
    }
    return {};
}

std::shared_ptr<journal::Disk> EngineSlot::disk() { return machine_.disk(); }

bool EngineSlot::reaches_etcd() const {
    return machine_.state() == Machine::State::running && !scheduler_.network().link(id_, kEtcd).cut;
}

std::unique_ptr<engine::RecordStore> EngineSlot::open_record_store(const Config& config) {
    return etcd_.open_records(config, [this] { return reaches_etcd(); });
}

std::unique_ptr<engine::MemberStore> EngineSlot::open_member_store(const Config& config, control::MemberEntry self,
                                                                   std::function<void()> has_entries) {
    return etcd_.open_members(config, std::move(self), std::move(has_entries), [this] { return reaches_etcd(); });
}

void EngineSlot::add(engine::Task& task) { machine_.tasks().add(task); }

void EngineSlot::remove(engine::Task& task) { machine_.tasks().remove(task); }

void EngineSlot::on_started(Controls controls) {
    controls_ = std::move(controls);
    claimed.clear();
    if (machine_.impairments().watches_sends()) {
        controls_->watch_sends();
    }
}

void EngineSlot::on_stopped() {
    controls_.reset();
    disconnect();
}

void EngineSlot::crash_point(const char* name) { machine_.crash_point(name); }

WaitResult EngineSlot::wait(std::chrono::nanoseconds timeout) {
    crash_point("wait");
    return machine_.wait(*this, timeout.count() < 0 ? Duration::max() : Duration::ns(timeout.count()));
}

bool EngineSlot::sleep(Duration time) { return machine_.sleep(time); }

void EngineSlot::sleep_beside_program(Duration time) {
    const Scoped<Machine*> current(scheduler_.current, nullptr);
    scheduler_.run(scheduler_.now() + time, [] { return false; });
}

void EngineSlot::after_poll(bool had_items) {
    crash_point("poll");
    heeds_work = true;
    machine_.after_poll(*this, had_items);
}

}  // namespace bowline::simulated
