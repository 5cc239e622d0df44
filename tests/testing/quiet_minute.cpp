// A benchmark: a quiet simulated minute of five nodes, with their start. It fails if the world has needed more than
// 200 MiB, or with an argument, more than that many milliseconds of CPU time.
#include <ctime>
#include <iostream>
#include <string>

#include <sys/resource.h>

#include "programs.hpp"

int main(int argc, char** argv) try {
    using namespace bowline::testing;
    std::cout << "the world begins" << std::endl;  // for no_system_calls.sh
    const auto began = std::chrono::steady_clock::now();
    {
        World world;
        const ReplicaSet set(world, 10);
        world.run_for(1min);
        if (set.reader->texts != numbers(10)) {
            throw WorldError(world.report());
        }
    }
    const auto elapsed = std::chrono::steady_clock::now() - began;
    const long cpu_ms = std::clock() / (CLOCKS_PER_SEC / 1000);
    rusage usage{};
    getrusage(RUSAGE_SELF, &usage);
    const long mebibytes = usage.ru_maxrss / 1024;
    std::cout << "a simulated minute of five nodes: " << elapsed / 1ms << " ms, " << cpu_ms << " ms of CPU time, "
              << mebibytes << " MiB" << std::endl;
    return mebibytes <= 200 && (argc < 2 || cpu_ms <= std::stol(argv[1])) ? 0 : 1;
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
