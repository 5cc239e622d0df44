#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <utility>

#include "topics/closed/host.hpp"
#include "topics/common/context.hpp"

namespace bowline::topics {

/// Work that waits for the disk, and so runs on another thread. It may be dropped at any time. `Work` has step(), which
/// returns only a fault that may pass, and is_done(). Thread: the application's.
template <typename Work>
class DiskJob {
public:
    template <typename... Arguments>
    explicit DiskJob(Arguments&&... arguments)
        : shared_(std::make_shared<Shared>(std::forward<Arguments>(arguments)...)) {}

    /// Not while a step is running.
    [[nodiscard]] Work& work() const { return shared_->work; }

    /// Starts the next step if it can, and has a poll call Publishing::on_deadline() after it. Returns whether the work
    /// is done.
    bool serve(Time now, TopicContext& node, const ClosedTopicsHost& host) {
        constexpr Duration kTryAgain = Duration::ms(100);
        if (shared_->is_running) {
            return false;
        }
        if (work().is_done()) {
            return true;
        }
        if (std::exchange(shared_->has_failed, false)) {
            retry_at_ = now + kTryAgain;
        }
        if (now >= retry_at_ && !post(node.agenda, host)) {
            retry_at_ = now + kTryAgain;
        }
        node.agenda.advance(Task::topics, now < retry_at_ ? retry_at_ : Time::never());
        return false;
    }

private:
    struct Shared {
        template <typename... Arguments>
        explicit Shared(Arguments&&... arguments) : work(std::forward<Arguments>(arguments)...) {}

        Work work;
        bool has_failed = false;
        std::atomic<bool> is_running{false};
    };

    bool post(Agenda& agenda, const ClosedTopicsHost& host) {
        shared_->is_running = true;
        const bool is_posted = host.post([shared = shared_, &agenda] {
            try {
                shared->has_failed = !shared->work.step();
            } catch (const std::bad_alloc&) {
                shared->has_failed = true;
            }
            shared->is_running = false;
            agenda.raise(News::closed_topics);
        });
        if (!is_posted) {
            shared_->is_running = false;
        }
        return is_posted;
    }

    std::shared_ptr<Shared> shared_;
    Time retry_at_;
};

}  // namespace bowline::topics
