#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "bowline/result.hpp"
#include "protocol/wire/group.hpp"
#include "testing/addresses.hpp"
#include "testing/slow_links.hpp"

namespace bowline::simulated {

/// A world's network: each link has its latest settings, made worse by the other open faults.
class Links final : private sim::FrameSink {
public:
    static constexpr std::uint16_t kPort = sim::Station().port;
    static constexpr std::uint32_t kMtuMax = 1500;

    /// Changes one direction. A later setting overrides what it has a value for.
    struct Setting {
        Names from;
        Names to;
        std::optional<double> loss = {};
        std::optional<Duration> delay = {};
        std::optional<Duration> jitter = {};
        FaultId fault = 0;  ///< 0: the test has set it
    };

    explicit Links(Scheduler& scheduler);
    virtual ~Links() = default;

    /// Gives a node's name an address, unless it has one. The node need not have started.
    Result<NodeId> add_node(const std::string& name);
    /// The same for an engine that runs on `node`, until remove_engine().
    Result<NodeId> add_engine(const std::string& name, const std::string& node);
    void remove_engine(NodeId engine);
    /// Fails unless each name is a node, `etcd`, `datagrams` or `*`.
    [[nodiscard]] Result<void> check(const Names& names) const;
    /// Fails if that fault can affect nothing. A partition always passes, since partition() accepts any two sides.
    [[nodiscard]] Result<void> check_effect(const Fault& fault) const;

    void set(const Setting& setting);
    /// Removes all settings and faults.
    void clear();
    /// `is_setting`: a loss or a delay replaces that of the link, even if that is worse.
    void add_fault(FaultId id, const Fault& fault, bool is_setting);
    void remove_fault(FaultId id);
    /// How many packets that fault's buffer had no room for.
    [[nodiscard]] std::uint64_t dropped(FaultId id) const { return slow_links_.dropped(id); }

    void transmit(NodeId from, std::span<const std::byte> frame) { slow_links_.transmit(from, frame); }

    /// The multicast group that stands in for an ingest's line. `line` is valid.
    protocol::wire::UdpAddress add_line(const std::string& line);
    Result<void> send_datagram(const std::string& line, std::span<const std::byte> payload);

private:
    void on_frame(std::span<const std::byte> /*frame*/) override {}  // for a node that has never started
    [[nodiscard]] bool affects(const Fault& fault, NodeId from, NodeId to) const;
    [[nodiscard]] sim::Link link_between(NodeId from, NodeId to) const;
    void update_both_ways(NodeId one, NodeId other);
    void update_links_of(NodeId node);
    void update_links_between(const Names& these, const Names& those);

    sim::Network& network_;
    Addresses addresses_;
    std::vector<Setting> settings_;
    std::map<FaultId, Fault> faults_;  ///< apart from settings and slow links
    SlowLinks slow_links_;
    std::map<std::string, protocol::wire::UdpAddress> lines_;
};

}  // namespace bowline::simulated
