#include "engine/replicas/store_thread.hpp"

#include <utility>

#include <pthread.h>

#include "engine/replicas/record_json.hpp"
#include "os/cpus.hpp"
#include "os/memory_limit.hpp"
#include "os/threads.hpp"

namespace bowline::engine {

using topics::replicas::StoreAnswer;
using topics::replicas::StoreRequest;

StoreThread::StoreThread(std::unique_ptr<RecordStore> store, Answer answer, const std::vector<int>& cpus)
    : store_(std::move(store)), answer_(std::move(answer)), thread_(os::start_thread([this, cpus] {
          os::confine_this_thread(cpus);
          ::pthread_setname_np(::pthread_self(), "bowline-records");
          run();
      })) {}

StoreThread::~StoreThread() {
    {
        const std::lock_guard lock(mutex_);
        is_ending_ = true;
    }
    has_work_.notify_one();
    store_->interrupt();
    thread_.join();
}

void StoreThread::ask(StoreRequest request) {
    {
        const std::lock_guard lock(mutex_);
        // A failover should not wait for the routine reads of other topics.
        request.wanted ? requests_.push_front(std::move(request)) : requests_.push_back(std::move(request));
    }
    has_work_.notify_one();
}

void StoreThread::run() {
    for (std::unique_lock lock(mutex_);
         has_work_.wait(lock, [this] { return is_ending_ || !requests_.empty(); }), !is_ending_;) {
        const StoreRequest request = std::move(requests_.front());
        requests_.pop_front();
        lock.unlock();
        const bool is_answered = os::try_allocating([&] { answer_(carry_out(request)); });
        if (!is_answered) {
            std::this_thread::sleep_for(os::kMemoryPause);
        }
        lock.lock();
        if (!is_answered) {
            os::try_allocating([&] { requests_.push_front(request); });
        }
    }
}

StoreAnswer StoreThread::carry_out(const StoreRequest& request) {
    constexpr std::chrono::seconds kTryEvery(5);
    constexpr std::chrono::seconds kTryAgainAfter(1);
    Trial& trial = trials_[request.topic];
    const bool is_due = trial.due <= std::chrono::steady_clock::now();
    if (!request.wanted && !is_due && !trial.error.empty()) {
        return {.topic = request.topic, .error = trial.error};  // after an error, a replica asks many times a second
    }
    StoreAnswer answer = exchange(request);
    if (!answer.error.empty()) {
        // Otherwise a read that succeeds would hide that swaps keep failing.
        trial.due = request.wanted ? std::chrono::steady_clock::time_point() : trial.due;
        return answer;
    }
    // News is never held back: a replica that cannot write must still learn whom to follow.
    const bool is_news =
        trial.told.topic.empty() || answer.revision != trial.told.revision || answer.record != trial.told.record;
    if (request.wanted || is_news) {
        trial.error.clear();
        return trial.told = std::move(answer);
    }
    if (is_due) {
        const Result<void> tried = store_->try_write(request.topic);
        trial.error = tried ? "" : "a trial write has failed: " + tried.error().message;
        trial.due = std::chrono::steady_clock::now() + (tried ? kTryEvery : kTryAgainAfter);
    }
    return trial.error.empty() ? answer : StoreAnswer{.topic = request.topic, .error = trial.error};
}

StoreAnswer StoreThread::exchange(const StoreRequest& request) const {
    const Result<RecordStore::Stored> stored = store_->exchange(
        request.topic, request.wanted ? std::optional(write_record(request.topic, *request.wanted)) : std::nullopt,
        request.revision);
    if (!stored) {
        return {.topic = request.topic, .error = stored.error().message};
    }
    StoreAnswer answer{.topic = request.topic, .record = read_record(stored->text), .revision = stored->revision};
    if (!answer.record && answer.revision != 0) {
        answer.error = store_->place_of(request.topic) +
                       " is damaged, or was written by a later Bowline; upgrade this node, or delete that record";
    }
    return answer;
}

}  // namespace bowline::engine
