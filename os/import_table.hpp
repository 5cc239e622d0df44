#pragma once

#include <functional>
#include <span>
#include <string_view>

namespace bowline::os {

struct Redirection {
    std::string_view symbol;
    void* replacement;
};

/// Points the imports of loaded ELF objects at other functions, as the dynamic linker would for LD_PRELOAD, but only
/// in the objects whose file name `is_chosen`, and in the one that holds the address `also`. Each object is treated
/// once. False if one's table could not be written. Any thread.
bool redirect_imports(std::span<const Redirection> redirections,
                      const std::function<bool(std::string_view file)>& is_chosen, const void* also);

/// The function that an import of `symbol` means without redirection.
[[nodiscard]] void* imported_function(const char* symbol);

}  // namespace bowline::os
