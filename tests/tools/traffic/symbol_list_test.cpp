#include "tools/traffic/symbol_list.hpp"

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "../scratch_folder.hpp"
#include "tools/traffic/topic_text.hpp"

namespace bowline::tools {
namespace {

using namespace std::string_literals;

/// Returns the error without the file's path, or an empty string.
std::string add_symbol_file(SymbolList& list, const std::string& content) {
    const ScratchFolder folder;
    std::ofstream(folder / "symbols", std::ios::binary) << content;
    const Result<void> added = list.add_file(folder / "symbols");
    const std::string prefix = "--key-file " + (folder / "symbols") + ": ";
    EXPECT_TRUE(added || added.error().message.starts_with(prefix));
    return added ? "" : added.error().message.substr(prefix.size());
}

TEST(SymbolList, AFileGivesTheKeysOfPubHoweverItWasSaved) {
    const std::vector<std::uint64_t> wanted = {key_of_line("BRK.A 1"), key_of_line("700,2"), key_of_line("0700\t3"),
                                               key_of_line("NESTLÉ 4")};
    for (const char* content :
         {"BRK.A\n700\n0700\nNESTLÉ\n", "BRK.A\r\n700\r\n0700\r\nNESTLÉ", "BRK.A\r700\r0700\rNESTLÉ\r",
          "\uFEFFBRK.A\n700\n\uFEFF0700\nNESTLÉ\n700\n", "\n \t\n  BRK.A\t\n\n700\u00A0\n0700 \r\r\nNESTLÉ\u200B\n\n",
          "\"BRK.A\"\r\n700\r\n\"0700\"\r\n\"\"\r\n \"NESTLÉ\""}) {
        SymbolList list;
        EXPECT_EQ(add_symbol_file(list, content), "");
        EXPECT_TRUE(std::ranges::is_permutation(list.keys(), wanted)) << content;
    }
}

TEST(SymbolList, AFaultIsReportedWithItsLine) {
    const std::vector<std::pair<std::string, std::string>> cases = {
        {"A\r\n\r\nBRK A\r\n", "line 3: 'BRK A' is not one symbol"},
        {"A\rB,C\r", "line 2: 'B,C' is not one symbol"},
        {"A\tB", "line 1: 'A\\tB' is not one symbol"},
        {"\xFF\xFEM\0\n\0"s, "line 1: this looks like UTF-16"},
        {"\0M\0\n"s, "line 1: this looks like UTF-16"},
        {"A\n\x1B[2J\n", "line 2: this is binary data"},
        {"NESTL\xC9\n", "line 1: this is binary data, or text that is not UTF-8"},
        {std::string(70'000, 'A'), "line 1: the line is longer than 65536 bytes"},
        {"", "it has no symbols"},
        {"\uFEFF\r\n \r\n", "it has no symbols"}};
    for (const auto& [content, says] : cases) {
        SymbolList list;
        EXPECT_TRUE(list.add("GIVEN"));
        EXPECT_EQ(add_symbol_file(list, content).substr(0, says.size()), says);
    }
}

TEST(SymbolList, TheLimitCountsDistinctKeysOfAllSources) {
    SymbolList list(3);
    EXPECT_TRUE(list.add("A"));
    EXPECT_EQ(add_symbol_file(list, "A\nB\nB\nC\nA\n"), "");
    EXPECT_TRUE(add_symbol_file(list, "C\nD\n").starts_with("line 2: a subscription has at most 3 message keys"));
}

}  // namespace
}  // namespace bowline::tools
