#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "bowline/result.hpp"
#include "protocol/wire/group.hpp"
#include "testing/scheduler.hpp"

namespace bowline::simulated {

/// The names and addresses in a world's network, and the faults of its links.
class Links final : private sim::FrameSink {
public:
    static constexpr NodeId kAny = sim::kNoNode;
    static constexpr std::uint16_t kPort = sim::Station().port;
    static constexpr std::uint32_t kMtuMax = 1500;

    /// Changes one direction. A later rule overrides what it has a value for.
    struct Rule {
        NodeId from = kAny;
        NodeId to = kAny;
        bool cuts = false;
        std::optional<sim::Ppm> loss = {};
        std::optional<Duration> delay = {};
        std::optional<Duration> jitter = {};
        std::uint64_t fault = 0;  ///< the random fault that it belongs to; 0: the test has set it
    };

    explicit Links(sim::Network& network);
    virtual ~Links() = default;

    /// Gives a node's name an address, unless it has one. The node need not have started.
    Result<NodeId> add_node(const std::string& name);
    /// A node, `etcd`, `datagrams` or `*`.
    [[nodiscard]] Result<NodeId> find(const std::string& name) const;

    void add(const Rule& rule);
    void add_both_ways(Rule rule);
    /// Without a `fault`, it removes all rules.
    void remove(std::optional<std::uint64_t> fault);

    /// The multicast group that stands in for an ingest's line. `line` is valid.
    protocol::wire::UdpAddress add_line(const std::string& line);
    Result<void> send_datagram(const std::string& line, std::span<const std::byte> payload);

private:
    void on_frame(std::span<const std::byte> /*frame*/) override {}  // for a node that has never started
    void apply(const Rule& rule);
    void apply_all();

    sim::Network& network_;
    std::vector<std::string> names_ = {"etcd", "datagrams"};  ///< by NodeId
    std::vector<Rule> rules_;
    std::map<std::string, protocol::wire::UdpAddress> lines_;
};

}  // namespace bowline::simulated
