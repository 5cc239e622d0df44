#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>

#include <linux/netlink.h>

#include "os/descriptor.hpp"

namespace bowline::dataplane::udp {

/// A socket for rtnetlink(7).
[[nodiscard]] os::Descriptor open_netlink();

/// The value of an attribute. It is empty if the attribute is absent.
struct NetlinkValue {
    std::span<const std::byte> bytes;

    explicit operator bool() const { return !bytes.empty(); }
    /// For a value that is a list of attributes.
    [[nodiscard]] NetlinkValue attribute(std::uint16_t type) const;
    [[nodiscard]] std::string text() const;
    /// 0 if the value has another size.
    template <typename Number>
    [[nodiscard]] Number as() const {
        Number number = 0;
        if (bytes.size() == sizeof number) {
            std::memcpy(&number, bytes.data(), sizeof number);
        }
        return number;
    }
};

/// One question to the kernel, and then its answer. Both begin with a fixed header, such as `rtmsg`.
class NetlinkQuery {
public:
    NetlinkQuery(std::uint16_t type, std::size_t header_bytes);

    template <typename Header>
    [[nodiscard]] Header& header() {
        return *static_cast<Header*>(static_cast<void*>(message_.payload.data()));
    }
    void add_attribute(std::uint16_t type, std::span<const std::byte> value);
    /// Replaces the question by its answer. False: there is none.
    [[nodiscard]] bool ask(const os::Descriptor& netlink);
    /// The result points into this object.
    [[nodiscard]] NetlinkValue attribute(std::uint16_t type) const;

private:
    struct Message {
        nlmsghdr head;
        std::array<std::byte, 8192> payload;
    };

    Message message_{};
    std::size_t header_bytes_;
    std::size_t payload_bytes_;
};

}  // namespace bowline::dataplane::udp
