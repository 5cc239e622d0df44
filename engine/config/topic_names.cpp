// The public checks of topic names and patterns, which need no engine.
#include <charconv>
#include <cstdint>
#include <new>
#include <string_view>
#include <system_error>

#include <fmt/format.h>

#include "bowline/topic.hpp"
#include "engine/errors.hpp"
#include "os/memory_limit.hpp"
#include "protocol/printable.hpp"
#include "protocol/topics/names.hpp"

namespace bowline {

namespace {

Result<void> topic_verdict(const char* noun, std::string_view text, const char* fault) try {
    return fault == nullptr ? Result<void>()
                            : engine::usage_error(fmt::format("{} '{}' {}", noun, protocol::excerpt(text), fault));
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

}  // namespace

Result<void> check_topic_name(std::string_view name) {
    return topic_verdict("topic", name, protocol::topics::fault_of_name(name));
}

Result<void> check_topic_pattern(std::string_view pattern) {
    return topic_verdict("pattern", pattern, protocol::topics::fault_of_pattern(pattern));
}

bool topic_matches(std::string_view pattern, std::string_view name) { return protocol::topics::matches(pattern, name); }

std::uint64_t symbol_key(std::string_view symbol) {
    std::uint64_t number = 0;
    const char* const end = symbol.data() + symbol.size();
    const auto [stopped, error] = std::from_chars(symbol.data(), end, number);
    // 0700 and 700 are different symbols.
    if (error == std::errc{} && stopped == end && (symbol.size() == 1 || symbol.front() != '0')) {
        return number;
    }
    std::uint64_t hash = 0xCBF29CE484222325U;
    for (const char letter : symbol) {
        hash = (hash ^ static_cast<unsigned char>(letter)) * 0x100000001B3U;
    }
    return hash;
}

}  // namespace bowline
