#include "bench/command/core_distance.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <thread>
#include <vector>

#include "processor/processor.hpp"
#include "tools/process/cpu.hpp"

namespace bowline::tools {

double core_distance_ns(std::pair<int, int> cpus) {
    using Clock = std::chrono::steady_clock;
    constexpr unsigned batch = 64;
    constexpr std::size_t batches = 64;
    alignas(processor::kLineBytesMax) std::atomic<unsigned> there{0};
    alignas(processor::kLineBytesMax) std::atomic<unsigned> back{0};
    std::vector<double> times;
    std::thread reflector([&, cpu = cpus.second] {
        static_cast<void>(pin_this_thread(cpu));
        for (unsigned seen = 0; seen != ~0U;) {
            const unsigned now = there.load(std::memory_order_acquire);
            if (now != seen) {
                seen = now;
                back.store(now, std::memory_order_release);
            }
        }
    });
    std::thread caller([&, cpu = cpus.first] {
        static_cast<void>(pin_this_thread(cpu));
        unsigned number = 0;
        // If another process occupies a CPU, each round trip takes a time slice.
        const auto deadline = Clock::now() + std::chrono::milliseconds(100);
        while (times.size() < batches && (times.empty() || Clock::now() < deadline)) {
            const auto begin = Clock::now();
            for (unsigned i = 0; i < batch; ++i) {
                there.store(++number, std::memory_order_release);
                while (back.load(std::memory_order_acquire) != number) {
                }
            }
            times.push_back(std::chrono::duration<double, std::nano>(Clock::now() - begin).count() / batch);
        }
        there.store(~0U, std::memory_order_release);
    });
    caller.join();
    reflector.join();
    const auto middle = times.begin() + static_cast<std::ptrdiff_t>(times.size() / 2);
    std::nth_element(times.begin(), middle, times.end());
    return *middle;
}

CoreClass core_class(std::span<const double> distances_ns) {
    if (distances_ns.empty()) {
        return CoreClass::remote;
    }
    const auto [least, most] = std::ranges::minmax(distances_ns);
    if (most > 2 * least || most > kCoreDistanceMaxNs) {
        return CoreClass::unsteady;
    }
    const double middle = (least + most) / 2;
    return middle < 100 ? CoreClass::adjacent : middle < 300 ? CoreClass::near : CoreClass::far;
}

const char* name_of(CoreClass core_class) {
    static constexpr std::array kNames = {"adjacent", "near", "far", "remote", "unsteady"};
    return kNames.at(static_cast<std::size_t>(core_class));
}

}  // namespace bowline::tools
