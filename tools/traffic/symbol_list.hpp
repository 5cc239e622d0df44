#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "bowline/result.hpp"
#include "tools/traffic/topic_limits.hpp"

namespace bowline::tools {

/// The message keys of the symbols that `bowline sub --key` and `--key-file` name. It refuses a symbol that cannot be
/// the first field of a line of `pub --keyed`, because the subscriber would wait for it in vain.
///
/// Single-threaded.
class SymbolList {
public:
    explicit SymbolList(std::size_t keys_max = kTopicKeysMax) : keys_max_(keys_max) {}

    /// Adds the argument of one --key. If that has quotes or padding, it is also added as it stands, since a program
    /// may have made its keys from the same text.
    Result<void> add(std::string_view text);
    /// Adds one symbol for each line that is not blank. The file may be a pipe. Reading stops at the first fault.
    Result<void> add_file(const std::string& path);

    /// Each key once, in no particular order.
    [[nodiscard]] std::vector<std::uint64_t> keys() const { return {keys_.begin(), keys_.end()}; }

private:
    /// These return what is wrong, or an empty string.
    std::string insert(std::string_view symbol);
    std::string insert_line(std::string_view line);

    std::size_t keys_max_;
    std::unordered_set<std::uint64_t> keys_;
    std::uint64_t symbols_ = 0;  // including repetitions
};

}  // namespace bowline::tools
