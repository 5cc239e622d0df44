// What subscribing by message key and conflation cost and save, through the public API. run.py runs all measurements.
#include <cstdio>
#include <exception>
#include <string>
#include <vector>

#include "bench/market/market.hpp"

int main(int argc, char** argv) try {
    namespace bench = bowline::bench;
    const std::vector<std::string> words(argv + 1, argv + argc);
    if (words.size() == 1 && words[0] == "bytes") {
        bench::measure_bytes();
    } else if (words.size() == 1 && words[0] == "instructions") {
        bench::count_instructions();
    } else if (words.size() == 2 && words[0] == "memory") {
        bench::measure_memory(std::stoul(words[1]));
    } else if (words.size() == 2 && words[0] == "age") {
        bench::measure_age(words[1]);
    } else {
        std::fprintf(stderr, "usage: market-bench bytes | instructions | memory KEYS | age udp|host:GROUP\n");
        return 2;
    }
    return 0;
} catch (const std::exception& error) {
    std::fprintf(stderr, "market-bench: %s\n", error.what());
    return 1;
}
