#include "engine/simulation/summary.hpp"

#include <cstddef>
#include <vector>

#include <fmt/format.h>

#include "protocol/joined.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

std::string summarize(const Roster& roster, const control::View& view, const TopicsReport& topics) {
    constexpr std::size_t kLinesMax = 30;
    const auto or_none = [](const std::string& text) { return text.empty() ? "none" : text; };
    std::vector<std::string> names;
    names.reserve(view.peers.size());
    for (const dataplane::PeerIndex peer : view.peers) {
        names.push_back(roster.name(peer));
    }
    std::vector<std::string> lines = {"peers in its view: " + or_none(protocol::joined(names, ", "))};
    for (const auto& it : topics.replication.replicas) {
        lines.push_back(fmt::format("replica of '{}': leader {}, last {}, committed {}{}", it.topic, or_none(it.leader),
                                    it.last, it.committed, it.trouble.empty() ? "" : "; " + it.trouble));
    }
    for (const auto& it : topics.replication.submitters) {
        lines.push_back(fmt::format("submits to '{}': leader {}, submitted {}, committed {}, dropped {}", it.topic,
                                    or_none(it.leader), it.submitted, it.committed, it.dropped));
    }
    for (const auto& it : topics.journals) {
        if (!it.error.empty()) {
            lines.push_back(fmt::format("journal of '{}': {}", it.name, it.error));
        }
    }
    for (const auto& it : topics.published) {
        lines.push_back(
            fmt::format("publishes '{}': sent {}, subscribers {}", it.name, it.sent, it.subscribers.size()));
    }
    for (const auto& it : topics.feeds) {
        lines.push_back(fmt::format("reads '{}' from {}: {}, handled {}, missed {}", it.name, it.publisher, it.state,
                                    it.handled, it.missed));
    }
    if (lines.size() > kLinesMax) {
        lines[kLinesMax] = fmt::format("and {} more", lines.size() - kLinesMax);
        lines.resize(kLinesMax + 1);
    }
    std::string text;
    for (const std::string& line : lines) {
        text += "  " + protocol::printable(line) + '\n';
    }
    return text;
}

}  // namespace bowline::engine
