#include "tools/traffic/playback_nodes.hpp"

#include <utility>

#include <fmt/format.h>

#include "bowline/config.hpp"
#include "tools/session/node_kind.hpp"
#include "tools/traffic/topic_limits.hpp"

namespace bowline::tools {

Result<std::vector<Session>> start_playback_nodes(const CommonOptions& common, const PublicationOptions& options,
                                                  std::size_t topics) {
    constexpr std::size_t kStemBytesMax = 59;  // a name has at most 63 bytes
    Result<Session> first = start_publishing(common, options);
    if (!first) {
        return first.error();
    }
    Config config = first->config;
    std::vector<Session> nodes;
    nodes.push_back(*std::move(first));
    const bool may_add_nodes =
        has_only_a_name(config) && discovers_in_host_group(config) && config.journal.empty() && config.key.empty();
    config.mode = Config::Mode::inline_;
    config.workers = 1;
    config.cpu = -1;
    config.cpus.clear();
    config.telemetry = Config::Telemetry::off;
    config.metrics = config.control_socket = "none";
    while (may_add_nodes && nodes.size() * kTopicsPerNode < topics) {
        config.name = fmt::format("{}-{}", nodes.front().config.name.substr(0, kStemBytesMax), nodes.size() + 1);
        Result<Session> node = start_session(common, config, CtlSocket::only_if_named);
        if (!node) {
            return node.error();
        }
        nodes.push_back(*std::move(node));
    }
    return nodes;
}

}  // namespace bowline::tools
