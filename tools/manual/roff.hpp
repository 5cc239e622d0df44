#pragma once

#include <string>
#include <string_view>

namespace bowline::tools {

// Helpers for writing man(7) pages.

/// Escapes text so that roff sees no requests or escapes in it. Text in `backquotes` becomes bold.
std::string roff(std::string_view text);
/// Like roff(), but all in bold, or in the placeholder font.
std::string roff_bold(std::string_view text);
std::string roff_variable(std::string_view text);

/// The page header: name, manual section, and the version for the footer.
std::string roff_title(std::string_view name, int section, std::string_view version);

}  // namespace bowline::tools
