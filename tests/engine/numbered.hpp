#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace bowline::tests {

/// A message that differs from one of another number or length in every few bytes.
inline std::string numbered(std::uint64_t number, std::size_t size) {
    std::string text = std::to_string(number) + "/" + std::to_string(size) + " ";
    while (text.size() < size) {
        text += text;
    }
    text.resize(size);
    return text;
}
inline bool is_numbered(std::string_view text, std::uint64_t number) { return text == numbered(number, text.size()); }

}  // namespace bowline::tests
