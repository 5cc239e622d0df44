#include "dataplane/dpdk/kernel/generic_xdp.hpp"

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <span>
#include <string_view>
#include <vector>

#include <linux/bpf.h>
#include <linux/if_link.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace bowline::dataplane::dpdk {
namespace {

using NetlinkBytes = std::span<const char>;

/// What every request about an interface begins with (rtnetlink(7)), and the answer too.
struct LinkMessage {
    nlmsghdr header;
    ifinfomsg link;
};

template <typename Number>
Number number_in(NetlinkBytes bytes) {
    Number number{};
    if (bytes.size() >= sizeof(number)) {
        std::memcpy(&number, bytes.data(), sizeof(number));
    }
    return number;
}

/// The value of the attribute of this type; empty if there is none.
NetlinkBytes attribute_in(NetlinkBytes attributes, std::uint16_t type) {
    for (;;) {
        const auto head = number_in<nlattr>(attributes);
        if (head.nla_len < sizeof(head) || head.nla_len > attributes.size()) {
            return {};
        }
        if ((head.nla_type & NLA_TYPE_MASK) == type) {
            return attributes.subspan(sizeof(head), head.nla_len - sizeof(head));
        }
        attributes = attributes.subspan(std::min<std::size_t>((head.nla_len + 3U) & ~3U, attributes.size()));
    }
}

/// Sends a request that begins with `message`, and returns the attributes of the answer. Sets errno, to 0 on success.
std::vector<char> ask_about_link(const LinkMessage& message) {
    constexpr std::size_t kAnswerBytesMost = 32U << 10U;
    std::vector<char> answer(kAnswerBytesMost);
    const os::Descriptor route(socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE));
    // The kernel answers before send() returns, so no signal can interrupt recv().
    const ssize_t received = route && send(route.get(), &message, message.header.nlmsg_len, 0) >= 0
                                 ? recv(route.get(), answer.data(), answer.size(), 0)
                                 : -1;
    if (received < 0) {
        return {};
    }
    if (number_in<nlmsghdr>(answer).nlmsg_type == NLMSG_ERROR) {
        errno = -number_in<int>(NetlinkBytes(answer).subspan(sizeof(nlmsghdr)));
        return {};
    }
    errno = 0;
    return {answer.begin() + std::min<ssize_t>(received, sizeof(LinkMessage)), answer.begin() + received};
}

LinkMessage link_message(std::uint16_t type, std::uint16_t flags, std::uint32_t index, std::uint32_t bytes) {
    LinkMessage message{};
    message.header.nlmsg_len = bytes;
    message.header.nlmsg_type = type;
    message.header.nlmsg_flags = flags;
    message.link.ifi_index = static_cast<int>(index);
    return message;
}

std::vector<char> attributes_of_link(std::uint32_t index) {
    return ask_about_link(link_message(RTM_GETLINK, NLM_F_REQUEST, index, sizeof(LinkMessage)));
}

/// Attaches a program in the driver's own mode, or with -1 detaches it. False leaves the reason in errno.
bool set_native_program(std::uint32_t index, int program) {
    struct Request {
        LinkMessage message;
        nlattr xdp;
        nlattr program_head;
        int program;
        nlattr flags_head;
        std::uint32_t flags;
    };
    const Request request{
        .message = link_message(RTM_SETLINK, NLM_F_REQUEST | NLM_F_ACK, index, sizeof(Request)),
        .xdp = {sizeof(Request) - sizeof(LinkMessage), NLA_F_NESTED | IFLA_XDP},
        .program_head = {sizeof(nlattr) + sizeof(int), IFLA_XDP_FD},
        .program = program,
        .flags_head = {sizeof(nlattr) + sizeof(std::uint32_t), IFLA_XDP_FLAGS},
        .flags = XDP_FLAGS_DRV_MODE | (program >= 0 ? XDP_FLAGS_UPDATE_IF_NOEXIST : 0U),
    };
    ask_about_link(request.message);
    return errno == 0;
}

/// The kernel refuses a command unless all that it does not use of the union is zero.
bpf_attr no_arguments() {
    bpf_attr arguments;
    std::memset(&arguments, 0, sizeof(arguments));
    return arguments;
}

int call_bpf(bpf_cmd command, bpf_attr& arguments) {
    return static_cast<int>(syscall(SYS_bpf, command, &arguments, sizeof(arguments)));
}

/// False once the link's interface has been deleted, whose index another may have taken.
bool has_interface(const os::Descriptor& link) {
    bpf_link_info info;
    std::memset(&info, 0, sizeof(info));
    bpf_attr arguments = no_arguments();
    arguments.info.bpf_fd = static_cast<std::uint32_t>(link.get());
    arguments.info.info_len = sizeof(info);
    arguments.info.info = reinterpret_cast<std::uintptr_t>(&info);
    return call_bpf(BPF_OBJ_GET_INFO_BY_FD, arguments) == 0 && info.xdp.ifindex != 0;
}

}  // namespace

bool is_veth(const std::string& interface) {
    const std::vector<char> attributes = attributes_of_link(if_nametoindex(interface.c_str()));
    const NetlinkBytes kind = attribute_in(attribute_in(attributes, IFLA_LINKINFO), IFLA_INFO_KIND);
    return !kind.empty() && std::string_view(kind.data(), kind.size() - 1) == "veth";
}

Result<GenericXdp> GenericXdp::move_program(const std::string& interface) {
    const auto cannot = [](const char* what) {
        return Error{Error::Kind::system, std::string("cannot ") + what + ": " + os::explain_errno(errno)};
    };
    GenericXdp moved;
    moved.index_ = if_nametoindex(interface.c_str());
    const std::vector<char> attributes = attributes_of_link(moved.index_);
    if (attributes.empty()) {
        return cannot("ask for the interface's XDP program");
    }
    const NetlinkBytes xdp = attribute_in(attributes, IFLA_XDP);
    if (number_in<std::uint8_t>(attribute_in(xdp, IFLA_XDP_ATTACHED)) == XDP_ATTACHED_SKB) {
        return moved;
    }
    bpf_attr arguments = no_arguments();
    arguments.prog_id = number_in<std::uint32_t>(attribute_in(xdp, IFLA_XDP_PROG_ID));
    moved.program_ = os::Descriptor(call_bpf(BPF_PROG_GET_FD_BY_ID, arguments));
    if (!moved.program_) {
        return cannot("open the interface's XDP program, which takes CAP_SYS_ADMIN");
    }
    if (!set_native_program(moved.index_, -1)) {
        return cannot("detach the interface's XDP program");
    }
    arguments = no_arguments();
    arguments.link_create.prog_fd = static_cast<std::uint32_t>(moved.program_.get());
    arguments.link_create.target_ifindex = moved.index_;
    arguments.link_create.attach_type = BPF_XDP;
    arguments.link_create.flags = XDP_FLAGS_SKB_MODE;
    moved.link_ = os::Descriptor(call_bpf(BPF_LINK_CREATE, arguments));
    if (!moved.link_) {
        const Error error = cannot("attach the XDP program in generic mode, which takes Linux 5.9");
        set_native_program(moved.index_, moved.program_.get());
        return error;
    }
    return moved;
}

GenericXdp::~GenericXdp() {
    if (link_ && has_interface(link_)) {
        bpf_attr arguments = no_arguments();
        arguments.link_detach.link_fd = static_cast<std::uint32_t>(link_.get());
        call_bpf(BPF_LINK_DETACH, arguments);  // closing it would wait for a child that has yet to exec
        set_native_program(index_, program_.get());
    }
}

}  // namespace bowline::dataplane::dpdk
