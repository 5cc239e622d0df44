#include "dataplane/udp/netlink.hpp"

#include <sys/socket.h>

namespace bowline::dataplane::udp {
namespace {

struct AttributeSearch {
    std::uint16_t type = 0;
    const nlattr* found = nullptr;

    static int visit(const nlattr* attribute, void* context) {
        AttributeSearch& search = *static_cast<AttributeSearch*>(context);
        if (mnl_attr_get_type(attribute) != search.type) {
            return MNL_CB_OK;
        }
        search.found = attribute;
        return MNL_CB_STOP;
    }
};

}  // namespace

os::Descriptor open_netlink() {
    return os::Descriptor(socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE));
}

NetlinkQuery::NetlinkQuery(std::uint16_t type, std::size_t header_bytes)
    : header_bytes_(static_cast<unsigned>(header_bytes)) {
    nlmsghdr* const question = mnl_nlmsg_put_header(message());
    question->nlmsg_type = type;
    question->nlmsg_flags = NLM_F_REQUEST;
    mnl_nlmsg_put_extra_header(question, header_bytes);
}

/// The kernel has answered by the time that send() returns.
bool NetlinkQuery::ask(const os::Descriptor& netlink) {
    const ssize_t bytes = send(netlink.get(), message(), message()->nlmsg_len, 0) > 0
                              ? recv(netlink.get(), message(), sizeof buffer_, 0)
                              : 0;
    return mnl_nlmsg_ok(message(), static_cast<int>(bytes)) && message()->nlmsg_type >= NLMSG_MIN_TYPE;
}

const nlattr* NetlinkQuery::attribute(std::uint16_t type) const {
    AttributeSearch search{.type = type};
    mnl_attr_parse(buffer_.data(), header_bytes_, AttributeSearch::visit, &search);
    return search.found;
}

const nlattr* NetlinkQuery::attribute_in(const nlattr* nest, std::uint16_t type) {
    AttributeSearch search{.type = type};
    if (nest != nullptr) {
        mnl_attr_parse_nested(nest, AttributeSearch::visit, &search);
    }
    return search.found;
}

}  // namespace bowline::dataplane::udp
