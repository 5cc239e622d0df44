#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "engine/replicas/record_store.hpp"
#include "topics/replicas/record.hpp"

namespace bowline::engine {

/// The thread that waits for the record store, so that no message does. A store that can be read but not written would
/// go unnoticed until a failover needs it. So some reads are followed by a trial write, and fail if that does.
///
/// Thread: the owner.
class StoreThread {
public:
    using Answer = std::function<void(topics::replicas::StoreAnswer)>;

    /// Throws as os::start_thread() does. `answer` is called on the thread, once for each request.
    StoreThread(std::unique_ptr<RecordStore> store, Answer answer, const std::vector<int>& cpus);
    ~StoreThread();
    StoreThread(const StoreThread&) = delete;
    StoreThread& operator=(const StoreThread&) = delete;

    void ask(topics::replicas::StoreRequest request);

private:
    /// What is known of one topic's record.
    struct Trial {
        std::chrono::steady_clock::time_point due;
        std::string error;                   ///< of the last trial write
        topics::replicas::StoreAnswer told;  ///< the last answer without an error
    };

    void run();
    [[nodiscard]] topics::replicas::StoreAnswer carry_out(const topics::replicas::StoreRequest& request);
    [[nodiscard]] topics::replicas::StoreAnswer exchange(const topics::replicas::StoreRequest& request) const;

    const std::unique_ptr<RecordStore> store_;
    const Answer answer_;
    std::map<std::string, Trial> trials_;  ///< by topic; only the thread uses them
    std::mutex mutex_;
    std::condition_variable has_work_;
    std::deque<topics::replicas::StoreRequest> requests_;
    bool is_ending_ = false;
    std::thread thread_;
};

}  // namespace bowline::engine
