#include "tools/journal/in_parallel.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <exception>
#include <future>
#include <vector>

#include <sys/resource.h>
#include <tbb/global_control.h>
#include <tbb/info.h>
#include <tbb/parallel_for.h>
#include <tbb/task_arena.h>

namespace bowline::tools {

namespace {

std::size_t jobs_for(const ParallelTasks& tasks) {
    constexpr std::size_t kOtherDescriptors = 16;
    std::size_t jobs = tasks.jobs != 0 ? tasks.jobs : static_cast<std::size_t>(tbb::info::default_concurrency());
    if (rlimit limit{}; getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        const std::size_t free = std::max<std::size_t>(limit.rlim_cur, kOtherDescriptors) - kOtherDescriptors;
        jobs = std::min(jobs, free / tasks.descriptors);
    }
    return std::max<std::size_t>(std::min(jobs, tasks.count), 1);
}

}  // namespace

void run_in_parallel(const ParallelTasks& tasks) {
    constexpr std::chrono::milliseconds kProgressEvery(100);
    std::vector<std::promise<void>> promises(tasks.count);
    std::vector<std::future<void>> results;
    for (std::promise<void>& promise : promises) {
        results.push_back(promise.get_future());
    }
    // Each job takes the lowest index that is left, so that the reports do not wait for the end.
    std::atomic<std::size_t> next = 0;
    std::atomic<std::size_t> done = 0;
    const auto job = [&](std::size_t /*job*/) {
        for (std::size_t index = next++; index < tasks.count; index = next++) {
            try {
                tasks.work(index);
                ++done;
                promises[index].set_value();
            } catch (...) {
                promises[index].set_exception(std::current_exception());
            }
        }
    };
    // Its destructor waits for the jobs.
    const std::future<void> all = std::async(std::launch::async, [&, jobs = jobs_for(tasks)] {
        try {
            // Without this, oneTBB limits the thread count to the number of CPUs.
            const tbb::global_control threads(tbb::global_control::max_allowed_parallelism, jobs);
            tbb::task_arena(static_cast<int>(jobs)).execute([&] { tbb::parallel_for(std::size_t{0}, jobs, job); });
        } catch (const std::exception&) {
            job(0);  // oneTBB has got no threads or no memory
        }
    });
    for (std::size_t index = 0; index < tasks.count; ++index) {
        while (results[index].wait_for(kProgressEvery) != std::future_status::ready) {
            tasks.show_progress(done);
        }
        results[index].get();
        tasks.report(index);
        tasks.show_progress(done);
    }
}

}  // namespace bowline::tools
