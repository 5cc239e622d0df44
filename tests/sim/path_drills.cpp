#include "path_drills.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <vector>

#include <fmt/format.h>

namespace bowline::sim {

namespace {

using protocol::CongestionAlgorithm;

/// Backlogged senders, and one receiver with the last number.
class PathDrill {
public:
    struct Options {
        Duration round_trip;
        std::uint64_t rate_bps = 0;
        NodeId senders = 1;
        Duration turn = Duration::ns(500);  ///< a long one makes bursts
    };
    PathDrill(Arena& arena, CongestionAlgorithm algorithm, const Options& options)
        : sim(3, nodes_for(algorithm, options), arena),
          receiver(options.senders),
          queue_(sim.network().add_bottleneck({.rate_bps = options.rate_bps, .queue_bytes = 4U << 20U})) {
        set_round_trip(options.round_trip);
        sim.run_quiet(Duration::s(5));
    }

    void set_round_trip(Duration round_trip) {
        sim.set_links({.delay = round_trip / 2, .jitter = {}});
        for (NodeId from = 0; from < receiver; ++from) {
            sim.network().link(from, receiver).bottleneck = queue_;
        }
    }
    void start(NodeId from) {
        sim.node(from).send({.to = receiver, .count = 1'000'000, .size_min = 200, .size_max = 200});
    }
    void pause(NodeId node, Duration time) {
        sim.node(node).set_paused(true);
        sim.run_for(time);
        sim.node(node).set_paused(false);
    }
    /// The packets that arrive from each sender during `work`.
    std::vector<double> count(const std::function<void()>& work) {
        std::vector<double> packets(receiver);
        const auto add = [&](double sign) {
            const Node& node = sim.node(receiver);
            for (NodeId from = 0; from < receiver; ++from) {
                packets[from] +=
                    sign * static_cast<double>(node.worker().peer(node.peer_of(from)).receive.counters().packets);
            }
        };
        add(-1);
        queue().reset_figures();
        work();
        add(1);
        return packets;
    }
    Bottleneck& queue() { return sim.network().bottleneck(queue_); }

    Simulation sim;
    NodeId receiver;

private:
    static std::vector<NodeConfig> nodes_for(CongestionAlgorithm algorithm, const Options& options) {
        std::vector<NodeConfig> nodes(options.senders + 1U);
        for (std::size_t id = 0; id < nodes.size(); ++id) {
            nodes[id].name = "n" + std::to_string(id);
            nodes[id].station.udp = Station::Udp::on;
            nodes[id].settings.congestion = algorithm;
            nodes[id].settings.swift.queue_delay = Duration::ms(1);
            nodes[id].settings.window_pkts = nodes[id].settings.send_queue_pkts = 256;
            nodes[id].settings.message_max = 1024;
            nodes[id].packet_bytes_max = 256;
            nodes[id].port.rx_ring = 2048;
            nodes[id].turn = options.turn;
        }
        return nodes;
    }

