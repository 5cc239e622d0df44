#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bench/command/matrix.hpp"
#include "tools/traffic/turns.hpp"

namespace bowline::tools {

using CommandLine = std::vector<std::string>;

/// What a side-by-side case calls its raw device and its engine.
inline constexpr const char* kRawName = "raw device";
inline constexpr const char* kUnicastName = "unicast";
inline constexpr const char* kPlainName = "plain";  ///< the engine in tick to trade
inline constexpr const char* kTopicName = "topic";  ///< the engine with several subscribers
[[nodiscard]] const char* engine_name(const BenchCase& bench_case);

/// Which CPUs a contestant of Bowline's has. Except with `own`, the polling threads of both ends take turns on the
/// client's.
enum class Cores : std::uint8_t {
    own,
    shared,            ///< the other CPU stays idle
    client_dedicated,  ///< the other CPU has the client's dedicated worker
    server_dedicated,
};

/// Another messaging transport, or another way of using Bowline, compared with the engine on the same medium.
struct BenchPeer {
    std::string name;     ///< such as "kernel TCP"
    std::string program;  ///< path of a bench/peers program
    CommandLine options;  ///< for both ends
    bool shares_memory = false;
    bool is_reliable = true;
    std::uint64_t size_max = 16U << 20U;
    bool is_bowline = false;
    std::string against = {};      ///< side by side: the name of the contestant that its figures are divided by
    bool is_built_in = false;      ///< it has its own choice of a provider, also side by side
    bool has_equal_sizes = false;  ///< in a case with mixed sizes, it sends their mean instead
    Cores cores = Cores::own;

    [[nodiscard]] bool takes_part_in(const BenchCase& bench_case) const;
};

/// This host's device (Medium::device), with the engine options as the user gave them.
struct BenchDevice {
    std::string device;
    std::string peer;  ///< the other host's name
    bool is_udp = false;
    std::uint32_t mtu = 1500;
    int cpu = 0;
    std::int64_t wait_ms = 60'000;  ///< timeout for the other host
    CommandLine node_options;       ///< for the engine, including the device
    CommandLine raw_options;        ///< for the raw device
};

/// Inputs for building a case's command lines.
struct BenchSetup {
    std::string bowline;           ///< this program
    std::string limit;             ///< bench/limit
    std::string log;               ///< bench/peers/log.cpp
    std::string socket;            ///< bench/peers/socket.cpp
    std::string topics;            ///< bench/peers/topics.cpp; empty: topics are left out
    std::string engine;            ///< bench/peers/bowline.cpp
    std::string trade;             ///< bench/peers/trade.cpp
    std::string folder;            ///< existing directory shared by both ends
    std::string config_folder;     ///< has the files of crowded_config()
    std::string journal_folder;    ///< existing directory for the journals of side-by-side cases
    std::string namespaces;        ///< virtual wires: name prefix; the ends add "-a" and "-b". Empty: none
    std::uint16_t udp_port = 0;    ///< free at both ends
    int cpus[2] = {0, 1};          ///< polling CPUs: client, server
    std::int64_t time_ms = 1'000;  ///< per sample
    BenchDevice device;
};

/// The two ends of a sample. The server runs until stopped, and the client prints the results.
struct BenchCommands {
    CommandLine server;  ///< empty: it runs on another host
    CommandLine client;
    std::string socket = {};  ///< the client may start only when the server has created this; empty: at once
};
[[nodiscard]] BenchCommands raw_commands(const BenchCase& bench_case, const BenchSetup& setup);
[[nodiscard]] BenchCommands engine_commands(const BenchCase& bench_case, const BenchSetup& setup);
[[nodiscard]] BenchCommands peer_commands(const BenchPeer& peer, const BenchCase& bench_case, const BenchSetup& setup);
/// For a case that has_topic().
[[nodiscard]] BenchCommands topic_commands(const BenchCase& bench_case, const BenchSetup& setup);
/// Opens the raw device of a medium of DPDK's and closes it again, or fails and says why.
[[nodiscard]] CommandLine trial_command(BenchCase::Medium medium, const BenchSetup& setup);

/// How a sample is divided, in a case that takes_turns().
struct TurnPlan {
    Turn turn;
    std::int64_t count = 1;
};
[[nodiscard]] TurnPlan turn_plan(const BenchCase& bench_case, const BenchSetup& setup);

/// The file in BenchSetup::folder that the server of a cold start creates.
inline constexpr const char* kReadyFile = "server.ready";

/// What the raw device's client tells the responder to run next: `limit ... --leave`.
enum class NextServer : std::uint8_t { none = 0, echo = 1, sink = 2 };

/// Returns the configuration for end 0 or 1 with `peers` peers. Only the first exists.
[[nodiscard]] std::string crowded_config(int end, std::uint32_t peers);
/// Returns the path of the crowded_config() file in `folder`.
[[nodiscard]] std::string crowded_config_path(const std::string& folder, int end, std::uint32_t peers);

}  // namespace bowline::tools
