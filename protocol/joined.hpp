#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <type_traits>

namespace bowline::protocol {

/// The items, with `separator` between them. `text_of` gives an item's text or number. Much cheaper to compile than
/// fmt::join.
template <typename Items, typename TextOf = std::identity>
[[nodiscard]] std::string joined(const Items& items, std::string_view separator, TextOf text_of = {}) {
    std::string text;
    for (const auto& item : items) {
        text += text.empty() ? "" : separator;
        if constexpr (std::is_integral_v<std::remove_cvref_t<std::invoke_result_t<TextOf, decltype(item)>>>) {
            text += std::to_string(std::invoke(text_of, item));
        } else {
            text += std::invoke(text_of, item);
        }
    }
    return text;
}

}  // namespace bowline::protocol