    BottleneckId queue_;
};

/// Runs `story` with Swift and with a fixed window. It returns the packets that count.
std::string compare_with_fixed(Arena& arena, const PathDrill::Options& options,
                               const std::function<double(PathDrill&)>& story) {
    std::vector<double> packets;
    for (const CongestionAlgorithm algorithm : {CongestionAlgorithm::swift, CongestionAlgorithm::fixed}) {
        PathDrill drill(arena, algorithm, options);
        drill.start(0);
        packets.push_back(story(drill));
        if (drill.sim.failed()) {
            return drill.sim.failure();
        }
    }
    const std::string figures = fmt::format("{} packets, and {} with a fixed window", packets[0], packets[1]);
    fmt::print("{}\n", figures);
    return packets[1] > 1000 && packets[0] >= 0.9 * packets[1] ? "" : figures;
}

double run_after(PathDrill& drill, Duration settling, Duration time) {
    drill.sim.run_for(settling);
    return drill.count([&] { drill.sim.run_for(time); })[0];
}

/// Each process in turn loses its CPU for a time slice, with `running` between.
double run_with_pauses(PathDrill& drill, Duration running, int pauses) {
    return drill.count([&] {
        for (int i = 0; i < pauses; ++i) {
            drill.pause(i % 2 == 0 ? drill.receiver : NodeId{0}, Duration::ms(4));
            drill.sim.run_for(running);
        }
    })[0];
}

/// Empty if the bottleneck is kept busy, without loss, with a short queue, and each flow has its part.
std::string check_sharing(PathDrill& drill, double least_of_most) {
    constexpr Duration time = Duration::ms(200);
    const std::vector<double> packets = drill.count([&] { drill.sim.run_for(time); });
    const double busy = drill.queue().utilisation(time);
    const Duration wait = drill.queue().wait_quantile(990);
    const double share = std::ranges::min(packets) / std::ranges::max(packets);
    const std::string figures =
        fmt::format("utilisation {:.3f}, p99 wait {} us, {} dropped, slowest flow {:.2f} of the fastest", busy,
                    wait.ns() / 1000, drill.queue().figures().dropped, share);
    fmt::print("{}\n", figures);
    const bool is_good =
        busy >= 0.95 && wait <= Duration::ms(2) && drill.queue().figures().dropped == 0 && share >= least_of_most;
    return drill.sim.failed() ? drill.sim.failure() : is_good ? "" : figures;
}

}  // namespace

std::string drill_veth(Arena& arena) {
    return compare_with_fixed(arena,
                              {.round_trip = Duration::us(14), .rate_bps = 40'000'000'000, .turn = Duration::us(60)},
                              [](PathDrill& drill) { return run_with_pauses(drill, Duration::ms(4), 6); });
}

std::string drill_pauses_on_a_long_path(Arena& arena) {
    return compare_with_fixed(arena, {.round_trip = Duration::ms(30), .rate_bps = 100'000'000}, [](PathDrill& drill) {
        run_with_pauses(drill, Duration::ms(17), 14);
        return run_with_pauses(drill, Duration::ms(17), 30);
    });
}

std::string drill_idle_millisecond(Arena& arena) {
    return compare_with_fixed(arena, {.round_trip = Duration::ms(1), .rate_bps = 1'000'000'000}, [](PathDrill& drill) {
        drill.sim.run_for(Duration::ms(6));
        return run_with_pauses(drill, Duration::ms(10), 4);
    });
}

std::string drill_long_pause(Arena& arena) {
    return compare_with_fixed(arena, {.round_trip = Duration::ms(1), .rate_bps = 1'000'000'000}, [](PathDrill& drill) {
        drill.sim.run_for(Duration::ms(8));
        drill.pause(drill.receiver, Duration::ms(300));
        return run_after(drill, Duration::ms(12), Duration::ms(10));
    });
}

std::string drill_longer_path(Arena& arena) {
    return compare_with_fixed(arena, {.round_trip = Duration::ms(1), .rate_bps = 1'000'000'000}, [](PathDrill& drill) {
        drill.sim.run_for(Duration::ms(8));
        drill.set_round_trip(Duration::ms(30));
        return run_after(drill, Duration::s(1), Duration::ms(300));
    });
}

std::string drill_deep_buffer(Arena& arena) {
    PathDrill drill(arena, CongestionAlgorithm::swift,
                    {.round_trip = Duration::ms(1), .rate_bps = 50'000'000, .senders = 4});
    for (NodeId from = 0; from < drill.receiver; ++from) {
        drill.start(from);
    }
    drill.sim.run_for(Duration::ms(100));
    return check_sharing(drill, 0.5);
}

std::string drill_latecomer(Arena& arena) {
    PathDrill drill(arena, CongestionAlgorithm::swift,
                    {.round_trip = Duration::ms(1), .rate_bps = 50'000'000, .senders = 2});
    drill.sim.node(1).crash();
    drill.start(0);
    drill.sim.run_for(Duration::ms(100));
    drill.sim.node(1).start();  // so that even its handshake waits in the queue
    drill.start(1);
    drill.sim.run_for(Duration::ms(200));
    return check_sharing(drill, 0.33);
}

}  // namespace bowline::sim
