#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/any_port.hpp"
#include "dataplane/device/device_spec.hpp"
#include "dataplane/frame_tap.hpp"
#include "dataplane/ingest/line.hpp"
#include "dataplane/pool/packet_pool.hpp"
#include "dataplane/transport.hpp"
#include "dataplane/udp/group_routes.hpp"
#include "dataplane/udp/line_sockets.hpp"
#include "dataplane/udp/memberships.hpp"
#include "dataplane/udp/queue.hpp"
#include "dataplane/udp/send_news.hpp"
#include "dataplane/udp/socket.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/group.hpp"

namespace bowline::dataplane::udp {

struct Options {
    std::vector<protocol::wire::IpAddress> addresses;  ///< one of each family at most; unspecified: all of that family
    std::uint16_t port = 0;                            ///< 0: the kernel chooses
    std::uint32_t mtu = 1500;
    std::uint16_t queues = 1;
    std::uint32_t pool_packets = 0;
    std::uint32_t window_pkts = 0;              ///< of one peer; the sockets' buffers are sized for it
    std::vector<GroupRange> group_ranges = {};  ///< the multicast groups that it may send to, or join
    std::uint16_t group_port = 0;               ///< at which it hears those that it joins; 0: it joins none
    bool arrival_times = false;                 ///< see PoolCache::arrival_ns()
    std::vector<ingest::Line> lines = {};       ///< of ingests; their datagrams arrive on the first queue
    std::uint32_t line_pkts = 0;                ///< see line_rmem_bytes()
};

/// What the sockets of a transport are opened with.
[[nodiscard]] SocketOptions socket_options(const DeviceSpec& spec, const Options& options);

/// Device `udp`: kernel sockets, which need no privilege. The kernel routes and resolves, so a frame's Ethernet, IP and
/// UDP headers only carry addresses between the worker and its UdpPort.
class UdpTransport final : public Transport {
public:
    static Result<std::unique_ptr<UdpTransport>> open(const DeviceSpec& spec, const Options& options);

    [[nodiscard]] PacketPool& pool() { return *pool_; }
    [[nodiscard]] Queue* queue(std::uint16_t index) { return queues_[index].get(); }
    [[nodiscard]] std::uint16_t port() const { return queues_.front()->sockets().front().port; }

    [[nodiscard]] const TransportInfo& info() const override { return info_; }
    /// Up while the machine has one of the node's addresses.
    [[nodiscard]] LinkStatus link() const override;
    [[nodiscard]] std::vector<std::string> take_news() override;
    void trim() override { pool_->trim(); }
    [[nodiscard]] DeviceStats stats() const override;
    [[nodiscard]] std::map<std::string, std::uint64_t> missed_by_line() const override;
    [[nodiscard]] std::unique_ptr<AnyPort> make_port(std::uint16_t queue) override;
    [[nodiscard]] std::unique_ptr<DeviceAlarm> make_alarm(int epoll) override;
    Result<void> set_tap(FrameTap* tap) override;
    /// Their packets arrive on the first queue, if they come to `group_port`. take_news() keeps them joined.
    void set_groups(std::span<const protocol::wire::Group> groups) override;
    [[nodiscard]] const GroupRoutes& group_routes() const { return group_routes_; }

private:
    struct OwnAddress {
        protocol::wire::IpAddress address;
        bool is_there = true;
        bool told_is_there = true;  ///< what the news have last said
    };
    /// What the kernel has been asked.
    struct Known {
        std::vector<OwnAddress> addresses;
        std::chrono::steady_clock::time_point addresses_at;
        std::uint64_t epoch = 1;
        std::uint64_t drops = 0;
    };

    explicit UdpTransport(const Options& options) : group_routes_(options.group_ranges, options.addresses) {}
    void add_group_sockets(std::vector<Socket>& sockets, SocketOptions options, std::uint16_t port);
    void describe(const DeviceSpec& spec, const Options& options);
    /// Needs `mutex_`.
    void look_for_addresses() const;
    /// Likewise, as the next.
    void follow_group_routes();
    void join_groups(std::span<const protocol::wire::Group> groups);

    TransportInfo info_;
    std::unique_ptr<PacketPool> pool_;
    GroupRoutes group_routes_;
    std::vector<std::unique_ptr<Queue>> queues_;
    SendNews send_news_;
    mutable std::mutex mutex_;
    mutable Known known_;
    std::vector<protocol::wire::Group> groups_;
    std::vector<Memberships> memberships_;  ///< for each socket that hears groups
    LineMemberships line_memberships_;
    std::vector<std::string> group_news_;
    std::chrono::steady_clock::time_point group_routes_at_;
    std::uint64_t group_epoch_ = 1;  ///< in which the groups were joined
};

}  // namespace bowline::dataplane::udp
