#pragma once

#include <cstdint>
#include <string>

#include "bowline/result.hpp"
#include "os/descriptor.hpp"

namespace bowline::dataplane::dpdk {

/// Whether the kernel's interface of this name is one end of a veth.
[[nodiscard]] bool is_veth(const std::string& interface);

/// Runs the XDP program that DPDK's driver has attached to a veth in the kernel's generic mode. A veth's own mode is
/// made for frames that a card redirects to it; a packet from a socket only takes a detour through a ring there, and
/// is published later. The driver has no option for the mode, so the program is moved afterwards. It is moved back at
/// the end, for the driver to remove, and goes with the process if that is killed.
///
/// Thread: the device's.
class GenericXdp {
public:
    /// An error gives the step that failed; the program is then where it was.
    static Result<GenericXdp> move_program(const std::string& interface);
    GenericXdp(GenericXdp&&) = default;
    GenericXdp& operator=(GenericXdp&&) = delete;
    ~GenericXdp();

private:
    GenericXdp() = default;

    std::uint32_t index_ = 0;
    os::Descriptor program_;
    os::Descriptor link_;  ///< none: the program was in generic mode already
};

}  // namespace bowline::dataplane::dpdk
