#include "bench/command/programs.hpp"

#include <filesystem>

#include <fmt/format.h>

#include "bench/command/side_by_side.hpp"
#include "tools/cli/helper_program.hpp"

namespace bowline::tools {

namespace {

namespace fs = std::filesystem;

/// The arguments of find_helper().
struct Helper {
    const char* name;
    const char* built_in;
};
constexpr Helper kLimit = {"limit", "../bench/limit"};
constexpr Helper kLog = {"peer-log", "../bench/peers"};
constexpr Helper kSocket = {"peer-socket", "../bench/peers"};
constexpr Helper kTopics = {"peer-topics", "../bench/peers"};
constexpr Helper kEngine = {"peer-bowline", "../bench/peers"};
constexpr Helper kTrade = {"peer-trade", "../bench/peers"};
constexpr Helper kScale = {"scale", "../bench/scale"};
constexpr Helper kJournal = {"journal-bench", "../bench/journal"};

struct PeerProgram {
    const char* name;
    Helper helper;
    CommandLine options;
    bool shares_memory;
    bool is_reliable;
    std::uint64_t size_max;
};

const std::vector<PeerProgram>& peer_programs() {
    constexpr std::uint64_t any = 16U << 20U;
    static const std::vector<PeerProgram> programs = {
        {"kernel UDP", {"peer-udp", "../bench/peers"}, {}, false, false, 65'507},
        {"kernel TCP", {"peer-tcp", "../bench/peers"}, {}, false, true, any},
        {"ENet", {"peer-enet", "../bench/peers"}, {}, false, true, any},
        {"ZeroMQ tcp", {"peer-zeromq", "../bench/peers"}, {}, false, true, any},
        {"libfabric udp;ofi_rxd", {"peer-fabric", "../bench/peers"}, {"--provider", "udp;ofi_rxd"}, false, true, any},
        {"libfabric shm", {"peer-fabric", "../bench/peers"}, {"--provider", "shm"}, true, true, any},
        {"UCX tcp", {"peer-ucx", "../bench/peers"}, {"--provider", "tcp"}, false, true, any},
        {"UCX posix", {"peer-ucx", "../bench/peers"}, {"--provider", "posix"}, true, true, any},
        {"iceoryx", {"peer-iceoryx", "../bench/peers"}, {}, true, true, any},
    };
    return programs;
}

std::string path_of(const Helper& helper) { return find_helper(helper.name, helper.built_in); }

}  // namespace

Result<BenchPrograms> find_programs(const std::string& limit, bool needs_limit,
                                    const std::vector<std::string>& compare) {
    Result<std::vector<BenchPeer>> compared = compared_programs(compare);
    if (!compared) {
        return compared.error();
    }
    BenchPrograms programs;
    programs.compared = std::move(*compared);
    programs.bowline = command_path();
    programs.limit = limit.empty() ? path_of(kLimit) : fs::absolute(limit).string();
    if (needs_limit && !is_program(programs.limit)) {
        return Error{Error::Kind::configuration,
                     fmt::format("the raw device is measured by the program 'limit', which is not {}: it is installed "
                                 "with this command, and `./run build` builds it as build/bench/limit/limit; give its "
                                 "path with --limit",
                                 limit.empty() ? fmt::format("in {}", BOWLINE_HELPERS_DIR) : "at " + limit)};
    }
    programs.log = path_of(kLog);
    programs.socket = path_of(kSocket);
    programs.topics = path_of(kTopics);
    programs.engine = path_of(kEngine);
    programs.trade = path_of(kTrade);
    programs.scale = path_of(kScale);
    programs.journal = path_of(kJournal);
    for (const PeerProgram& peer : peer_programs()) {
        if (const std::string path = path_of(peer.helper); !path.empty()) {
            programs.peers.push_back(
                {peer.name, path, peer.options, peer.shares_memory, peer.is_reliable, peer.size_max});
            programs.peers.back().is_built_in = true;
        }
    }
    return programs;
}

}  // namespace bowline::tools
