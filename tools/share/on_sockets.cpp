// `bowline share --device udp`.
#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <sys/epoll.h>

#include "dataplane/host/greeting.hpp"
#include "dataplane/host/listeners.hpp"
#include "dataplane/host/routes.hpp"
#include "dataplane/udp/udp_transport.hpp"
#include "os/descriptor.hpp"
#include "protocol/wire/kernel_mac.hpp"
#include "tools/cli/errors.hpp"
#include "tools/share/feed_sockets.hpp"
#include "tools/share/group_sockets.hpp"
#include "tools/share/member_sockets.hpp"
#include "tools/share/options.hpp"
#include "tools/share/sharer.hpp"

namespace bowline::tools {

namespace {

class MemberSocketsAlarm final : public dataplane::DeviceAlarm {
public:
    MemberSocketsAlarm(const MemberSockets& sockets, int epoll) : sockets_(sockets) {
        epoll_event event{.events = EPOLLIN, .data = {}};
        wakes_ = epoll_ctl(epoll, EPOLL_CTL_ADD, sockets.descriptor(), &event) == 0;
    }

    bool arm() override { return wakes_ && !sockets_.has_parked(); }
    void disarm() override {}
    [[nodiscard]] bool may_take_packets() const override { return true; }

private:
    const MemberSockets& sockets_;
    bool wakes_ = false;
};

/// See Sharer. Opens and closes the sockets that its port uses.
class SocketUplink {
public:
    using Port = MemberSockets;

    SocketUplink(const dataplane::DeviceSpec& spec, const ShareOptions& options, const Config& config,
                 dataplane::PacketPool& pool, os::Descriptor epoll)
        : spec_(spec),
          mtu_(options.mtu),
          port_(pool, std::move(epoll)),
          groups_(port_, socket_options(spec, options_at({}, static_cast<std::uint16_t>(options.multicast_port)))),
          feeds_(port_, socket_options(spec, options_at({}, 0)),
                 dataplane::udp::line_rmem_bytes(config.rx_descriptors, mtu_)) {}

    [[nodiscard]] std::span<Port> ports() { return {&port_, 1}; }
    [[nodiscard]] std::uint32_t mtu() const { return mtu_; }
    [[nodiscard]] static dataplane::LinkStatus link() {
        return {.up = true, .mac = protocol::wire::kOwnMac.bytes, .epoch = 1, .reopened = 0, .trouble = {}};
    }
    [[nodiscard]] static std::unique_ptr<dataplane::PortThread> enter_thread() { return nullptr; }
    [[nodiscard]] std::unique_ptr<dataplane::DeviceAlarm> make_alarm(int epoll) const {
        return std::make_unique<MemberSocketsAlarm>(port_, epoll);
    }
    [[nodiscard]] std::uint64_t unsent() const { return port_.unsent() + refused_; }
    [[nodiscard]] std::uint64_t missed() const { return feeds_.missed(); }

    void add(const dataplane::host::Routes::Route& route) {
        auto& [endpoint, member] = *members_.try_emplace({route.ip, route.port}).first;
        member.links.insert(route.link);
        if (member.socket == nullptr) {
            open(endpoint, member);
        }
    }

    void remove(std::uint32_t link) {
        for (auto at = members_.begin(); at != members_.end();) {
            if (Member& member = at->second; member.links.erase(link) == 0 || !member.links.empty()) {
                ++at;
                continue;
            }
            port_.erase(at->first);
            count_refused(at->second);
            at = members_.erase(at);
        }
    }

    static void on_line(std::uint16_t /*port*/) {}
    void listen(std::vector<dataplane::host::Listeners::Listener> listeners) {
        listeners_ = std::move(listeners);
        join_groups();
    }

    std::vector<std::string> tend() {
        if (const auto now = std::chrono::steady_clock::now(); now - tended_at_ >= std::chrono::seconds(1)) {
            tended_at_ = now;
            for (auto& [endpoint, member] : members_) {
                member.socket != nullptr ? take_news(endpoint, member) : open(endpoint, member);
                count_refused(member);
            }
            join_groups();
        }
        return std::exchange(warnings_, {});
    }

private:
    struct Member {
        std::set<std::uint32_t> links;  ///< two, while a process that has restarted is ahead of its old link's end
        std::unique_ptr<dataplane::udp::UdpTransport> socket;
        std::string failure;        ///< the last that was told
        std::uint64_t refused = 0;  ///< the socket's part of `refused_`
    };

