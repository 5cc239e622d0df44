#include "tools/manual/roff.hpp"

#include <fmt/format.h>

namespace bowline::tools {

namespace {

// Escapes one character. Hyphens stay ASCII, because readers copy names and options from the page.
std::string_view escaped(char c) {
    switch (c) {
        case '\\':
            return "\\e";
        case '-':
            return "\\-";
        case '\'':
            return "\\(aq";
        case '^':
            return "\\(ha";
        case '~':
            return "\\(ti";
        default:
            return {};
    }
}

}  // namespace

std::string roff(std::string_view text) {
    std::string page;
    bool bold = false;
    bool line_begins = true;
    for (const char c : text) {
        if (c == '`') {
            bold = !bold;
            page += bold ? "\\fB" : "\\fR";
        } else if (const std::string_view escape = escaped(c); !escape.empty()) {
            page += escape;
        } else {
            page += line_begins && c == '.' ? "\\&" : "";
            page += c;
        }
        line_begins = c == '\n';
    }
    return page;
}

std::string roff_bold(std::string_view text) { return "\\fB" + roff(text) + "\\fR"; }
std::string roff_variable(std::string_view text) { return "\\fI" + roff(text) + "\\fR"; }

std::string roff_title(std::string_view name, int section, std::string_view version) {
    return fmt::format(".TH \"{}\" {} \"\" \"Bowline {}\" \"Bowline\"\n", roff(name), section, version);
}

}  // namespace bowline::tools
