// The headers of other projects that most units read. compiler.sh precompiles them for the units that it recompiles.
#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <bitset>
#include <charconv>
#include <chrono>
#include <cmath>
#include <condition_variable>
#include <cstring>
#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>
#include <future>
#include <list>
#include <map>
#include <memory>
#include <memory_resource>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <sstream>
#include <string>
#include <thread>
#include <unordered_map>
#include <unordered_set>
#include <variant>
#include <vector>

// In an unoptimized unit, fmt turns optimization on with a pragma. GCC 12 then leaves __OPTIMIZE__ defined, and the
// intrinsics in DPDK's headers do not compile.
#ifndef __OPTIMIZE__
#define FMT_GCC_PRAGMA(pragma)
#endif
#include <fmt/format.h>

// Only tests and their libraries are unoptimized.
#if !defined(__OPTIMIZE__) && __has_include(<gtest/gtest.h>)
#include <gtest/gtest.h>
#endif

// Only cold code uses JSON.
#if defined(BOWLINE_COLD) || !defined(__OPTIMIZE__)
#include <nlohmann/json.hpp>

#ifdef __clang__
/// Never called. Clang stores the templates that it instantiates here, and so does not instantiate them in each unit.
inline std::string instantiate_common_templates(const std::string& text, std::uint64_t number) {
    nlohmann::ordered_json json = {{"text", text}, {"number", number}, {"ratio", 0.5}, {"flag", true}};
    json["list"].push_back(nlohmann::ordered_json::parse(text, nullptr, false));
    return fmt::format("{} {} {} {}", json.dump(), json.at("number").get<std::uint64_t>(), json.value("ratio", 0.0),
                       json.value("text", "").c_str());
}
#endif
#endif
