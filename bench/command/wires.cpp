#include "bench/command/wires.hpp"

#include <cerrno>
#include <cmath>
#include <fstream>

#include <fmt/format.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "os/descriptor.hpp"
#include "tools/process/child_process.hpp"

namespace bowline::tools {

namespace {

constexpr std::chrono::seconds kPatience(20);

/// `ip` keeps a namespace by mounting it in this folder, and this process gets a folder of its own there.
Result<void> make_names_private() {
    constexpr const char* kNames = "/run/netns";
    if (unshare(CLONE_NEWNS) != 0 || mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0 ||
        (mkdir(kNames, 0755) != 0 && errno != EEXIST) || mount("tmpfs", kNames, "tmpfs", 0, "mode=755") != 0) {
        return Error{Error::Kind::system,
                     fmt::format("cannot mount {} for network namespaces: {}", kNames, os::explain_errno(errno))};
    }
    return {};
}

}  // namespace

Result<Wires> Wires::make(const std::string& folder) {
    Wires wires("bowline-bench", folder);
    const Result<void> hidden = make_names_private();
    if (const Result<void> done = hidden ? wires.set_up() : hidden; !done) {
        return done.error();
    }
    return wires;
}

Result<void> Wires::run(const Commands& commands) const {
    for (const std::vector<std::string>& command : commands) {
        if (const Result<std::string> done = output_of(command, folder_, kPatience); !done) {
            return done.error();
        }
    }
    return {};
}

std::string Wires::kernel_address(int end, bool bridged) {
    return fmt::format("10.{}.0.{}", bridged ? 79 : 78, end + 1);
}

Result<void> Wires::set_up() {
    const std::string a = name_ + "-a";
    const std::string b = name_ + "-b";
    // Keep the kernel's IPv6 chatter off the interfaces.
    const std::string quiet = "echo 1 > /proc/sys/net/ipv6/conf/default/disable_ipv6 2>/dev/null || true";
    Commands commands = {
        {"ip", "netns", "add", a},
        {"ip", "netns", "add", b},
        {"ip", "netns", "exec", a, "sh", "-c", quiet},
        {"ip", "netns", "exec", b, "sh", "-c", quiet},
    };
    for (const char* wire : {"eth0", "eth1", "eth4"}) {
        commands.push_back(
            {"ip", "-n", a, "link", "add", wire, "up", "type", "veth", "peer", "name", wire, "netns", b});
        commands.push_back({"ip", "-n", b, "link", "set", "dev", wire, "up"});
    }
    commands.push_back({"ip", "-n", a, "address", "add", kernel_address(0, false) + "/24", "dev", "eth1"});
    commands.push_back({"ip", "-n", b, "address", "add", kernel_address(1, false) + "/24", "dev", "eth1"});
    return run(commands);
}

Result<void> Wires::add_subscribers(std::uint32_t subscribers) {
    Commands commands;
    for (int i = 1; i < static_cast<int>(subscribers); ++i) {
        commands.push_back(
            {"ip", "-n", name_ + "-b", "address", "replace", kernel_address(1 + i, false) + "/24", "dev", "eth1"});
    }
    return run(commands);
}

Result<void> Wires::add_bridge() {
    const std::string space = name_ + "-s";
    Commands commands = {{"ip", "netns", "add", space}};
    for (const char* interface : {"eth2", "eth3"}) {
        const bool for_kernel = interface[3] == '3';
        const std::string bridge = fmt::format("bridge{}", interface[3]);
        commands.push_back({"ip", "-n", space, "link", "add", "name", bridge, "type", "bridge"});
        commands.push_back({"ip", "-n", space, "link", "set", "dev", bridge, "up"});
        for (int end = 0; end < 2; ++end) {
            const std::string host = name_ + (end == 0 ? "-a" : "-b");
            const std::string port = fmt::format("{}{}", interface, end == 0 ? "a" : "b");
            commands.push_back(
                {"ip", "-n", space, "link", "add", port, "type", "veth", "peer", "name", interface, "netns", host});
            commands.push_back({"ip", "-n", space, "link", "set", "dev", port, "master", bridge});
            commands.push_back({"ip", "-n", space, "link", "set", "dev", port, "up"});
            if (for_kernel) {
                // Otherwise 64 KiB would be passed or dropped as a single packet.
                commands.push_back({"ip", "-n", host, "link", "set", "dev", interface, "gso_max_segs", "1"});
                commands.push_back(
                    {"ip", "-n", host, "address", "add", kernel_address(end, true) + "/24", "dev", interface});
            }
            commands.push_back({"ip", "-n", host, "link", "set", "dev", interface, "up"});
        }
    }
    if (const Result<void> done = run(commands); !done) {
        return done;
    }
    return set_loss(0);
}

Result<void> Wires::set_loss(double percent) {
    const std::string rules = folder_ + "/loss.nft";
    std::ofstream(rules) << fmt::format(
        "table bridge bowline\n"
        "delete table bridge bowline\n"
        "table bridge bowline {{\n"
        "    chain forward {{\n"
        "        type filter hook forward priority 0; policy accept;\n"
        "        numgen random mod 10000 < {} drop\n"
        "    }}\n"
        "}}\n",
        std::lround(percent * 100));
    return run({{"ip", "netns", "exec", name_ + "-s", "nft", "-f", rules}});
}

Result<std::uint16_t> free_udp_port() {
    const os::Descriptor trial(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    sockaddr_in address{};
    address.sin_family = AF_INET;
    socklen_t length = sizeof(address);
    auto* const any = reinterpret_cast<sockaddr*>(&address);
    if (!trial || ::bind(trial.get(), any, length) != 0 || getsockname(trial.get(), any, &length) != 0) {
        return Error{Error::Kind::system, "cannot find a free UDP port: " + os::explain_errno(errno)};
    }
    return std::uint16_t{ntohs(address.sin_port)};
}

}  // namespace bowline::tools
