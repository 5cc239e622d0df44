#include "tools/cli/command_line.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <type_traits>
#include <utility>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "os/home.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/near_word.hpp"
#include "protocol/printable.hpp"
#include "tools/cli/integer_option.hpp"
#include "tools/output/standard_error.hpp"

namespace bowline::tools {

namespace {

/// What people try because other programs or subcommands have it, and what to type instead.
constexpr auto kOtherWords = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"--tail", "--last"},
    {"--head", "--count"},
    {"--since", "--from"},
    {"--to", "--until"},
    {"--jsonl", "--json-lines"},
    {"--ndjson", "--json-lines"},
    {"--times", "--timestamps"},
    {"--timestamps", "--times"},
    {"--journal", "-o journal=DIR"},
});

/// The name that is a slip away from `word`, or else the first that shortens or continues it.
std::optional<std::string> similar_name(const std::string& word, const std::vector<std::string>& names) {
    constexpr std::size_t kCommonMin = 3;
    if (const auto near = protocol::closest(word, std::vector<std::string_view>(names.begin(), names.end()))) {
        return std::string(*near);
    }
    const auto found = std::ranges::find_if(names, [lower = protocol::lower_case(word)](const std::string& name) {
        return std::min(name.size(), lower.size()) >= kCommonMin &&
               (lower.starts_with(name) || name.starts_with(lower));
    });
    return found != names.end() ? std::optional(*found) : std::nullopt;
}

/// `word` begins with two dashes.
std::optional<std::string> similar_option(const Command& command, const std::string& word) {
    std::vector<std::string> long_names = {"help"};
    for (const std::vector<Option>& options : {command.options(), command.options_handed_on()}) {
        for (const Option& option : options) {
            for (const std::string& name : option.names()) {
                const auto* const other = std::ranges::find_if(kOtherWords, [&](const auto& it) {
                    return it.first == word && it.second.substr(0, it.second.find(' ')) == name;
                });
                if (other != kOtherWords.end()) {
                    return std::string(other->second);
                }
                if (name.starts_with("--")) {
                    long_names.push_back(name.substr(2));
                }
            }
        }
    }
    const std::optional<std::string> name = similar_name(word.substr(2), long_names);
    return name ? std::optional("--" + *name) : std::nullopt;
}

/// The end of an error message about `words`, which `command` has not understood. It may be empty.
std::string suggestion_for(const Command& command, const std::vector<std::string>& words) {
    std::vector<std::string> subcommands;
    for (const Command& sub : command.subcommands()) {
        subcommands.push_back(sub.name());
    }
    for (const std::string& whole : words) {
        const std::string word = whole.substr(0, whole.find('='));
        const std::optional<std::string> meant =
            word.starts_with("--") ? similar_option(command, word) : similar_name(word, subcommands);
        if (meant && *meant != word) {
            return fmt::format("; did you mean '{}'?", *meant);
        }
    }
    return "";
}

/// The innermost subcommand that has been parsed.
CLI::App& innermost(CLI::App& app) {
    for (CLI::App* const sub : app.get_subcommands()) {
        if (!sub->get_name().empty()) {
            return innermost(*sub);
        }
    }
    return app;
}

/// The command whose help lists the options of `app`, such as `bowline journal cat`.
std::string command_for_help(const CLI::App& app) {
    if (app.get_parent() == nullptr) {
        return app.get_name();
    }
    return command_for_help(*app.get_parent()) + (app.get_fallthrough() ? "" : " " + app.get_name());
}

}  // namespace

Option Option::required() {
    option_->required();
    return *this;
}

Option Option::type_name(const std::string& name) {
    option_->type_name(name);
    if (name == "FILE" || name == "DIR" || name == "FOLDER" || name == "PATH") {
        const auto expand = [](std::string& path) {
            path = os::with_home(path);
            if (const std::optional<std::string> warning = os::warning_about_path(path)) {
                say("warning: {}\n", protocol::printable(*warning));
            }
            return std::string();
        };
        option_->transform(CLI::Validator(expand, ""));
    }
    return *this;
}

Option Option::default_str(const std::string& text) {
    option_->default_str(text);
    return *this;
}

Option Option::capture_default_str() {
    option_->capture_default_str();
    return *this;
}

Option Option::group(const std::string& name) {
    option_->group(name);
    return *this;
}

Option Option::excludes(const Option& other) {
    option_->excludes(other.option_);
    return *this;
}

Option Option::needs(const Option& other) {
    option_->needs(other.option_);
    return *this;
}

