#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include <libmnl/libmnl.h>

#include "os/descriptor.hpp"

namespace bowline::dataplane::udp {

/// A socket for rtnetlink(7). It is not libmnl's, which a forked child would keep.
[[nodiscard]] os::Descriptor open_netlink();

/// One question to the kernel, and then its answer. Both begin with a fixed header, such as `rtmsg`.
class NetlinkQuery {
public:
    NetlinkQuery(std::uint16_t type, std::size_t header_bytes);

    [[nodiscard]] nlmsghdr* message() { return buffer_.data(); }
    template <typename Header>
    [[nodiscard]] Header& header() {
        return *static_cast<Header*>(mnl_nlmsg_get_payload(message()));
    }
    /// Replaces the question by its answer. False: there is none.
    [[nodiscard]] bool ask(const os::Descriptor& netlink);
    /// nullptr if the answer has no such attribute.
    [[nodiscard]] const nlattr* attribute(std::uint16_t type) const;
    /// The same within `nest`, which may be nullptr.
    [[nodiscard]] static const nlattr* attribute_in(const nlattr* nest, std::uint16_t type);

private:
    std::array<nlmsghdr, 8192 / sizeof(nlmsghdr)> buffer_{};
    unsigned header_bytes_;
};

}  // namespace bowline::dataplane::udp
