#pragma once

#include <atomic>
#include <chrono>
#include <thread>
#include <vector>

#include <pthread.h>

#include "os/cpus.hpp"
#include "os/memory_limit.hpp"
#include "os/threads.hpp"
#include "topics/replicas/replication.hpp"

namespace bowline::engine {

/// With the setting `prefault`, the thread that does the replicas' DeferredWork. The owner may not wake it, so it looks
/// for that regularly. It is not the StoreThread, which can wait for seconds.
class DeferredThread {
public:
    /// Throws as os::start_thread() does. `replication` has all its replicas, and outlives this.
    DeferredThread(topics::replicas::Replication& replication, const std::vector<int>& cpus)
        : thread_(os::start_thread([this, &replication, cpus] {
              os::confine_this_thread(cpus);
              ::pthread_setname_np(::pthread_self(), "bowline-replica");
              for (; !is_ending_; std::this_thread::sleep_for(std::chrono::milliseconds(5))) {
                  os::try_allocating([&] { replication.finish_deferred_work(); });
              }
          })) {}
    ~DeferredThread() {
        is_ending_ = true;
        thread_.join();
    }
    DeferredThread(const DeferredThread&) = delete;
    DeferredThread& operator=(const DeferredThread&) = delete;

private:
    std::atomic<bool> is_ending_{false};
    std::thread thread_;
};

}  // namespace bowline::engine
