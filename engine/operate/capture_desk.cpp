#include "engine/operate/capture_desk.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "engine/errors.hpp"
#include "engine/observe/capture_switch.hpp"
#include "engine/operate/ctl_call.hpp"
#include "protocol/joined.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/wire/header.hpp"

namespace bowline::engine {

namespace {

using Json = nlohmann::ordered_json;
// ordered_json would copy a deeply nested request recursively while it is parsed.
using Request = nlohmann::json;
namespace wire = protocol::wire;

constexpr std::uint8_t kLastType = static_cast<std::uint8_t>(wire::Type::cast_report);

Json figures_answer(const CaptureSwitch::Figures& figures) {
    return {{"ok", true},
            {"packets", figures.packets},
            {"missed", figures.missed},
            {"running", figures.running},
            {"failure", figures.failure}};
}

Result<Json> start(CaptureSwitch& capture, const Request& request) {
    const std::string file = request.value("file", "");
    if (!file.starts_with('/')) {
        return usage_error("capture: 'file' must be an absolute path");
    }
    const Result<std::uint32_t> types = packet_type_bits(request.value("types", std::vector<std::string>()));
    BOWLINE_TRY(types);
    const Result<void> started = capture.start(file, request.value("peer", ""), *types);
    return started ? Result<Json>(Json{{"ok", true}}) : Result<Json>(started.error());
}

Result<Json> perform(CaptureSwitch& capture, const std::string& command, const Request& request) {
    if (command == "capture") {
        return start(capture, request);
    }
    const Result<CaptureSwitch::Figures> figures = command == "capture-stop" ? capture.stop() : capture.figures();
    return figures ? Result<Json>(figures_answer(*figures)) : Result<Json>(figures.error());
}

}  // namespace

std::vector<std::string> packet_types() {
    std::vector<std::string> names;
    for (std::uint8_t type = 1; type <= kLastType; ++type) {
        names.emplace_back(wire::name_of(static_cast<wire::Type>(type)));
    }
    return names;
}

Result<std::uint32_t> packet_type_bits(const std::vector<std::string>& names) {
    const std::vector<std::string> known = packet_types();
    std::uint32_t bits = 0;
    for (const std::string& name : names) {
        const auto found = protocol::find_word(known, name);
        if (found == known.end()) {
            return usage_error(
                fmt::format("there is no packet type '{}'; valid types: {}", name, protocol::joined(known, ", ")));
        }
        bits |= 2U << (found - known.begin());  // types start at 1
    }
    return bits;
}

std::optional<std::string> answer_capture(CaptureSwitch& capture, std::string_view line) {
    const Request request = Request::parse(line, nullptr, false);
    const auto command = request.is_object() ? request.find("command") : request.end();
    if (command == request.end() || !command->is_string()) {
        return std::nullopt;
    }
    const std::string name = protocol::lower_case(command->get<std::string>());
    if (name != "capture" && name != "capture-figures" && name != "capture-stop") {
        return std::nullopt;
    }
    try {
        const Result<Json> answer = perform(capture, name, request);
        return answer ? answer->dump(-1, ' ', false, Json::error_handler_t::replace) : write_refusal(answer.error());
    } catch (const Json::exception&) {
        return write_refusal(usage_error(name + ": 'file' and 'peer' must be strings, 'types' a list of strings"));
    }
}

}  // namespace bowline::engine
