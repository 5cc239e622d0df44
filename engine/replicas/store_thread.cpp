#include "engine/replicas/store_thread.hpp"

#include <utility>

#include <pthread.h>

#include "engine/replicas/record_json.hpp"
#include "os/cpus.hpp"
#include "os/memory_limit.hpp"
#include "os/threads.hpp"

namespace bowline::engine {

using control::replicas::StoreAnswer;
using control::replicas::StoreRequest;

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

StoreAnswer StoreThread::carry_out(const StoreRequest& request) const {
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
