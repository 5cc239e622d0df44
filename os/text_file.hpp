#pragma once

#include <array>
#include <cstdio>
#include <memory>
#include <sstream>
#include <string>

namespace bowline::os {

/// A file's text; empty if it cannot be read. A child that another thread starts meanwhile would inherit the descriptor
/// of a std::ifstream.
inline std::istringstream read_text_file(const std::string& path) {
    const auto close = [](std::FILE* file) { std::fclose(file); };
    const std::unique_ptr<std::FILE, decltype(close)> file(std::fopen(path.c_str(), "re"), close);
    std::string text;
    std::array<char, 4096> chunk{};
    while (const std::size_t bytes = file ? std::fread(chunk.data(), 1, chunk.size(), file.get()) : 0) {
        text.append(chunk.data(), bytes);
    }
    return std::istringstream(text);
}

}  // namespace bowline::os
