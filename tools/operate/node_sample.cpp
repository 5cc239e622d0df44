#include "tools/operate/node_sample.hpp"

#include <utility>

#include "tools/operate/node_client.hpp"

namespace bowline::tools {

Result<NodeSample> sample_node(const std::string& socket, std::chrono::seconds patience) {
    NodeSample sample;
    // The rates need theirs first.
    for (const char* const command : {"peers", "topics", "replicas", "ingests", "limits", "members", "counters"}) {
        Result<nlohmann::ordered_json> answer = ask_command(socket, command, patience);
        const bool is_first = sample.answers.empty();
        if (is_first) {
            sample.time = std::chrono::steady_clock::now();
        }
        if (answer) {
            sample.answers[command] = *std::move(answer);
        } else if (is_first || answer.error().kind != Error::Kind::configuration) {
            return answer.error();
        }
    }
    return sample;
}

}  // namespace bowline::tools
