#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace bowline::tools {

/// A setting's help for a terminal or a file: of each Markdown link, only the text stays. Brackets in code stay too.
inline std::string without_links(std::string_view markdown) {
    std::string text;
    std::size_t link_at = 0;
    bool is_code = false;
    for (std::size_t i = 0; i < markdown.size(); ++i) {
        is_code = is_code != (markdown[i] == '`');
        link_at = !is_code && markdown[i] == '[' ? text.size() : link_at;
        const bool ends_text = !is_code && markdown.substr(i).starts_with("](");
        if (const std::size_t end = ends_text ? markdown.find(')', i) : std::string_view::npos;
            end != std::string_view::npos) {
            text.erase(link_at, 1);
            i = end;
        } else {
            text += markdown[i];
        }
    }
    return text;
}

}  // namespace bowline::tools
