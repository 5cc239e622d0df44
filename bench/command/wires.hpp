#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bowline/result.hpp"

namespace bowline::tools {

/// Virtual wires between two network namespaces, NAME-a and NAME-b. Needs root and `ip`.
///
/// The names exist only for this process and its later children. So the kernel deletes the namespaces when the last of
/// those ends, however it ends.
///
///   eth0   veth pair for the engine; the kernel has no address here and stays silent
///   eth1   veth pair for programs that use the kernel stack, with addresses from kernel_address()
///   eth2   like eth0, but through a lossy bridge in NAME-s (after add_bridge())
///   eth3   like eth1, but through a lossy bridge; each kernel packet is one packet on the wire
///   eth4   like eth0, for the raw device, which is open at the same time
class Wires {
public:
    /// `folder` receives command output. Call it while the process has only one thread.
    static Result<Wires> make(const std::string& folder);

    /// Gives b the addresses that follow its own on eth1, so that it has one for each subscriber.
    Result<void> add_subscribers(std::uint32_t subscribers);
    /// Needs `nft` and kernel support for bridge filtering.
    Result<void> add_bridge();
    /// Sets random packet loss on the bridges, in each direction.
    Result<void> set_loss(double percent);

    [[nodiscard]] const std::string& name() const { return name_; }
    /// Returns the kernel's address at end 0 (a) or 1 (b): on eth3 if `bridged`, else on eth1.
    [[nodiscard]] static std::string kernel_address(int end, bool bridged);

private:
    using Commands = std::vector<std::vector<std::string>>;

    Wires(std::string name, std::string folder) : name_(std::move(name)), folder_(std::move(folder)) {}
    Result<void> set_up();
    Result<void> run(const Commands& commands) const;

    std::string name_;
    std::string folder_;
};

/// A UDP port that nobody uses on this machine, for two ends that have no namespaces of their own.
Result<std::uint16_t> free_udp_port();

}  // namespace bowline::tools
