#include "bench/command/wires.hpp"

#include <cerrno>
#include <charconv>
#include <cmath>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "os/descriptor.hpp"
#include "tools/process/child_process.hpp"

namespace bowline::tools {

namespace {

constexpr std::chrono::seconds kPatience(20);
constexpr std::string_view kPrefix = "bowline-bench-";

/// Deletes namespaces left by killed runs, which would otherwise leak.
void delete_those_of_the_dead(const std::string& folder) {
    std::error_code ignored;
    for (const auto& entry : std::filesystem::directory_iterator("/run/netns", ignored)) {
        const std::string name = entry.path().filename().string();
        pid_t pid = 0;
        if (name.starts_with(kPrefix) &&
            std::from_chars(name.data() + kPrefix.size(), name.data() + name.size(), pid).ec == std::errc() &&
            kill(pid, 0) != 0 && errno == ESRCH) {
            static_cast<void>(output_of({"ip", "netns", "delete", name}, folder, kPatience));
        }
    }
}

}  // namespace

Result<Wires> Wires::make(const std::string& folder) {
    delete_those_of_the_dead(folder);
    Wires wires(fmt::format("{}{}", kPrefix, getpid()), folder);
    if (const Result<void> done = wires.set_up(); !done) {
        return done.error();
    }
    return wires;
}

Wires::Wires(Wires&& other) noexcept : name_(std::exchange(other.name_, {})), folder_(std::move(other.folder_)) {}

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
        {"ip", "-n", a, "link", "add", "eth0", "type", "veth", "peer", "name", "eth0", "netns", b},
        {"ip", "-n", a, "link", "add", "eth1", "type", "veth", "peer", "name", "eth1", "netns", b},
    };
    for (int end = 0; end < 2; ++end) {
        const std::string& space = end == 0 ? a : b;
        commands.push_back({"ip", "-n", space, "address", "add", kernel_address(end, false) + "/24", "dev", "eth1"});
        commands.push_back({"ip", "-n", space, "link", "set", "dev", "eth0", "up"});
        commands.push_back({"ip", "-n", space, "link", "set", "dev", "eth1", "up"});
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

Wires::~Wires() {
    if (!name_.empty()) {
        for (const char* end : {"-a", "-b", "-s"}) {
            static_cast<void>(output_of({"ip", "netns", "delete", name_ + end}, folder_, kPatience));
        }
    }
}

}  // namespace bowline::tools
