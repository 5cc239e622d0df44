#include "tools/traffic/symbol_list.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <memory>

#include <fmt/format.h>

#include "bowline/topic.hpp"
#include "tools/errors.hpp"
#include "tools/support/system.hpp"
#include "tools/support/text.hpp"
#include "tools/traffic/topic_text.hpp"

namespace bowline::tools {

namespace {

/// Besides spaces and tabs, what editors and web pages put around a word without showing it: a byte order mark, a
/// no-break space, a zero-width space and an ideographic space.
constexpr std::array<std::string_view, 6> kSymbolPadding = {" ",        "\t",           "\xEF\xBB\xBF",
                                                            "\xC2\xA0", "\xE2\x80\x8B", "\xE3\x80\x80"};

bool is_plain_letter(char letter) { return letter > ' ' && letter <= '~'; }

std::string_view without_padding(std::string_view text) {
    for (std::size_t before = 0; before != text.size();) {
        before = text.size();
        for (const std::string_view padding : kSymbolPadding) {
            text.remove_prefix(text.starts_with(padding) ? padding.size() : 0);
            text.remove_suffix(text.ends_with(padding) ? padding.size() : 0);
        }
    }
    return text;
}

const char* fault_of_encoding(std::string_view line) {
    const bool has_mark = line.starts_with("\xFF\xFE") || line.starts_with("\xFE\xFF");
    const bool has_wide_letters = line.size() >= 2 && ((line[0] == '\0' && is_plain_letter(line[1])) ||
                                                       (line[1] == '\0' && is_plain_letter(line[0])));
    return has_mark || has_wide_letters
               ? "this looks like UTF-16; save the file as UTF-8, or convert it with `iconv -f UTF-16 -t UTF-8`"
               : "this is binary data, or text that is not UTF-8; give a text file with one symbol per line";
}

struct CloseSymbolFile {
    void operator()(std::FILE* file) const { std::fclose(file); }
};

}  // namespace

std::string SymbolList::insert(std::string_view symbol) {
    if (symbol.empty()) {
        return "a symbol cannot be empty";
    }
    if (symbol.find_first_of(kKeyFieldEnds) != std::string_view::npos || symbol.find('\n') != std::string_view::npos) {
        return fmt::format("'{}' is not one symbol: a symbol ends at a space, a tab or a comma", excerpt(symbol));
    }
    ++symbols_;
    keys_.insert(symbol_key(symbol));
    return keys_.size() > keys_max_
               ? fmt::format("a subscription has at most {} message keys; name fewer symbols, or read the whole topic",
                             keys_max_)
               : "";
}

std::string SymbolList::insert_line(std::string_view line) {
    if (line.size() > kTopicKeyedMessageMax && line.find('\0') == std::string_view::npos) {
        return fmt::format("the line is longer than {} bytes; write one symbol per line", kTopicKeyedMessageMax);
    }
    std::string_view symbol = line;
    if (!std::all_of(line.begin(), line.end(), is_plain_letter)) {
        symbol = without_padding(line);
        std::string text(symbol);
        std::erase(text, '\t');
        if (printable(text) != text) {
            return fault_of_encoding(line);
        }
    }
    if (symbol.size() >= 2 && symbol.front() == '"' && symbol.find('"', 1) == symbol.size() - 1) {
        symbol = symbol.substr(1, symbol.size() - 2);  // as a CSV file may have it
    }
    return symbol.empty() ? "" : insert(symbol);
}

Result<void> SymbolList::add(std::string_view symbol) {
    const std::string fault = insert(symbol);
    return fault.empty() ? Result<void>()
                         : usage_error(fmt::format("--key: {}; give one --key for each symbol", fault));
}

Result<void> SymbolList::add_file(const std::string& path) {
    const auto refusal = [&](const std::string& why) {
        return usage_error(fmt::format("--key-file {}: {}", excerpt(path), why));
    };
    const std::unique_ptr<std::FILE, CloseSymbolFile> file(std::fopen(path.c_str(), "re"));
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