Option Option::delimiter(char between) {
    option_->delimiter(between);
    return *this;
}

Option Option::one_each_time() {
    option_->allow_extra_args(false);
    return *this;
}

Option Option::check(const TakeText& wrong) {
    option_->check(wrong);
    return *this;
}

Option Option::positive() {
    option_->check(CLI::Validator(
        [](std::string& text) {
            double value = 0;
            return CLI::detail::lexical_cast(text, value) && value > 0
                       ? std::string()
                       : fmt::format("must be a number above 0, not '{}'", text);
        },
        "POSITIVE"));
    return *this;
}

Option Option::range(int min, int max) {
    option_->check(CLI::Range(min, max));
    return *this;
}

Option Option::range(unsigned min, unsigned max) {
    option_->check(CLI::Range(min, max));
    return *this;
}

std::vector<std::string> Option::names() const {
    std::vector<std::string> names;
    for (const std::string& name : option_->get_snames()) {
        names.push_back("-" + name);
    }
    for (const std::string& name : option_->get_lnames()) {
        names.push_back("--" + name);
    }
    return names;
}

std::string Option::positional_name() const { return option_->get_name(true); }

bool Option::takes_value() const { return option_->get_type_size_max() > 0 && option_->get_expected_max() > 0; }

std::string Option::value_name() const {
    // CLI11 appends the validator's description after a colon.
    const std::string type = option_->get_type_name();
    return type.substr(0, type.find(':'));
}

std::string Option::default_text() const { return option_->get_default_str(); }

std::string Option::group_name() const { return option_->get_group(); }

std::string Option::help() const { return option_->get_description(); }

Command Command::add_subcommand(const std::string& name, const std::string& help) {
    return Command(*app_->add_subcommand(name, help));
}

Command Command::add_option_group(const std::string& name, const std::string& help) {
    return Command(*app_->add_option_group(name, help));
}

template <typename Value>
Option Command::add_option(const std::string& name, Value& value, const std::string& help) {
    CLI::Option* const option = app_->add_option(name, value, help);
    if constexpr (std::is_integral_v<Value>) {
        option->transform(decimal<Value>());
    } else if constexpr (!std::is_same_v<Value, std::string> && std::is_integral_v<typename Value::value_type>) {
        option->transform(decimal<typename Value::value_type>());
    }
    return Option(*option);
}

template Option Command::add_option(const std::string&, std::string&, const std::string&);
template Option Command::add_option(const std::string&, std::uint16_t&, const std::string&);
template Option Command::add_option(const std::string&, unsigned&, const std::string&);
template Option Command::add_option(const std::string&, std::uint64_t&, const std::string&);
template Option Command::add_option(const std::string&, std::optional<int>&, const std::string&);
template Option Command::add_option(const std::string&, std::vector<int>&, const std::string&);
template Option Command::add_option(const std::string&, std::vector<unsigned>&, const std::string&);
template Option Command::add_option(const std::string&, std::vector<std::string>&, const std::string&);

Option Command::add_option_function(const std::string& name, const TakeText& take, const std::string& help) {
    const auto taken = [name, take](const std::string& text) {
        if (const std::string wrong = take(text); !wrong.empty()) {
            throw CLI::ValidationError(name, wrong);
        }
    };
    return Option(*app_->add_option_function<std::string>(name, taken, help));
}

Option Command::add_flag(const std::string& name, bool& value, const std::string& help) {
    return Option(*app_->add_flag(name, value, help));
}

void Command::set_version_flag(const std::string& name, const std::function<std::string()>& text,
                               const std::string& help) {
    app_->set_version_flag(name, text, help);
}

void Command::require_option(int count) { app_->require_option(count); }

void Command::require_subcommand(int count) { app_->require_subcommand(count); }

void Command::fallthrough() { app_->fallthrough(); }

void Command::footer(const std::string& text) { app_->footer(text); }

void Command::callback(const std::function<void()>& call) { app_->callback(call); }

std::string Command::name() const { return app_->get_name(); }

std::string Command::help() const { return app_->get_description(); }

std::string Command::footer() const { return app_->get_footer(); }

std::vector<Option> Command::options() const {
    std::vector<Option> found;
    // An option group is an unnamed subcommand.
    for (CLI::App* part : app_->get_subcommands([](const CLI::App* sub) { return sub->get_name().empty(); })) {
        const std::vector<Option> more = Command(*part).options();
        found.insert(found.begin(), more.begin(), more.end());
    }
    for (CLI::Option* option : app_->get_options()) {
        if (!option->get_group().empty() && option != app_->get_help_ptr()) {
            found.emplace_back(*option);
        }
    }
    return found;
}

