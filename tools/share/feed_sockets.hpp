#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/udp/line_sockets.hpp"
#include "dataplane/udp/queue.hpp"
#include "dataplane/udp/socket.hpp"
#include "tools/share/member_sockets.hpp"

namespace bowline::tools {

/// The sockets on which `bowline share --device udp` hears the lines of its members' ingests, once for all of them.
///
/// Thread: the control thread of `share`.
class FeedSockets {
public:
    /// The source that is wanted, which may be unspecified, and the address of the member that wants it.
    using Wish = std::pair<protocol::wire::IpAddress, protocol::wire::IpAddress>;
    using Wanted = std::map<MemberSockets::Endpoint, std::set<Wish>>;

    /// `port` reads the sockets, and outlives this object.
    FeedSockets(MemberSockets& port, dataplane::udp::SocketOptions options, std::uint64_t buffer_bytes)
        : port_(port), options_(std::move(options)) {
        options_.line_buffer_bytes = buffer_bytes;
    }

    /// Closes the others, and tries those again that have been refused. Returns warnings.
    [[nodiscard]] std::vector<std::string> set(const Wanted& wanted);
    /// The datagrams that the sockets have dropped.
    [[nodiscard]] std::uint64_t missed() const;

private:
    struct Feed {
        std::unique_ptr<dataplane::udp::Queue> queue;
        dataplane::udp::LineMemberships memberships;
        std::set<Wish> joined;
        std::string failure;  ///< the last that was told
    };

    /// Returns what has failed, if anything.
    [[nodiscard]] std::string open(const MemberSockets::Endpoint& endpoint, Feed& feed);

    MemberSockets& port_;
    dataplane::udp::SocketOptions options_;
    std::map<MemberSockets::Endpoint, Feed> feeds_;
    std::uint64_t missed_by_closed_ = 0;
    std::set<std::string> told_remedies_;
};

}  // namespace bowline::tools
