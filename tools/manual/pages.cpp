#include "tools/manual/pages.hpp"

#include <fmt/format.h>

#include "tools/manual/completion.hpp"
#include "tools/manual/manual.hpp"

namespace bowline::tools {

namespace {

void add_page(Command& root, Run& chosen, const char* name, const char* help, std::string (*write)(const Command&)) {
    root.add_subcommand(name, help).callback([root, &chosen, write] {
        chosen = [root, write] {
            fmt::print("{}", write(root));
            return Result<void>();
        };
    });
}

}  // namespace

void add_pages(Command& root, Run& chosen) {
    add_page(root, chosen, "completion", "print the completion script for bash", bash_completion);
    add_page(root, chosen, "manual", "print the manual page bowline(1), for man(1)", command_manual);
}

}  // namespace bowline::tools
