#pragma once

#include <chrono>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "engine/replicas/record_store.hpp"
#include "engine/threads/task.hpp"
#include "topics/replicas/record.hpp"

namespace bowline::engine {

/// The thread that waits for the record store, so that no message does. A store that can be read but not written would
/// go unnoticed until a failover needs it. So some reads are followed by a trial write, and fail if that does.
/// The requests of all topics that are waiting go to the store together, the swaps first.
///
/// Thread: the owner.
class StoreThread {
public:
    using Answer = std::function<void(topics::replicas::StoreAnswer)>;

    /// Throws as os::start_thread() does. `answer` is called on the thread, once for each request.
    StoreThread(std::unique_ptr<RecordStore> store, Answer answer, const TaskPlace& place);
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

    using Requests = std::list<topics::replicas::StoreRequest>;

    Task::Pause step();
    /// Whether to wait briefly for the other requests of the poll that has made one.
    bool gathers(std::size_t waiting);
    // These remove each request that they have answered, so they can be repeated after std::bad_alloc.
    void swap_records(Requests& swaps);
    void read_records(Requests& reads);
    /// For the reads that read_records() has left.
    void try_writes(Requests& reads);
    /// Repeats the last answer, unless the last trial write has failed.
    void answer_again(const std::string& topic);
    [[nodiscard]] topics::replicas::StoreAnswer answer_of(const std::string& topic,
                                                          const Result<RecordStore::Stored>& stored) const;

    const std::unique_ptr<RecordStore> store_;
    const Answer answer_;
    std::map<std::string, Trial> trials_;  ///< by topic; only the thread uses them
    std::mutex mutex_;
    Requests swaps_;
    Requests reads_;
    std::size_t gathered_ = 0;  ///< the requests that were waiting before the last such pause
    int gathering_pauses_ = 0;
    Task task_;
};

}  // namespace bowline::engine
