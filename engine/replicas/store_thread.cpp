#include "engine/replicas/store_thread.hpp"

#include <utility>

#include "bowline/clock.hpp"
#include "engine/replicas/record_json.hpp"
#include "os/memory_limit.hpp"

namespace bowline::engine {

using topics::replicas::StoreAnswer;
using topics::replicas::StoreRequest;

namespace {

std::vector<std::string> topics_asked(const std::list<StoreRequest>& requests) {
    std::vector<std::string> names;
    names.reserve(requests.size());
    for (const StoreRequest& request : requests) {
        names.push_back(request.topic);
    }
    return names;
}

}  // namespace

StoreThread::StoreThread(std::unique_ptr<RecordStore> store, Answer answer, const TaskPlace& place)
    : store_(std::move(store)),
      answer_(std::move(answer)),
      task_(place, {.name = "bowline-records", .uses_disk = true, .uses_etcd = true}) {
    task_.start([this] { return step(); });
}

StoreThread::~StoreThread() {
    store_->interrupt();
    task_.end();
}

void StoreThread::ask(StoreRequest request) {
    {
        const std::lock_guard lock(mutex_);
        Requests& waiting = request.wanted ? swaps_ : reads_;
        waiting.push_back(std::move(request));
    }
    task_.alarm().ring();
}

Task::Pause StoreThread::step() {
    task_.alarm().arm();
    std::unique_lock lock(mutex_);
    if (swaps_.empty() && reads_.empty()) {
        return {Task::kLongPause};
    }
    if (gathers(swaps_.size() + reads_.size())) {
        return {protocol::Duration::us(500), true};
    }
    Requests swaps = std::exchange(swaps_, {});
    Requests reads = std::exchange(reads_, {});
    lock.unlock();
    const bool had_memory = os::try_allocating([&] {
        swap_records(swaps);
        read_records(reads);
        try_writes(reads);
    });
    lock.lock();
    swaps_.splice(swaps_.begin(), swaps);
    reads_.splice(reads_.begin(), reads);
    return {protocol::Duration::ms(had_memory ? 0 : os::kMemoryPause.count()), !had_memory};
}

bool StoreThread::gathers(std::size_t waiting) {
    constexpr int kPausesMax = 8;
    const bool pauses = gathering_pauses_ != kPausesMax && waiting < trials_.size() && waiting != gathered_;
    gathering_pauses_ = pauses ? gathering_pauses_ + 1 : 0;
    gathered_ = pauses ? waiting : 0;
    return pauses;
}

void StoreThread::swap_records(Requests& swaps) {
    if (swaps.empty()) {
        return;
    }
    std::vector<RecordStore::Swap> texts;
    for (const StoreRequest& request : swaps) {
        texts.push_back({request.topic, request.revision, write_record(request.topic, *request.wanted)});
    }
    for (const Result<RecordStore::Stored>& stored : store_->swap(texts)) {
        StoreAnswer answer = answer_of(swaps.front().topic, stored);
        Trial& trial = trials_[answer.topic];
        if (answer.error.empty()) {
            trial.error.clear();
            trial.told = answer;
        } else {  // otherwise a read that succeeds would hide that swaps keep failing
            trial.due = {};
        }
        answer_(std::move(answer));
        swaps.pop_front();
    }
}

void StoreThread::read_records(Requests& reads) {
    const auto now = steady_now();
    for (auto request = reads.begin(); request != reads.end();) {
        if (const Trial& trial = trials_[request->topic]; now < trial.due && !trial.error.empty()) {
            answer_again(request->topic);  // after an error, a replica asks many times a second
            request = reads.erase(request);
        } else {
            ++request;
        }
    }
    auto request = reads.begin();
    for (const Result<RecordStore::Stored>& stored : store_->read(topics_asked(reads))) {
        StoreAnswer answer = answer_of(request->topic, stored);
        Trial& trial = trials_[answer.topic];
        // News is never held back: a replica that cannot write must still learn whom to follow.
        const bool is_news =
            trial.told.topic.empty() || answer.revision != trial.told.revision || answer.record != trial.told.record;
        if (answer.error.empty() && is_news) {
            trial.error.clear();
            trial.told = answer;
        } else if (answer.error.empty() && trial.due <= now) {
            ++request;
            continue;
        }
        answer_(std::move(answer));
        request = reads.erase(request);
    }
}

void StoreThread::try_writes(Requests& reads) {
    constexpr std::chrono::seconds kTryEvery(5);
    constexpr std::chrono::seconds kTryAgainAfter(1);
    const RecordStore::Outcomes outcomes = store_->try_write(topics_asked(reads));
    const auto now = steady_now();
    const auto common_turn = now - now.time_since_epoch() % kTryEvery + kTryEvery;
    for (const Result<RecordStore::Stored>& tried : outcomes) {
        Trial& trial = trials_[reads.front().topic];
        trial.error = tried ? "" : "a trial write has failed: " + tried.error().message;
        trial.due = tried ? common_turn : now + kTryAgainAfter;
        answer_again(reads.front().topic);
        reads.pop_front();
    }
}

void StoreThread::answer_again(const std::string& topic) {
    const Trial& trial = trials_[topic];
    answer_(trial.error.empty() ? trial.told : StoreAnswer{.topic = topic, .error = trial.error});
}

StoreAnswer StoreThread::answer_of(const std::string& topic, const Result<RecordStore::Stored>& stored) const {
    if (!stored) {
        return {.topic = topic, .error = stored.error().message};
    }
    StoreAnswer answer{.topic = topic, .record = read_record(stored->text), .revision = stored->revision};
    if (!answer.record && answer.revision != 0) {
        answer.error = store_->place_of(topic) +
                       " is damaged, or was written by a later Bowline; upgrade this node, or delete that record";
    }
    return answer;
}

}  // namespace bowline::engine
