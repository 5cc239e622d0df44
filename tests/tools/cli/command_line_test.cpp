#include "tools/cli/command_line.hpp"

#include <iterator>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "../../bad_input.hpp"
#include "protocol/printable.hpp"
#include "tools/cli/options.hpp"

namespace bowline::tools {
namespace {

struct Parsed {
    CommonOptions common;
    std::uint64_t count = 0;
    std::vector<int> cpus;
    Duration time;
    std::string error;
};

Parsed parse(const std::string& line) {
    Parsed parsed;
    Program program("bowline", "");
    Command command = program.root().add_subcommand("try", "");
    bind_common(command, parsed.common);
    command.add_option("--count", parsed.count, "").positive();
    command.add_option("--cpus", parsed.cpus, "").delimiter(',');
    add_duration(command, "--time", parsed.time, "");
    std::istringstream stream(line);
    const std::vector<std::string> words(std::istream_iterator<std::string>(stream), {});
    std::vector<const char*> argv = {"bowline", "try"};
    for (const std::string& word : words) {
        argv.push_back(word.c_str());
    }
    if (const Result<void> read = program.parse(static_cast<int>(argv.size()), argv.data()); !read) {
        parsed.error = read.error().message;
    }
    return parsed;
}

TEST(CommandLine, NumbersAreNeverOctal) {
    const Parsed parsed = parse("--count 010 --cpu 010 --cpus 08,010,-1");
    EXPECT_EQ(parsed.error, "");
    EXPECT_EQ(parsed.count, 10U);
    EXPECT_EQ(parsed.common.cpu, 10);
    EXPECT_EQ(parsed.cpus, std::vector({8, 10, -1}));
}

TEST(CommandLine, CountsMayHaveAnExponentAndMustFit) {
    EXPECT_EQ(parse("--count 1e6").count, 1'000'000U);
    EXPECT_EQ(parse("--count 0x10").count, 16U);
    for (const std::string text : {"-1", "1.5", "99999999999999999999"}) {
        EXPECT_TRUE(parse("--count " + text).error.starts_with("--count: must be a whole number")) << text;
    }
}

TEST(CommandLine, RepeatedPeersTakeLinearTime) {
    const auto configure = [](std::size_t peers) {
        std::ostringstream line;
        line << "--name a --device null --address 10.0.0.1/8";
        for (std::size_t i = 0; i < peers; ++i) {
            line << " --peer p" << i << "=10.1." << i / 256 << '.' << i % 256;
        }
        const Result<Config> config = parse(line.str()).common.config();
        ASSERT_TRUE(config);
        EXPECT_EQ(config->peers.size(), peers);
    };
    bad_input::expect_linear(32'767, configure);
}

TEST(CommandLine, HugeWordsGetShortErrors) {
    const std::string word(100'000, 'x');
    for (const std::string& line :
         {word, "--" + word, "--time " + word, "--cpus " + std::string(1000, '[') + '1' + std::string(1000, ']')}) {
        const std::string error = parse(line).error;
        EXPECT_NE(error, "");
        EXPECT_LT(error.size(), 300U);
    }
}

TEST(CommandLine, ADamagedLineIsReadOrRefusedInOneLine) {
    const std::string good =
        "--name a --device null --address 10.0.0.1/24 --peer b=10.0.0.2 -o mtu=1KiB --count 1e3 --cpus 0,1 --time=1.5s";
    for (std::uint32_t seed = 0; seed < 2000; ++seed) {
        testing::internal::CaptureStdout();  // some lines turn into -h
        const Parsed parsed = parse(bad_input::damaged(good, seed));
        testing::internal::GetCapturedStdout();
        const Result<Config> config = parsed.common.config();
        ASSERT_TRUE(protocol::is_printable(parsed.error)) << seed;
        ASSERT_TRUE(config || protocol::is_printable(config.error().message)) << seed;
    }
}

}  // namespace
}  // namespace bowline::tools
