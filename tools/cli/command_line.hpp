#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "bowline/result.hpp"

// CLI11's header takes five seconds to compile, so only command_line.cpp includes it.
namespace CLI {  // NOLINT(readability-identifier-naming): its own name
class App;
class Option;
}  // namespace CLI

namespace bowline::tools {

/// Consumes or validates a value. Returns an error message, or an empty string on success.
using TakeText = std::function<std::string(const std::string&)>;

/// Handle to an option or positional argument, which its command owns. Copies refer to the same option. Setters use
/// CLI11's names.
class Option {
public:
    explicit Option(CLI::Option& option) : option_(&option) {}

    Option required();
    /// Sets the value's name in --help. A FILE, DIR, FOLDER or PATH may begin with `~`, which a shell leaves in
    /// `--a=~/b`.
    Option type_name(const std::string& name);
    /// Sets the default shown in --help: `text`, or the variable's current value.
    Option default_str(const std::string& text);
    Option capture_default_str();
    /// Sets the option's heading in --help.
    Option group(const std::string& name);
    Option excludes(const Option& other);
    Option needs(const Option& other);
    /// Sets the separator for list elements within one argument.
    Option delimiter(char between);
    /// Makes a list option take one argument per occurrence.
    Option one_each_time();
    Option check(const TakeText& wrong);
    /// Requires a positive number, or one from `min` to `max`.
    Option positive();
    Option range(int min, int max);
    Option range(unsigned min, unsigned max);

    /// Returns the names as typed (`-o`, `--name`), long form last. Empty for a positional argument.
    [[nodiscard]] std::vector<std::string> names() const;
    [[nodiscard]] std::string positional_name() const;
    /// Whether the option takes a value, and the value's name and default (empty: none).
    [[nodiscard]] bool takes_value() const;
    [[nodiscard]] std::string value_name() const;
    [[nodiscard]] std::string default_text() const;
    [[nodiscard]] std::string group_name() const;
    [[nodiscard]] std::string help() const;

private:
    CLI::Option* option_;
};

/// Handle to a command, which the Program owns: `bowline` itself, a subcommand or an option group. Copies refer to the
/// same command.
class Command {
public:
    explicit Command(CLI::App& app) : app_(&app) {}

    Command add_subcommand(const std::string& name, const std::string& help);
    Command add_option_group(const std::string& name, const std::string& help);
    /// `name` is `--name`, or `NAME` for a positional argument. `value` must outlive the command line. Supports
    /// strings, numbers, optional numbers and lists: see the end of command_line.cpp.
    template <typename Value>
    Option add_option(const std::string& name, Value& value, const std::string& help);
    /// Passes the value's text to `take`.
    Option add_option_function(const std::string& name, const TakeText& take, const std::string& help);
    Option add_flag(const std::string& name, bool& value, const std::string& help);
    /// Adds a flag that prints `text` and exits.
    void set_version_flag(const std::string& name, const std::function<std::string()>& text, const std::string& help);

    /// Requires exactly `count`.
    void require_option(int count);
    void require_subcommand(int count);
    /// Passes unknown options to the parent command.
    void fallthrough();
    /// Sets the text at the end of --help.
    void footer(const std::string& text);
    /// `call` runs after parsing, if this command was selected.
    void callback(const std::function<void()>& call);

    // Introspection for the manual page and shell completion. Omits anything hidden from --help.

    [[nodiscard]] std::string name() const;
    [[nodiscard]] std::string help() const;
    [[nodiscard]] std::string footer() const;
    /// Returns options and positional arguments in order, including option groups but not --help.
    [[nodiscard]] std::vector<Option> options() const;
    /// Returns the parent's options if fallthrough() is set.
    [[nodiscard]] std::vector<Option> options_handed_on() const;
    [[nodiscard]] std::vector<Command> subcommands() const;

private:
    CLI::App* app_;
};

/// A program's command line. Owns its commands and lives as long as anything bound to it.
class Program {
public:
    Program(const std::string& name, const std::string& help);
    ~Program();
    Program(const Program&) = delete;
    Program& operator=(const Program&) = delete;

    [[nodiscard]] Command root() const;
    /// Parses the arguments and runs the selected commands' callbacks. --help, `help` and --version only print. Errors
    /// are Kind::configuration.
    Result<void> parse(int argc, const char* const* argv);
    /// `bowline cat`, or `bowline` when no subcommand was named.
    [[nodiscard]] std::string called() const;

private:
    std::unique_ptr<CLI::App> app_;
};

}  // namespace bowline::tools
