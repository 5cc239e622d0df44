#pragma once

#include <array>
#include <cstddef>

namespace bowline::protocol {

/// The names in the text of a list of enumerators, such as "none, too_short". Made at compile time.
template <std::size_t kBytes>
class EnumNames {
public:
    consteval explicit EnumNames(const char (&list)[kBytes]) {
        for (std::size_t from = 0, to = 0; from < kBytes; ++from) {
            if (list[from] != ' ') {
                text_[to++] = list[from] == ',' ? '\0' : list[from];
            }
        }
    }

    /// Linear in the length of the list.
    [[nodiscard]] constexpr const char* at(std::size_t index) const {
        std::size_t start = 0;
        for (; index > 0 && start + 1 < kBytes; ++start) {
            index -= text_[start] == '\0' ? 1U : 0U;
        }
        return text_[start] != '\0' ? &text_[start] : "unknown";
    }

private:
    std::array<char, kBytes> text_{};  ///< each name with its terminator
};

}  // namespace bowline::protocol

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are types
/// Defines `enum class Name : Base`, and `name_of(Name)`, which returns an enumerator's name with static storage. The
/// enumerators have no values of their own. clang-format would indent them as arguments, so turn it off around them.
#define BOWLINE_NAMED_ENUM(Name, Base, ...)                                   \
    enum class Name : Base { __VA_ARGS__ };                                   \
    [[nodiscard]] inline const char* name_of(Name value) {                    \
        static constexpr ::bowline::protocol::EnumNames kNames(#__VA_ARGS__); \
        return kNames.at(static_cast<std::size_t>(value));                    \
    }
// NOLINTEND(bugprone-macro-parentheses)
