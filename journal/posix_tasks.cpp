#include "journal/posix_tasks.hpp"

#include <algorithm>
#include <condition_variable>
#include <cstddef>
#include <exception>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include <pthread.h>
#include <sys/resource.h>

#include "os/threads.hpp"

namespace bowline::journal {
namespace {

/// The calling thread takes tasks too, so it never waits for a helper that has not begun one.
class ThreadedRunner final : public TaskRunner {
public:
    explicit ThreadedRunner(Disk& disk) : disk_(disk) { helpers_.reserve(kHelpersMax); }
    ~ThreadedRunner() override {
        {
            const std::lock_guard lock(mutex_);
            is_ending_ = true;
        }
        has_tasks_.notify_all();
        for (const pthread_t helper : helpers_) {
            pthread_join(helper, nullptr);
        }
    }

    void run(std::size_t count, const Task& task) override {
        if (count < 2 || disk_.is_short_of_descriptors()) {
            return TaskRunner::run(count, task);
        }
        while (helpers_.size() < std::min(count - 1, kHelpersMax) && start_helper()) {
        }
        std::unique_lock lock(mutex_);
        task_ = &task;
        next_ = 0;
        count_ = unfinished_ = count;
        lock.unlock();
        for (std::size_t left = std::min(count - 1, helpers_.size()); left != 0; --left) {
            has_tasks_.notify_one();
        }
        lock.lock();
        take_tasks(lock);
        has_finished_.wait(lock, [this] { return unfinished_ == 0; });
        if (thrown_) {
            std::rethrow_exception(std::exchange(thrown_, nullptr));
        }
    }

private:
    static constexpr std::size_t kHelpersMax = 15;
    /// Less than the default, because mlockall() fills a stack.
    static constexpr std::size_t kStackBytes = std::size_t{1} << 20U;
    /// A task opens about four files, and the tasks together should use at most an eighth of the limit.
    static constexpr std::size_t kDescriptorLimitPerHelper = 32;

    bool start_helper() {
        rlimit limit{};
        pthread_attr_t attributes;
        if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur / kDescriptorLimitPerHelper <= helpers_.size() ||
            pthread_attr_init(&attributes) != 0) {
            return false;
        }
        pthread_attr_setstacksize(&attributes, kStackBytes);
        const std::size_t before = helpers_.size();
        os::create_without_signals([&] {
            if (pthread_t helper{}; pthread_create(&helper, &attributes, help, this) == 0) {
                helpers_.push_back(helper);
            }
            return 0;  // the tasks must not wait for another attempt
        });
        pthread_attr_destroy(&attributes);
        return helpers_.size() != before;
    }

    static void* help(void* runner) {
        auto& self = *static_cast<ThreadedRunner*>(runner);
        const os::EngineScope scope;
        pthread_setname_np(pthread_self(), "bowline-sync");
        for (std::unique_lock lock(self.mutex_); !self.is_ending_; self.take_tasks(lock)) {
            self.has_tasks_.wait(lock, [&self] { return self.is_ending_ || self.next_ != self.count_; });
        }
        return nullptr;
    }

    void take_tasks(std::unique_lock<std::mutex>& lock) {
        while (next_ != count_) {
            const std::size_t index = next_++;
            lock.unlock();
            try {
                (*task_)(index);
                lock.lock();
            } catch (const std::exception&) {
                lock.lock();
                thrown_ = std::current_exception();
            }
            if (--unfinished_ == 0) {
                has_finished_.notify_one();
            }
        }
    }

    Disk& disk_;
    std::vector<pthread_t> helpers_;
    std::mutex mutex_;  ///< for all that follows
    std::condition_variable has_tasks_;
    std::condition_variable has_finished_;
    const Task* task_ = nullptr;
    std::size_t next_ = 0;
    std::size_t count_ = 0;
    std::size_t unfinished_ = 0;
    std::exception_ptr thrown_;
    bool is_ending_ = false;
};

}  // namespace

std::unique_ptr<TaskRunner> make_threaded_runner(Disk& disk) { return std::make_unique<ThreadedRunner>(disk); }

}  // namespace bowline::journal
