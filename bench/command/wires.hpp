#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bowline/result.hpp"

namespace bowline::tools {

/// Virtual wires between two network namespaces, NAME-a and NAME-b. Deleted with the object. Needs root and `ip`.
///
///   eth0   veth pair for the engine and the raw device; the kernel has no address here and stays silent
///   eth1   veth pair for programs that use the kernel stack, with addresses from kernel_address()
///   eth2   like eth0, but through a lossy bridge in NAME-s (after add_bridge())
///   eth3   like eth1, but through a lossy bridge; each kernel packet is one packet on the wire
class Wires {
public:
    /// `folder` receives command output. Also deletes wires left by killed processes.
    static Result<Wires> make(const std::string& folder);
    Wires(Wires&& other) noexcept;
    Wires& operator=(Wires&&) = delete;
    ~Wires();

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

    std::string name_;  ///< empty: nothing to delete
    std::string folder_;
};

/// A UDP port that nobody uses on this machine, for two ends that have no namespaces of their own.
Result<std::uint16_t> free_udp_port();

}  // namespace bowline::tools
