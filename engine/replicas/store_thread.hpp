#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "control/replicas/record.hpp"
#include "engine/replicas/record_store.hpp"

namespace bowline::engine {

/// The thread that waits for the record store, so that no message does. Thread: the owner.
class StoreThread {
public:
    using Answer = std::function<void(control::replicas::StoreAnswer)>;

    /// Throws as os::start_thread() does. `answer` is called on the thread, once for each request.
    StoreThread(std::unique_ptr<RecordStore> store, Answer answer, const std::vector<int>& cpus);
    ~StoreThread();
    StoreThread(const StoreThread&) = delete;
    StoreThread& operator=(const StoreThread&) = delete;

    void ask(control::replicas::StoreRequest request);

private:
    void run();
    [[nodiscard]] control::replicas::StoreAnswer carry_out(const control::replicas::StoreRequest& request) const;

    const std::unique_ptr<RecordStore> store_;
    const Answer answer_;
    std::mutex mutex_;
    std::condition_variable has_work_;
    std::deque<control::replicas::StoreRequest> requests_;
    bool is_ending_ = false;
    std::thread thread_;
};

}  // namespace bowline::engine
