#include "tools/output/json_object.hpp"

#include <type_traits>

#include <nlohmann/json.hpp>

namespace bowline::tools {

namespace {

/// Bytes that are not UTF-8 become U+FFFD.
std::string json_line_of_kind(const char* kind, nlohmann::ordered_json fields) {
    fields["kind"] = kind;
    return fields.dump(-1, ' ', true, nlohmann::ordered_json::error_handler_t::replace);
}

}  // namespace

std::string json_summary(const nlohmann::ordered_json& fields) { return json_line_of_kind("summary", fields); }

std::string json_event(const nlohmann::ordered_json& fields) {
    return json_line_of_kind(fields.at("event").get_ref<const std::string&>().c_str(), fields);
}

JsonObject::JsonObject(std::initializer_list<Field> fields)
    : json_(std::make_unique<nlohmann::ordered_json>(nlohmann::ordered_json::object())) {
    for (const Field& field : fields) {
        add(field);
    }
}

JsonObject::~JsonObject() = default;

void JsonObject::add(const Field& field) {
    std::visit(
        [&](auto value) {
            if constexpr (std::is_pointer_v<decltype(value)>) {
                (*json_)[field.name] = *value->json_;
            } else {
                (*json_)[field.name] = value;
            }
        },
        field.value);
}

std::string JsonObject::as_summary() const { return json_summary(*json_); }
std::string JsonObject::as_event() const { return json_event(*json_); }
std::string JsonObject::as_kind(const char* kind) const { return json_line_of_kind(kind, *json_); }

}  // namespace bowline::tools
