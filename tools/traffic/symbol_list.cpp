#include "tools/traffic/symbol_list.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <memory>
#include <optional>

#include <fmt/format.h>

#include "bowline/topic.hpp"
#include "tools/cli/errors.hpp"
#include "tools/support/system.hpp"
#include "tools/support/text.hpp"
#include "tools/traffic/topic_text.hpp"

namespace bowline::tools {

namespace {

std::string fault_of_encoding(std::string_view line) {
    const std::string advice = advice_on_utf16(line);
    return advice.empty() ? "this is binary data, or text that is not UTF-8; give a text file with one symbol per line"
                          : "this " + advice;
}

std::string not_one_symbol(std::string_view text) {
    return fmt::format("'{}' is not one symbol: outside double quotes, a symbol ends at a space, a tab or a comma",
                       excerpt(text));
}

struct CloseSymbolFile {
    void operator()(std::FILE* file) const { std::fclose(file); }
};

}  // namespace

std::string SymbolList::insert(std::string_view symbol) {
    ++symbols_;
    keys_.insert(symbol_key(symbol));
    return keys_.size() > keys_max_
               ? fmt::format("a subscription has at most {} message keys; name fewer symbols, or read the whole topic",
                             keys_max_)
               : "";
}

std::string SymbolList::insert_line(std::string_view line) {
    if (line.size() > kTopicKeyedMessageMax && !line.contains('\0')) {
        return fmt::format("the line is longer than {} bytes; write one symbol per line", kTopicKeyedMessageMax);
    }
    if (std::ranges::any_of(line, [](char letter) { return letter < ' ' || letter > '~'; })) {
        std::string text(without_padding(line));
        std::erase(text, '\t');
        if (printable(text) != text) {
            return fault_of_encoding(line);
        }
    }
    const std::optional<std::string_view> symbol = sole_symbol(line);
    return !symbol ? not_one_symbol(without_padding(line)) : symbol->empty() ? "" : insert(*symbol);
}

Result<void> SymbolList::add(std::string_view text) {
    const std::optional<std::string_view> symbol = sole_symbol(text);
    if (!symbol) {
        return usage_error(
            fmt::format("--key: {}; give one --key for each symbol, or quote twice, as in --key '\"BRK A\"'",
                        not_one_symbol(text)));
    }
    if (symbol->empty()) {
        return usage_error("--key: a symbol cannot be empty");
    }
    keys_.insert(symbol_key(text));
    const std::string fault = insert(*symbol);
    return fault.empty() ? Result<void>() : usage_error("--key: " + fault);
}

Result<void> SymbolList::add_file(const std::string& path) {
    const auto refusal = [&](const std::string& why) {
        return usage_error(fmt::format("--key-file {}: {}", excerpt(path), why));
    };
    const std::unique_ptr<std::FILE, CloseSymbolFile> file(std::fopen(path == "-" ? "/dev/stdin" : path.c_str(), "re"));
    if (!file) {
        return refusal("cannot read it: " + explain_errno(errno));
    }
    const std::uint64_t symbols_before = symbols_;
    std::uint64_t number = 1;
    std::string line;
    for (int previous = 0, letter = 0; letter != EOF; previous = letter) {
        letter = getc_unlocked(file.get());
        if (letter == EOF && std::ferror(file.get()) != 0) {
            return refusal("cannot read it: " + explain_errno(errno));
        }
        if (letter != EOF && letter != '\r' && letter != '\n' && line.size() <= kTopicKeyedMessageMax) {
            line += static_cast<char>(letter);
        } else if (letter != '\n' || previous != '\r') {
            if (const std::string fault = insert_line(line); !fault.empty()) {
                return refusal(fmt::format("line {}: {}", number, fault));
            }
            line.clear();
            ++number;
        }
    }
    return symbols_ != symbols_before ? Result<void>() : refusal("it has no symbols; write one on each line");
}

}  // namespace bowline::tools
