#include "tools/operate/node_client.hpp"

#include "engine/operate/ctl_socket.hpp"

namespace bowline::tools {
namespace {

using Json = nlohmann::ordered_json;

}  // namespace

Result<std::string> ask_node(const std::string& path, const engine::CtlCall& call, std::chrono::milliseconds patience) {
    return engine::ask_socket(path, engine::write_call(call), patience);
}

Result<Json> read_answer(const std::string& path, const std::string& line) {
    Json answer = Json::parse(line, nullptr, false);
    if (!answer.is_object()) {
        return Error{Error::Kind::system, path + ": the answer is not JSON: is this a Bowline node?"};
    }
    if (!answer.value("ok", false)) {
        const bool is_usage = answer.value("kind", "") == "configuration";
        return Error{is_usage ? Error::Kind::configuration : Error::Kind::system, answer.value("error", "refused")};
    }
    return answer;
}

Result<Json> ask_command(const std::string& path, const char* command, std::chrono::seconds patience) {
    engine::CtlCall call;
    call.command = command;
    const Result<std::string> line = ask_node(path, call, patience);
    return line ? read_answer(path, *line) : Result<Json>(line.error());
}

}  // namespace bowline::tools