std::vector<Option> Command::options_handed_on() const {
    CLI::App* const parent = app_->get_parent();
    return app_->get_fallthrough() && parent != nullptr ? Command(*parent).options() : std::vector<Option>();
}

std::vector<Command> Command::subcommands() const {
    std::vector<Command> found;
    for (CLI::App* sub : app_->get_subcommands([](const CLI::App*) { return true; })) {
        if (!sub->get_name().empty() && !sub->get_group().empty()) {
            found.emplace_back(*sub);
        }
    }
    return found;
}

Program::Program(const std::string& name, const std::string& help) : app_(std::make_unique<CLI::App>(help, name)) {
    app_->ignore_case();  // in the names of subcommands, which inherit this
    app_->option_defaults()->multi_option_policy(CLI::MultiOptionPolicy::Throw);
}

Program::~Program() = default;

Command Program::root() const { return Command(*app_); }

Result<void> Program::parse(int argc, const char* const* argv) {
    const auto refused_by = [](CLI::App& app, const std::string& message, const std::vector<std::string>& unknown) {
        return Error{Error::Kind::configuration,
                     fmt::format("{}{} (see `{} --help`)", protocol::excerpt(message),
                                 suggestion_for(Command(app), unknown), command_for_help(app))};
    };
    const auto refused = [&](const std::string& message) {
        return refused_by(innermost(*app_), message, app_->remaining(true));
    };
    // CLI11 reads `[a,b]` as a list, and recurses with a copy of the rest for each level of brackets.
    constexpr std::ptrdiff_t kBracketsMax = 64;
    for (int i = 1; i < argc; ++i) {
        if (std::ranges::count(std::string_view(argv[i]), '[') > kBracketsMax) {
            return refused(fmt::format("argument {} has more than {} opening brackets", i, kBracketsMax));
        }
    }
    // For an unknown subcommand, CLI11 would only say that one is required.
    const std::vector<Command> known = root().subcommands();
    if (argc > 1 && argv[1][0] != '-' && std::none_of(known.begin(), known.end(), [&](const Command& sub) {
            return protocol::same_word(sub.name(), argv[1]);
        })) {
        return refused_by(*app_, fmt::format("there is no subcommand '{}'", argv[1]), {argv[1]});
    }
    std::vector<const char*> words(argv, argv + argc);
    if (argc > 1 && protocol::same_word(argv[1], "help") && (argc == 2 || argv[2][0] != '-')) {
        words.erase(words.begin() + 1);
        CLI::App* meant = app_.get();
        for (const char* const word : std::span(words).subspan(1)) {
            const std::vector<Command> below = Command(*meant).subcommands();
            const auto found = std::ranges::find_if(
                below, [word](const Command& sub) { return protocol::same_word(sub.name(), word); });
            if (found == below.end()) {
                return refused_by(*meant, fmt::format("there is no subcommand '{}'", word), {word});
            }
            meant = meant->get_subcommand(found->name());
        }
        words.push_back("--help");
    }
    try {
        app_->parse(static_cast<int>(words.size()), words.data());
    } catch (const CLI::ParseError& error) {
        if (error.get_exit_code() == static_cast<int>(CLI::ExitCodes::Success)) {
            app_->exit(error);  // --help, --version
            return {};
        }
        // Likewise for an unknown nested subcommand.
        const auto chosen = app_->get_subcommands();
        const auto left = chosen.empty() ? std::vector<std::string>() : chosen.front()->remaining();
        if (error.get_exit_code() == static_cast<int>(CLI::ExitCodes::RequiredError) && !left.empty()) {
            return refused(fmt::format("there is no '{}' here", left.front()));
        }
        // CLI11 lists them backwards.
        if (const std::vector<std::string> extras = app_->remaining(true);
            error.get_exit_code() == static_cast<int>(CLI::ExitCodes::ExtrasError) && extras.size() > 1) {
            std::string text = "The following arguments were not expected:";
            for (const std::string& extra : extras) {
                text.append(" ").append(extra);
            }
            return refused(text);
        }
        return refused(error.what());
    }
    return {};
}

std::string Program::called() const {
    const auto chosen = app_->get_subcommands();
    return chosen.empty() ? app_->get_name() : app_->get_name() + " " + chosen.front()->get_name();
}

}  // namespace bowline::tools
