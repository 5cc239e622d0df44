#pragma once

#include <cstdint>
#include <string>

#include <nlohmann/json.hpp>

#include "protocol/printable.hpp"

// Fields of a node's answer, which may come from another version: any may be missing, or have another type.

namespace bowline::tools {

/// The field as a table cell.
inline std::string cell(const nlohmann::ordered_json& object, const char* field) {
    const auto at = object.find(field);
    if (at == object.end() || at->is_null() || (at->is_string() && at->get_ref<const std::string&>().empty())) {
        return "-";
    }
    return at->is_string()    ? protocol::printable(at->get<std::string>())
           : at->is_boolean() ? (at->get<bool>() ? "yes" : "no")
                              : at->dump();
}

/// The field's elements; none if it is missing.
inline const nlohmann::ordered_json& list(const nlohmann::ordered_json& object, const char* field) {
    static const nlohmann::ordered_json none = nlohmann::ordered_json::array();
    const auto at = object.find(field);
    return at != object.end() && at->is_array() ? *at : none;
}

/// The field's members; none if it is missing.
inline const nlohmann::ordered_json& section(const nlohmann::ordered_json& parent, const char* field) {
    static const nlohmann::ordered_json none = nlohmann::ordered_json::object();
    const auto at = parent.find(field);
    return at != parent.end() && at->is_object() ? *at : none;
}

/// 0 if the field is missing.
inline std::uint64_t count(const nlohmann::ordered_json& object, const char* field) {
    const auto at = object.find(field);
    return at != object.end() && at->is_number_integer() ? at->get<std::uint64_t>() : 0;
}

}  // namespace bowline::tools
