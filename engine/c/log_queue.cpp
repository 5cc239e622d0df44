// The log's lines on their way from the engine's threads to one thread of a binding.
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <unistd.h>

#include "bowline/batch.h"
#include "bowline/bowline.h"
#include "bowline/config.hpp"
#include "engine/c/handles.hpp"

namespace bowline::c_abi {

class LogLines {
public:
    struct LogLine {
        Config::LogLevel level = Config::LogLevel::warning;
        std::string text;
        std::size_t dropped = 0;  ///< not 0: it stands for that many lines
    };

    void add(Config::LogLevel level, std::string_view text) {
        const std::lock_guard lock(mutex_);
        if (lines_.size() < kMost) {
            lines_.push_back({.level = level, .text = std::string(text)});
        } else if (lines_.back().dropped == 0) {
            lines_.push_back({.text = {}, .dropped = 1});
        } else {
            ++lines_.back().dropped;
        }
        changed_.notify_one();
    }
    void close() {
        const std::lock_guard lock(mutex_);
        is_closed_ = true;
        changed_.notify_one();
    }
    /// Nothing after the last one.
    std::optional<LogLine> take() {
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this] { return is_closed_ || !lines_.empty(); });
        if (lines_.empty()) {
            return std::nullopt;
        }
        LogLine line = std::move(lines_.front());
        lines_.pop_front();
        if (line.dropped != 0) {
            line.text = std::to_string(line.dropped) + " lines of the log were dropped, because it is read too slowly";
        }
        return line;
    }

private:
    static constexpr std::size_t kMost = 4096;

    std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<LogLine> lines_;
    bool is_closed_ = false;
};

}  // namespace bowline::c_abi

struct bowline_log_queue {  // NOLINT(readability-identifier-naming): named by the C API
    /// In a forked child the mutex may be locked, and the condition waited for, by threads that are not there.
    [[nodiscard]] bool is_inherited() const { return process != getpid(); }

    std::shared_ptr<bowline::c_abi::LogLines> lines = std::make_shared<bowline::c_abi::LogLines>();
    std::string taken;
    pid_t process = getpid();
};

bowline_status bowline_log_queue_create(bowline_log_queue** queue) {
    BOWLINE_RETURN_IF_NULL(queue);
    *queue = nullptr;
    return bowline::c_abi::guarded([&] {
        *queue = new bowline_log_queue;
        return BOWLINE_OK;
    });
}

void bowline_log_queue_destroy(bowline_log_queue* queue) {
    if (queue != nullptr && !queue->is_inherited()) {
        delete queue;
    }
}

bowline_status bowline_config_set_log_queue(bowline_config* config, bowline_log_queue* queue) {
    BOWLINE_RETURN_IF_NULL(config);
    BOWLINE_RETURN_IF_NULL(queue);
    return bowline::c_abi::guarded([&] {
        config->config.on_log = [lines = queue->lines](bowline::Config::LogLevel level, std::string_view text) {
            lines->add(level, text);
        };
        return BOWLINE_OK;
    });
}

bowline_status bowline_log_queue_take(bowline_log_queue* queue, bowline_log_level* level, const char** line) {
    if (queue == nullptr || level == nullptr || line == nullptr) {
        return bowline::c_abi::fail_null(queue == nullptr ? "queue" : "level or line");
    }
    if (queue->is_inherited()) {
        return bowline::c_abi::fail(BOWLINE_WRONG_PROCESS,
                                    "this log queue belongs to the parent process: read it there");
    }
    return bowline::c_abi::guarded([&] {
        std::optional<bowline::c_abi::LogLines::LogLine> next = queue->lines->take();
        if (!next) {
            return bowline::c_abi::fail(BOWLINE_CLOSED,
                                        "the log queue is closed and has no more lines: stop reading it");
        }
        queue->taken = std::move(next->text);
        *level = static_cast<bowline_log_level>(next->level);
        *line = queue->taken.c_str();
        return BOWLINE_OK;
    });
}

void bowline_log_queue_close(bowline_log_queue* queue) {
    if (queue != nullptr && !queue->is_inherited()) {
        queue->lines->close();
    }
}
