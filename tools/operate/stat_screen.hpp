#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>

#include "bowline/result.hpp"

namespace bowline::tools {

/// A full-screen display of periodically redrawn text. Restores the terminal on destruction.
///
/// Single-threaded; one instance at a time.
class StatScreen {
public:
    /// Fails if the terminal type is unknown.
    static Result<std::unique_ptr<StatScreen>> open();
    ~StatScreen();
    StatScreen(const StatScreen&) = delete;
    StatScreen& operator=(const StatScreen&) = delete;

    /// Draws `head` at the top, `foot` at the bottom, and `text` between them, scrolled to line `first`. The first line
    /// of `text` (column titles) is always shown. Overflow is clipped.
    void draw(const std::string& head, const std::string& text, std::size_t first, const std::string& foot);
    /// Number of text lines that draw() can show, excluding the titles.
    [[nodiscard]] std::size_t page() const;
    /// Number of characters in a line.
    [[nodiscard]] std::size_t width() const;

    enum Key : int { none = -1, up = 0x1000, down, page_up, page_down, resized };
    /// Returns a character or a Key; none after `patience` or on a signal.
    [[nodiscard]] int wait_key(std::chrono::milliseconds patience);

private:
    StatScreen() = default;
};

}  // namespace bowline::tools
