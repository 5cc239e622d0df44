#include "tools/bench/programs.hpp"

#include <filesystem>

#include <fmt/format.h>
#include <unistd.h>

namespace bowline::tools {

namespace {

namespace fs = std::filesystem;

bool is_program(const fs::path& path) { return access(path.c_str(), X_OK) == 0 && !fs::is_directory(path); }

/// A helper's installed name and its path in the build tree.
struct Helper {
    const char* name;
    const char* built;
};
constexpr Helper kLimit = {"limit", "bench/limit/limit"};
constexpr Helper kLog = {"peer-log", "bench/peers/peer-log"};
constexpr Helper kSocket = {"peer-socket", "bench/peers/peer-socket"};
constexpr Helper kTopics = {"peer-topics", "bench/peers/peer-topics"};
constexpr Helper kScale = {"scale", "bench/scale/scale"};
constexpr Helper kJournal = {"journal-bench", "bench/journal/journal-bench"};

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
        {"kernel UDP", {"peer-udp", "bench/peers/peer-udp"}, {}, false, false, 65'507},
        {"kernel TCP", {"peer-tcp", "bench/peers/peer-tcp"}, {}, false, true, any},
        {"ENet", {"peer-enet", "bench/peers/peer-enet"}, {}, false, true, any},
        {"ZeroMQ tcp", {"peer-zeromq", "bench/peers/peer-zeromq"}, {}, false, true, any},
        {"libfabric udp;ofi_rxd",
         {"peer-fabric", "bench/peers/peer-fabric"},
         {"--provider", "udp;ofi_rxd"},
         false,
         true,
         any},
        {"libfabric shm", {"peer-fabric", "bench/peers/peer-fabric"}, {"--provider", "shm"}, true, true, any},
        {"UCX tcp", {"peer-ucx", "bench/peers/peer-ucx"}, {"--provider", "tcp"}, false, true, any},
        {"UCX posix", {"peer-ucx", "bench/peers/peer-ucx"}, {"--provider", "posix"}, true, true, any},
        {"iceoryx", {"peer-iceoryx", "bench/peers/peer-iceoryx"}, {}, true, true, any},
    };
    return programs;
}

/// Searches the helper install directory (relative to this executable, and as configured) and this executable's build
/// tree.
class Places {
public:
    explicit Places(const fs::path& bowline)
        : installed_{bowline.parent_path().parent_path() / BOWLINE_HELPERS_FROM_PREFIX, BOWLINE_HELPERS_DIR},
          build_(bowline.parent_path().parent_path()) {}
    [[nodiscard]] std::string find(const Helper& helper) const {
        for (const fs::path& folder : installed_) {
            if (const fs::path path = folder / helper.name; is_program(path)) {
                return path.string();
            }
        }
        const fs::path path = build_ / helper.built;
        return is_program(path) ? path.string() : "";
    }

private:
    std::vector<fs::path> installed_;
    fs::path build_;
};

}  // namespace

Result<BenchPrograms> find_programs(const std::string& limit, bool needs_limit) {
    const fs::path bowline = fs::read_symlink("/proc/self/exe");
    const Places places(bowline);
    BenchPrograms programs;
    programs.bowline = bowline.string();
    programs.limit = limit.empty() ? places.find(kLimit) : fs::absolute(limit).string();
    if (needs_limit && !is_program(programs.limit)) {
        return Error{Error::Kind::configuration,
                     fmt::format("the raw device is measured by the program 'limit', which is not {}: it is installed "
                                 "with this command, and `./run build` builds it as build/bench/limit/limit; give its "
                                 "path with --limit",
                                 limit.empty() ? fmt::format("in {}", BOWLINE_HELPERS_DIR) : "at " + limit)};
    }
    programs.log = places.find(kLog);
    programs.socket = places.find(kSocket);
    programs.topics = places.find(kTopics);
    programs.scale = places.find(kScale);
    programs.journal = places.find(kJournal);
    for (const PeerProgram& peer : peer_programs()) {
        if (const std::string path = places.find(peer.helper); !path.empty()) {
            programs.peers.push_back(
                {peer.name, path, peer.options, peer.shares_memory, peer.is_reliable, peer.size_max});
        }
    }
    return programs;
}

}  // namespace bowline::tools
