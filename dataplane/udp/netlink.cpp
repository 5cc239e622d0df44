#include "dataplane/udp/netlink.hpp"

#include <algorithm>

#include <sys/socket.h>

#include "protocol/check.hpp"

namespace bowline::dataplane::udp {
namespace {

constexpr std::size_t netlink_padded(std::size_t bytes) {
    return (bytes + NLA_ALIGNTO - 1) / NLA_ALIGNTO * NLA_ALIGNTO;
}

}  // namespace

os::Descriptor open_netlink() {
    return os::Descriptor(socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE));
}

NetlinkValue NetlinkValue::attribute(std::uint16_t type) const {
    nlattr head{};
    for (std::size_t at = 0; at + sizeof head <= bytes.size(); at += netlink_padded(head.nla_len)) {
        std::memcpy(&head, &bytes[at], sizeof head);
        if (head.nla_len < sizeof head || head.nla_len > bytes.size() - at) {
            break;
        }
        if ((head.nla_type & NLA_TYPE_MASK) == type) {
            return {bytes.subspan(at + sizeof head, head.nla_len - sizeof head)};
        }
    }
    return {};
}

std::string NetlinkValue::text() const {
    const std::span characters(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    return {characters.begin(), std::ranges::find(characters, '\0')};
}

NetlinkQuery::NetlinkQuery(std::uint16_t type, std::size_t header_bytes)
    : header_bytes_(netlink_padded(header_bytes)), payload_bytes_(header_bytes_) {
    message_.head.nlmsg_type = type;
    message_.head.nlmsg_flags = NLM_F_REQUEST;
}

void NetlinkQuery::add_attribute(std::uint16_t type, std::span<const std::byte> value) {
    const std::span room = std::span(message_.payload).subspan(payload_bytes_);
    BOWLINE_CHECK(sizeof(nlattr) + value.size() <= room.size());
    const nlattr head{.nla_len = static_cast<std::uint16_t>(sizeof(nlattr) + value.size()), .nla_type = type};
    std::memcpy(room.data(), &head, sizeof head);
    std::ranges::copy(value, room.subspan(sizeof head).begin());
    payload_bytes_ += netlink_padded(head.nla_len);
}

/// The kernel has answered by the time that send() returns.
bool NetlinkQuery::ask(const os::Descriptor& netlink) {
    nlmsghdr& head = message_.head;
    head.nlmsg_len = static_cast<std::uint32_t>(sizeof head + payload_bytes_);
    const ssize_t bytes =
        send(netlink.get(), &message_, head.nlmsg_len, 0) > 0 ? recv(netlink.get(), &message_, sizeof message_, 0) : 0;
    const bool is_answer = bytes >= static_cast<ssize_t>(head.nlmsg_len) &&
                           head.nlmsg_len >= sizeof head + header_bytes_ && head.nlmsg_type >= NLMSG_MIN_TYPE;
    payload_bytes_ = is_answer ? head.nlmsg_len - sizeof head : header_bytes_;
    return is_answer;
}

NetlinkValue NetlinkQuery::attribute(std::uint16_t type) const {
    return NetlinkValue{std::span(message_.payload).first(payload_bytes_).subspan(header_bytes_)}.attribute(type);
}

}  // namespace bowline::dataplane::udp
