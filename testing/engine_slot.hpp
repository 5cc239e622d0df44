#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "testing/device.hpp"
#include "testing/etcd.hpp"
#include "testing/links.hpp"

namespace bowline::simulated {

/// A Machine as the engine of one name sees it, with that engine's address, device and timer. It lasts across restarts.
class EngineSlot final : public engine::SimulatedMachine, private sim::FrameSink {
public:
    /// `id` is from Links::add_engine().
    EngineSlot(Machine& machine, Scheduler& scheduler, Links& links, Etcd& etcd, std::string name, NodeId id);
    virtual ~EngineSlot() { links_.remove_engine(id_); }
    EngineSlot(const EngineSlot&) = delete;
    EngineSlot& operator=(const EngineSlot&) = delete;

    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] bool is_running() const { return controls_.has_value(); }
    /// While it is running.
    [[nodiscard]] const Controls& controls() const { return *controls_; }
    /// Whether a wait would return.
    [[nodiscard]] bool has_work() const;
    [[nodiscard]] Time timer() const { return timer_; }

    /// In dedicated mode, the worker goes on beside a slow or stuck program. This is the time of its next such turn.
    [[nodiscard]] Time next_workers_turn() const;
    void turn_worker();
    /// What such a worker does while the program stands still inside a step.
    void transmit();
    /// Answers an operator, while the world runs.
    std::string answer(const std::string& request);
    void disconnect();
    void kill();

    bool may_skip_wait = false;  ///< the world has waited before this step
    bool heeds_work = false;     ///< the program has polled it, so new work brings the next step forward

    // — for the engine —

    Result<SimulatedMachine*> place_engine(const std::string& name) override;
    Result<Config> adapt(const Config& config) override;
    Result<SimulatedMachine::Device> open_device(const Config& config, std::uint32_t pool_packets) override;
    [[nodiscard]] bool has_automatic_congestion() const override { return has_automatic_congestion_; }
    [[nodiscard]] bool is_in_host_group() const override { return is_in_host_group_; }
    Result<void> expect_peer(const std::string& name) override;
    std::shared_ptr<journal::Disk> disk() override;
    std::unique_ptr<engine::RecordStore> open_record_store(const Config& config) override;
    std::unique_ptr<engine::MemberStore> open_member_store(const Config& config, control::MemberEntry self,
                                                           std::function<void()> has_entries) override;
    void add(engine::Task& task) override;
    void remove(engine::Task& task) override;
    void on_started(Controls controls) override;
    void on_stopped() override;
    void crash_point(const char* name) override;
    void clear_timer() override { timer_ = Time::never(); }
    void set_timer(Duration after) override { timer_ = earlier(timer_, scheduler_.now() + after); }
    WaitResult wait(std::chrono::nanoseconds timeout) override;
    bool sleep(Duration time) override;
    void sleep_beside_program(Duration time) override;
    void after_poll(bool had_items) override;

private:
    void on_frame(std::span<const std::byte> frame) override;
    [[nodiscard]] bool reaches_etcd() const;

    Machine& machine_;
    Scheduler& scheduler_;
    Links& links_;
    Etcd& etcd_;
    const std::string name_;
    const NodeId id_;
    bool has_automatic_congestion_ = false;
    bool is_in_host_group_ = false;
    bool is_dedicated_ = false;
    std::optional<Controls> controls_;
    simulated::Device* device_ = nullptr;
    Time timer_ = Time::never();
    Time workers_turn_;  ///< the latest
};

}  // namespace bowline::simulated
