#include "tools/operate/stat_screen.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <sstream>

#include <fmt/format.h>
#include <ncurses.h>

#include "protocol/printable.hpp"

namespace bowline::tools {

Result<std::unique_ptr<StatScreen>> StatScreen::open() {
    // Not initscr(), which exits on failure.
    if (newterm(nullptr, stdout, stdin) == nullptr) {
        const char* const name = std::getenv("TERM");
        return Error{Error::Kind::system, fmt::format("TERM='{}' is no terminal that can be drawn on: set TERM to what "
                                                      "this one is (such as xterm), or add --once",
                                                      name != nullptr ? name : "")};
    }
    cbreak();
    noecho();
    keypad(stdscr, TRUE);
    curs_set(0);
    return std::unique_ptr<StatScreen>(new StatScreen);
}

StatScreen::~StatScreen() { endwin(); }

std::size_t StatScreen::page() const { return static_cast<std::size_t>(std::max(getmaxy(stdscr) - 3, 1)); }

std::size_t StatScreen::width() const { return static_cast<std::size_t>(std::max(getmaxx(stdscr), 1)); }

void StatScreen::draw(const std::string& head, const std::string& text, std::size_t first, const std::string& foot) {
    const int lines = getmaxy(stdscr);
    const int columns = getmaxx(stdscr);
    const auto put = [&](int y, const std::string& line, attr_t look) {
        attr_set(look, 0, nullptr);
        mvaddnstr(y, 0, protocol::printable(line).c_str(), columns);
    };
    erase();
    put(0, head, A_BOLD);
    std::istringstream in(text);
    std::string line;
    int y = 1;
    for (std::size_t number = 0; y < lines - 1 && std::getline(in, line); ++number) {
        if (number == 0) {
            line.resize(std::max(line.size(), static_cast<std::size_t>(columns)), ' ');
            put(y++, line, A_REVERSE);
        } else if (number > first) {
            put(y++, line, A_NORMAL);
        }
    }
    put(lines - 1, foot, A_DIM);
    refresh();
}

int StatScreen::wait_key(std::chrono::milliseconds patience) {
    timeout(static_cast<int>(patience.count()));
    switch (const int key = getch()) {
        case ERR:
            return none;
        case KEY_UP:
            return up;
        case KEY_DOWN:
            return down;
        case KEY_PPAGE:
            return page_up;
        case KEY_NPAGE:
            return page_down;
        case KEY_RESIZE:
            return resized;
        case 'L' - '@':  // Ctrl-L: redraw a garbled screen
            clearok(stdscr, TRUE);
            return none;
        default:
            return key;
    }
}

}  // namespace bowline::tools
