#include "protocol/topics/names.hpp"

#include <algorithm>

namespace bowline::protocol::topics {
namespace {

/// Removes the first part from `rest`, with its dot.
std::string_view take_part(std::string_view& rest) {
    const std::string_view part = rest.substr(0, rest.find('.'));
    rest.remove_prefix(std::min(rest.size(), part.size() + 1));
    return part;
}

}  // namespace

const char* fault_of_pattern(std::string_view pattern) {
    if (pattern.empty()) {
        return "is empty";
    }
    if (pattern.size() > kNameBytesMax) {
        return "is longer than 127 characters";
    }
    if (!std::ranges::all_of(pattern, [](char c) { return c > ' ' && c <= '~'; })) {
        return "has a space, or a character that is not printable ASCII";
    }
    if (pattern.front() == '.' || pattern.back() == '.' || pattern.contains("..")) {
        return "has an empty part: a dot stands between two parts";
    }
    while (!pattern.empty()) {
        const std::string_view part = take_part(pattern);
        if (part.size() > 1 && part.find_first_of("*>") != std::string_view::npos) {
            return "has * or > inside a part: a wildcard stands for whole parts, as in md.* or md.>";
        }
        if (part == ">" && !pattern.empty()) {
            return "goes on after >, which stands for all the rest";
        }
    }
    return nullptr;
}

const char* fault_of_name(std::string_view name) {
    return name.find_first_of("*>") != std::string_view::npos ? "has * or >, which only a subscriber's pattern may have"
                                                              : fault_of_pattern(name);
}

bool matches(std::string_view pattern, std::string_view name) {
    while (!pattern.empty() && !name.empty()) {
        const std::string_view wanted = take_part(pattern);
        if (wanted == ">") {
            return true;
        }
        if (const std::string_view part = take_part(name); wanted != "*" && wanted != part) {
            return false;
        }
    }
    return pattern.empty() && name.empty();
}

bool covers(std::string_view wide, std::string_view narrow) {
    while (!wide.empty() && !narrow.empty()) {
        const std::string_view wanted = take_part(wide);
        if (wanted == ">") {
            return true;
        }
        if (const std::string_view part = take_part(narrow); part == ">" || (wanted != "*" && wanted != part)) {
            return false;
        }
    }
    return wide.empty() && narrow.empty();
}

bool overlaps(std::string_view one, std::string_view other) {
    while (!one.empty() && !other.empty()) {
        const std::string_view a = take_part(one);
        const std::string_view b = take_part(other);
        if (a == ">" || b == ">") {
            return true;
        }
        if (a != b && a != "*" && b != "*") {
            return false;
        }
    }
    return one.empty() && other.empty();
}

}  // namespace bowline::protocol::topics