    /// Its packets come from the port's pool, not its own.
    [[nodiscard]] dataplane::udp::Options options_at(protocol::wire::IpAddress address, std::uint16_t port) const {
        return {.addresses = {address},
                .port = port,
                .mtu = mtu_,
                .queues = 1,
                .pool_packets = 1,
                .window_pkts = Config().window,
                .group_ranges = {dataplane::udp::GroupRange::all_like(address)}};
    }

    /// Each on the interface through which its member would send to it.
    void join_groups() {
        std::multimap<std::uint32_t, const dataplane::udp::GroupRoutes*> routes;  // by link
        for (const auto& [endpoint, member] : members_) {
            for (const std::uint32_t link : member.links) {
                if (member.socket != nullptr) {
                    routes.emplace(link, &member.socket->group_routes());
                }
            }
        }
        std::set<dataplane::udp::Membership> wanted;
        FeedSockets::Wanted lines;
        for (const dataplane::host::Listeners::Listener& listener : listeners_) {
            if (listener.port != 0) {
                want_line(listener, lines);
                continue;
            }
            for (auto [at, end] = routes.equal_range(listener.link); at != end; ++at) {
                if (const int interface = at->second->interface_of(listener.group); interface != 0) {
                    wanted.insert({listener.group, interface});
                }
            }
        }
        for (std::string& line : groups_.set(wanted)) {
            warnings_.push_back(std::move(line));
        }
        std::ranges::move(feeds_.set(lines), std::back_inserter(warnings_));
    }

    void want_line(const dataplane::host::Listeners::Listener& listener, FeedSockets::Wanted& lines) const {
        for (const auto& [endpoint, member] : members_) {
            if (member.links.contains(listener.link) && endpoint.first.is_v6() == listener.group.is_v6() &&
                !members_.contains({listener.group, listener.port})) {
                lines[{listener.group, listener.port}].insert({listener.source, endpoint.first});
            }
        }
    }

    void open(const Port::Endpoint& endpoint, Member& member) {
        auto opened = dataplane::udp::UdpTransport::open(spec_, options_at(endpoint.first, endpoint.second));
        const bool is_set = port_.set(endpoint, opened ? (*opened)->queue(0) : nullptr);
        if (opened && is_set) {
            member.socket = *std::move(opened);
            return take_news(endpoint, member);
        }
        const std::string failure = opened ? os::explain_errno(errno) : opened.error().message;
        if (std::exchange(member.failure, failure) != failure) {
            warn(endpoint, failure + "; it is tried again every second");
        }
    }

    void take_news(const Port::Endpoint& endpoint, const Member& member) {
        for (const std::string& line : member.socket->take_news()) {
            warn(endpoint, line);
        }
    }

    void count_refused(Member& member) {
        const std::uint64_t refused = member.socket != nullptr ? member.socket->stats().tx_errors : 0;
        refused_ += refused - std::exchange(member.refused, refused);
    }

    void warn(const Port::Endpoint& endpoint, const std::string& text) {
        warnings_.push_back(dataplane::host::socket_name(endpoint.first, endpoint.second) + ": " + text);
    }

    const dataplane::DeviceSpec& spec_;
    std::uint32_t mtu_;
    std::map<Port::Endpoint, Member> members_;
    Port port_;
    GroupSockets groups_;
    FeedSockets feeds_;
    std::vector<dataplane::host::Listeners::Listener> listeners_;
    std::vector<std::string> warnings_;
    std::chrono::steady_clock::time_point tended_at_;
    std::uint64_t refused_ = 0;  ///< datagrams that the kernel would not send
};

}  // namespace

Result<void> share_sockets(const ShareOptions& options, const dataplane::DeviceSpec& spec, const Config& config) {
    const std::uint32_t packets = Sharer<SocketUplink>::backlog_packets(config) + 256;
    constexpr std::uint32_t kBeyondMtu =
        dataplane::kTxHeadroom + protocol::wire::kEthernetBytes + protocol::wire::kVlanBytes;
    const auto pool = dataplane::PacketPool::make(packets, options.mtu + kBeyondMtu, 1);
    if (!pool) {
        return pool.error();
    }
    os::Descriptor epoll(epoll_create1(EPOLL_CLOEXEC));
    if (!epoll) {
        return system_error(os::explain_errno(errno));
    }
    SocketUplink uplink(spec, options, config, **pool, std::move(epoll));
    return Sharer<SocketUplink>::run(uplink, options, config);
}

}  // namespace bowline::tools
