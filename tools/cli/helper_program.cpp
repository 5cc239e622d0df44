#include "tools/cli/helper_program.hpp"

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <vector>

#include <fmt/format.h>
#include <unistd.h>

#include "os/descriptor.hpp"
#include "tools/cli/errors.hpp"
#include "tools/output/standard_error.hpp"

namespace bowline::tools {

namespace {

bool is_in_helper = false;

}  // namespace

std::string command_path() {
    std::error_code without_proc;
    const std::string own = is_in_helper ? "" : std::filesystem::read_symlink("/proc/self/exe", without_proc).string();
    return own.empty() ? program_arguments().front() : own;
}

bool is_program(const std::string& path) {
    return access(path.c_str(), X_OK) == 0 && !std::filesystem::is_directory(path);
}

std::string find_helper(const std::string& name, const std::string& built_in) {
    using Path = std::filesystem::path;
    const Path own = Path(command_path()).parent_path();
    for (const Path& directory :
         {own / built_in, own.parent_path() / BOWLINE_HELPERS_FROM_PREFIX, Path(BOWLINE_HELPERS_DIR)}) {
        if (const Path path = (directory / name).lexically_normal(); is_program(path)) {
            return path;
        }
    }
    return "";
}

Error execute_helper(const std::string& subcommand) {
    const std::string name = "bowline-" + subcommand;
    std::string command = command_path();
    std::string helper = find_helper(name, ".");
    if (helper.empty()) {
        return system_error(
            fmt::format("this subcommand needs the program '{}', which is neither beside {} nor in {}: "
                        "copy it to one of those places, install Bowline again, or build it with `./run build`",
                        name, command, BOWLINE_HELPERS_DIR));
    }
    std::vector<char*> arguments = {helper.data(), command.data()};
    arguments.insert(arguments.end(), program_arguments().begin() + 1, program_arguments().end());
    arguments.push_back(nullptr);
    execv(helper.c_str(), arguments.data());
    const int error = errno;
    const bool is_damaged = error == ENOEXEC || error == ENOENT || error == ELIBBAD;
    return system_error(fmt::format("cannot run {}: {}{}", helper, os::explain_file_errno(error),
                                    is_damaged ? "; install or build it again" : ""));
}

int run_helper_program(const std::string& subcommand, AddCommand add, int argc, char** argv) {
    if (argc < 3 || !is_program(argv[1])) {
        say("bowline-{0}: this is a helper program of `bowline`; run `bowline {0}` instead\n", subcommand);
        return 2;
    }
    is_in_helper = true;
    return run_program({add}, argc - 1, argv + 1);
}

}  // namespace bowline::tools
