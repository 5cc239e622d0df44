#include "engine/observe/log.hpp"

#include <cstdio>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <spdlog/formatter.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include "engine/observe/json_line.hpp"
#include "os/wall_clock.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

namespace {

/// Marks a line as coming from DPDK.
constexpr std::string_view kDpdk = "dpdk";

/// Messages quote paths and peers' words, which must not be able to forge a line or steer the terminal.
class PlainFormatter final : public spdlog::formatter {
public:
    void format(const spdlog::details::log_msg& message, spdlog::memory_buf_t& out) override {
        const std::string line = fmt::format("bowline: {}: {}\n", spdlog::level::to_string_view(message.level),
                                             protocol::printable({message.payload.data(), message.payload.size()}));
        out.append(line.data(), line.data() + line.size());
    }
    [[nodiscard]] std::unique_ptr<spdlog::formatter> clone() const override {
        return std::make_unique<PlainFormatter>();
    }
};

/// One JSON object per line.
class JsonFormatter final : public spdlog::formatter {
public:
    explicit JsonFormatter(std::string node) : node_(std::move(node)) {}

    void format(const spdlog::details::log_msg& message, spdlog::memory_buf_t& out) override {
        const bool is_from_dpdk = std::string_view(message.logger_name.data(), message.logger_name.size()) == kDpdk;
        // The destructor of a JSON object allocates, and so would end a process that has no memory left.
        const std::string text =
            fmt::format(R"({{"time":"{}","level":"{}","node":{},"message":{}{}}})",
                        json_time(os::unix_time_ns(), TimeDigits::microseconds),
                        spdlog::level::to_string_view(message.level), json_line(node_),
                        json_line(std::string_view(message.payload.data(), message.payload.size())),
                        is_from_dpdk ? R"(,"source":"dpdk")" : "") +
            '\n';
        out.append(text.data(), text.data() + text.size());
    }
    [[nodiscard]] std::unique_ptr<spdlog::formatter> clone() const override {
        return std::make_unique<JsonFormatter>(node_);
    }

private:
    std::string node_;
};

/// Config::on_log. Plain lines come without the prefix, since the level is an argument.
class CallbackSink final : public spdlog::sinks::base_sink<std::mutex> {
public:
    explicit CallbackSink(const Config& config) : callback_(config.on_log) {}
    void end() {
        const std::lock_guard lock(mutex_);
        callback_ = nullptr;
    }

private:
    void sink_it_(const spdlog::details::log_msg& message) override {
        if (!callback_) {
            return;
        }
        using Level = Config::LogLevel;
        const Level severity = message.level >= spdlog::level::err    ? Level::error
                               : message.level == spdlog::level::warn ? Level::warning
                               : message.level == spdlog::level::info ? Level::info
                                                                      : Level::debug;
        if (dynamic_cast<JsonFormatter*>(formatter_.get()) == nullptr) {
            return callback_(severity, protocol::printable({message.payload.data(), message.payload.size()}));
        }
        spdlog::memory_buf_t line;
        formatter_->format(message, line);
        callback_(severity, {line.data(), line.size() - 1});
    }
    void flush_() override {}

    decltype(Config::on_log) callback_;
};

spdlog::level::level_enum level_of(control::LogLevel level) {
    switch (level) {
        case control::LogLevel::error:
            return spdlog::level::err;
        case control::LogLevel::warning:
            return spdlog::level::warn;
        case control::LogLevel::info:
            return spdlog::level::info;
        case control::LogLevel::debug:
            return spdlog::level::debug;
    }
    return spdlog::level::err;
}

}  // namespace

std::shared_ptr<spdlog::logger> make_logger(const Config& config) {
    const spdlog::sink_ptr sink = config.on_log ? spdlog::sink_ptr(std::make_shared<CallbackSink>(config))
                                                : std::make_shared<spdlog::sinks::stderr_sink_mt>();
    auto logger = std::make_shared<spdlog::logger>("bowline", sink);
    configure_logger(*logger, config);
    return logger;
}

void configure_logger(spdlog::logger& logger, const Config& config) {
    logger.set_level(spdlog::level::from_str(config.log_level));
    if (config.log_format == Config::LogFormat::json) {
        logger.set_formatter(std::make_unique<JsonFormatter>(config.name));
    } else {
        logger.set_formatter(std::make_unique<PlainFormatter>());
    }
}

void end_log_callback(spdlog::logger& logger) {
    if (auto* const sink = dynamic_cast<CallbackSink*>(logger.sinks().front().get()); sink != nullptr) {
        sink->end();
    }
}

/// DPDK's words: escaped, or, as JSON, by a logger of their own beside ours, which lets through what DPDK does.
control::LogSink make_driver_log_sink(const spdlog::logger& logger, const Config& config) {
    if (config.log_format == Config::LogFormat::plain && !config.on_log) {
        return [](control::LogLevel /*level*/, const std::string& line) {
            std::fputs((protocol::printable(line) + '\n').c_str(), stderr);
        };
    }
    auto of_dpdk = std::make_shared<spdlog::logger>(std::string(kDpdk), logger.sinks().front());
    of_dpdk->set_level(spdlog::level::trace);
    return make_log_sink(std::move(of_dpdk));
}

control::LogSink make_log_sink(std::shared_ptr<spdlog::logger> logger) {
    return [logger = std::move(logger)](control::LogLevel level, const std::string& text) {
        logger->log(level_of(level), text);
    };
}

}  // namespace bowline::engine
