// A whole stock market on one topic. README.md explains how to run it.
#include <charconv>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <stdexcept>
#include <string>
#include <system_error>
#include <vector>

#include "market.hpp"

namespace {

std::uint64_t count_of(const std::string& text) {
    std::uint64_t count = 0;
    const char* const end = text.data() + text.size();
    if (const auto [stopped, error] = std::from_chars(text.data(), end, count);
        error != std::errc{} || stopped != end) {
        throw std::runtime_error("'" + text + "' is not a whole number");
    }
    return count;
}

}  // namespace

int main(int argc, char** argv) try {
    std::vector<std::string> words(argv + 1, argv + argc);
    std::string device = "host:market";
    if (!words.empty() && words.back().starts_with("host:")) {
        device = words.back();
        words.pop_back();
    }
    const std::string role = words.empty() ? "" : words.front();
    if (role == "generate" && (words.size() == 2 || words.size() == 3)) {
        generate(words[1], words.size() == 3 ? count_of(words[2]) : 1'000'000);
    } else if (role == "feed" && (words.size() == 3 || words.size() == 4)) {
        feed(device, words[1], count_of(words[2]), words.size() == 4 ? count_of(words[3]) : 100'000);
    } else if (role == "live" && words.size() == 3) {
        live(device, words[1], count_of(words[2]));
    } else if (role == "exchange" && (words.size() == 2 || words.size() == 3)) {
        play_exchange(words[1], words.size() == 3 ? count_of(words[2]) : 100'000);
    } else if (role == "strategy" && words.size() > 1) {
        strategy(device, {words.begin() + 1, words.end()});
    } else if (role == "screen" && words.size() == 1) {
        screen(device);
    } else {
        std::fprintf(stderr,
                     "usage: market_data generate FILE [MESSAGES]\n"
                     "       market_data feed FILE|- SUBSCRIBERS [MESSAGES_PER_SECOND] [host:GROUP]\n"
                     "       market_data live CONFIGURATION SUBSCRIBERS [host:GROUP]\n"
                     "       market_data exchange FILE [MESSAGES_PER_SECOND]\n"
                     "       market_data strategy SYMBOL... [host:GROUP]\n"
                     "       market_data screen [host:GROUP]\n");
        return 2;
    }
    return 0;
} catch (const std::exception& error) {
    std::fprintf(stderr, "market_data: %s\n", error.what());
    return 1;
}
