#include "tools/cli/program.hpp"

#include <cerrno>
#include <cstdio>
#include <exception>
#include <new>
#include <string>
#include <system_error>
#include <vector>

#include <fmt/format.h>
#include <sys/resource.h>

#include "os/memory_limit.hpp"
#include "os/standard_descriptors.hpp"
#include "protocol/printable.hpp"
#include "tools/cli/examples.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/output/standard_output.hpp"
#include "tools/process/stop_flag.hpp"

namespace bowline::tools {

namespace {

constexpr int kDone = 0;
constexpr int kFailed = 1;
constexpr int kUsage = 2;

std::span<char* const> given_arguments;

int fail(const Program& program, const std::string& message, int code) {
    // An error without a message has been reported by the command, in a format of its own.
    if (!message.empty()) {
        say("{}: {}\n", program.called(), protocol::printable(message));
    }
    return code;
}

/// Each neighbour takes a descriptor. The library leaves this to the program.
void raise_descriptor_limit() {
    if (rlimit limit{}; getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        limit.rlim_cur = limit.rlim_max;
        setrlimit(RLIMIT_NOFILE, &limit);
    }
}

int run(std::initializer_list<AddCommand> subcommands, int argc, char** argv) {
    Program program("bowline", "Reliable, ordered, exactly-once messages between nodes, at the speed of the device.");
    if (const Result<void> opened = os::open_standard_descriptors(); !opened) {
        return fail(program, opened.error().message, kFailed);
    }
    Command root = program.root();
    root.require_subcommand(1);
    Run chosen;
    for (const AddCommand add : subcommands) {
        add(root, chosen);
    }
    Command help = root.add_subcommand("help", "print the options and examples of a subcommand");
    std::vector<std::string> help_path;  // Program::parse() reads these words itself
    help.add_option("SUBCOMMAND", help_path, "a subcommand, such as `sub` or `journal cat`");
    root.footer("Exit codes: 0 success, 1 failure, 2 wrong usage or configuration. Errors go to standard error.");
    add_examples(root);
    if (const Result<void> read = program.parse(argc, argv); !read) {
        return fail(program, read.error().message, kUsage);
    }
    if (!chosen) {
        return kDone;
    }
    catch_stop_signals();
    raise_descriptor_limit();
    const Result<void> done = chosen();
    if (has_engine_failed() && (done || !done.error().message.empty())) {
        return fail(program, os::no_memory().message, kFailed);
    }
    if (done) {
        // Unwritten output (a full disk, a closed pipe) is a failure.
        return std::fflush(stdout) == 0 ? kDone : fail(program, output_error(errno).message, kFailed);
    }
    return fail(program, done.error().message, done.error().kind == Error::Kind::configuration ? kUsage : kFailed);
}

}  // namespace

std::span<char* const> program_arguments() { return given_arguments; }

int run_program(std::initializer_list<AddCommand> subcommands, int argc, char** argv) {
    given_arguments = {argv, static_cast<std::size_t>(argc)};
    try {
        return run(subcommands, argc, argv);
    } catch (const std::bad_alloc&) {
        say("bowline: out of memory: {}\n", os::kRaiseMemoryLimit);
        return 1;
    } catch (const std::exception& error) {
        // fmt::print() throws if it cannot write.
        const auto* const of_system = dynamic_cast<const std::system_error*>(&error);
        if (of_system == nullptr || of_system->code() != std::errc::broken_pipe) {
            say("bowline: {}\n", protocol::printable(error.what()));
        }
        return 1;
    }
}

}  // namespace bowline::tools
