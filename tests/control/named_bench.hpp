#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "control/named_peers.hpp"
#include "control_bench.hpp"

namespace bowline::control::test {

inline PeerSpec named(const char* peer_name, const char* host_name, std::uint16_t port = 0) {
    return {.name = name(peer_name), .ip = {}, .static_mac = {}, .port = port, .host_name = host_name};
}

/// A started controller with NamedPeers, and a resolver that answers at once from `dns`.
class NamedBench : public Bench {
public:
    explicit NamedBench(const std::vector<PeerSpec>& peers, const LocalNode& local = kernel_node("m"))
        : Bench(local, peers),
          names(controller(), peers, protocol::Random(7),
                {.look_up = [this](const std::string& host_name) { asked_.push_back(host_name); },
                 .on_moved = [this](PeerIndex peer, wire::IpAddress to) { shown[peer] = to.to_string(); },
                 .log =
                     [this](LogLevel level, const std::string& text) {
                         if (level == LogLevel::warning) warnings.push_back(text);
                     }}) {
        controller().start(now);
    }

    /// Time passes, in which the peer `heard` sends heartbeats.
    void pass(Duration duration, PeerIndex heard = dataplane::kNoPeer) {
        for (const Time end = now + duration; now < end; run_for(Duration::ms(10))) {
            activity(kA).last_sent_ns = now.ns();  // or its silence would be blamed on the worker
            if (heard != dataplane::kNoPeer) activity(heard).last_heard_ns = now.ns();
            if (names.next_deadline() <= now) names.on_deadline(now);
            while (!hangs && !asked_.empty()) answer();
        }
    }
    [[nodiscard]] std::string where(PeerIndex peer) {
        return controller().address_of(peer) ? controller().address_of(peer)->to_string(7727) : "nowhere";
    }
    void greet(PeerIndex peer, const char* from_ip, std::uint64_t count = 1) {
        notice(Notice::Kind::frame,
               hello_frame(wire::Type::hello, hello_of(peer, 77, count, 5), via_kernel(from_ip, "10.0.0.1")));
    }
    void meet(PeerIndex peer, const char* from_ip) {
        associate(peer, hello_of(peer, 77, 1, 5), via_kernel(from_ip, "10.0.0.1"));
    }

    std::map<std::string, std::vector<const char*>> dns;
    bool hangs = false;
    std::size_t lookups = 0;
    std::vector<std::string> warnings;
    std::map<PeerIndex, std::string> shown;
    NamedPeers names;

private:
    void answer() {
        Resolution resolution{.host_name = asked_.front(), .addresses = {}, .failure = {}};
        asked_.erase(asked_.begin());
        for (const char* address : dns[resolution.host_name]) resolution.addresses.push_back(ip(address));
        if (resolution.addresses.empty()) resolution.failure = "no such name";
        ++lookups;
        names.on_resolved(now, resolution);
    }

    std::vector<std::string> asked_;
};

}  // namespace bowline::control::test
