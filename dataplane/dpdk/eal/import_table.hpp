#pragma once

#include <span>
#include <string_view>

namespace bowline::dataplane::dpdk {

struct Redirection {
    std::string_view symbol;
    void* replacement;
};

/// Points the imports of loaded ELF objects at other functions, as the dynamic linker would for LD_PRELOAD, but only
/// in the shared libraries whose file name starts with `prefix`. Each library is treated once. False if one's table
/// could not be written. Any thread.
bool redirect_imports(std::span<const Redirection> redirections, std::string_view prefix);

}  // namespace bowline::dataplane::dpdk
