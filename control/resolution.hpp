#pragma once

#include <string>
#include <vector>

#include "protocol/wire/address.hpp"

namespace bowline::control {

/// What a host name stood for a moment ago.
struct Resolution {
    std::string host_name;
    std::vector<protocol::wire::IpAddress> addresses;
    std::string failure;  ///< why there are none, for a person
};

}  // namespace bowline::control
