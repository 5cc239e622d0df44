#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/bond/monitor.hpp"
#include "dataplane/dpdk/bond/bond_queue.hpp"
#include "dataplane/dpdk/device_keeper.hpp"
#include "dataplane/dpdk/keeper.hpp"

namespace bowline::dataplane::dpdk {

/// An active-backup bond (docs/adr/0034-a-bond-is-two-devices.md). Each member is a device of its own, with its own
/// MAC address, filters and recovery, and both have one pool. Workers use a third port, whose bursts are BondQueue's.
/// A bond::Monitor decides which member is active.
class BondKeeper final : public Keeper {
public:
    BondKeeper() = default;
    ~BondKeeper() override { close(); }
    BondKeeper(const BondKeeper&) = delete;
    BondKeeper& operator=(const BondKeeper&) = delete;

    Result<void> open(const DeviceSpec& spec, const DeviceOptions& options) override;
    void close() final;
    std::chrono::milliseconds step() override;
    std::size_t sort_by_sender(std::uint16_t udp_port, std::vector<Steering> rules) override;
    Result<void> take_from_kernel(const std::vector<UdpEndpoint>& endpoints) override;
    void join_groups() override;
    Result<void> set_tap(FrameTap* tap) override { return front_->set_tap(tap); }
    [[nodiscard]] const DriverPort& port() const override { return *front_; }

    [[nodiscard]] LinkStatus status() const override;
    [[nodiscard]] DeviceStats stats() const override;
    [[nodiscard]] const RxTimestamps& timestamps() const override { return members_[state_.active].timestamps(); }
    [[nodiscard]] std::vector<std::string> take_news() override;
    [[nodiscard]] bool want_groups(std::span<const protocol::wire::Group> groups) override;
    /// See Transport::switch_over().
    Result<void> switch_over(std::string_view name, bool is_forced);
    /// See Device::pair_copies().
    void pair_copies(std::uint16_t udp_port);

private:
    Result<void> open_front(const DeviceOptions& options, std::uint32_t arp_rate_max);
    void follow_links(protocol::Time now);
    void probe(protocol::Time now);
    void age_copies(protocol::Time now);
    [[nodiscard]] std::array<bool, bond::kMembers> find_overruns();
    // With the lock held.
    void publish();
    [[nodiscard]] bool follow_paths();
    void follow_waiting_arp();
    void tell(std::string line);

    BondState state_;
    DeviceSpec spec_;
    std::array<DeviceKeeper, bond::kMembers> members_;  ///< the first owns the pool
    std::optional<DriverPort> front_;
    std::deque<BondQueue> queues_;
    std::vector<void*> queue_addresses_;
    std::vector<UdpEndpoint> endpoints_;
    std::array<std::uint64_t, bond::kMembers> drops_{};  ///< at the last find_overruns()
    bool were_probes_out_ = true;                        ///< at the last step
    protocol::Time age_copies_at_;

    mutable std::mutex mutex_;  ///< guards the rest
    std::optional<bond::Monitor> monitor_;
    std::array<LinkStatus, bond::kMembers> links_;
    std::array<bond::Path, bond::kMembers> told_paths_{};
    bool has_told_separate_ = false;
    bool has_told_waiting_arp_ = false;
    std::uint64_t member_epochs_ = 0;  ///< their sum at the last look
    LinkStatus published_;
    std::vector<std::string> news_;
};

}  // namespace bowline::dataplane::dpdk
