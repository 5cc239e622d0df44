#include "dataplane/dpdk/eal/dpdk_log.hpp"

#include <cstdio>
#include <deque>
#include <mutex>
#include <new>
#include <string_view>
#include <utility>

#include <rte_log.h>
#include <unistd.h>

#include "protocol/joined.hpp"

namespace bowline::dataplane::dpdk {
namespace {

constexpr std::size_t kLinesKept = 12;

struct Sink {
    std::mutex mutex;  // DPDK logs from its interrupt thread too
    int captures = 0;
    std::deque<std::string> lines;
    std::string partial;
    unsigned level = RTE_LOG_WARNING;
    DpdkLogWriter writer;
    std::string unwritten;  // a partial line for `writer`
};

Sink& sink() {
    static Sink* s = new Sink;  // outlives all DPDK threads
    return *s;
}

// Appends `text` to `partial` and calls `take` for each complete, non-empty line. The rest stays in `partial`.
template <typename Take>
void take_lines(std::string& partial, std::string_view text, Take&& take) {
    partial += text;
    for (std::size_t end = 0; (end = partial.find('\n')) != std::string::npos;) {
        if (end > 0) {
            take(partial.substr(0, end));
        }
        partial.erase(0, end + 1);
    }
}

void keep(Sink& s, std::string_view text) {
    take_lines(s.partial, text, [&s](std::string line) {
        s.lines.push_back(std::move(line));
        if (s.lines.size() > kLinesKept) {
            s.lines.pop_front();
        }
    });
}

DpdkLogLevel level_of(int level) {
    return level <= static_cast<int>(RTE_LOG_ERR)       ? DpdkLogLevel::error
           : level <= static_cast<int>(RTE_LOG_WARNING) ? DpdkLogLevel::warning
           : level <= static_cast<int>(RTE_LOG_INFO)    ? DpdkLogLevel::info
                                                        : DpdkLogLevel::debug;
}

ssize_t write_log(void* /*cookie*/, const char* data, std::size_t size) try {
    Sink& s = sink();
    const std::lock_guard lock(s.mutex);
    const int level = rte_log_cur_msg_loglevel();
    if (s.captures > 0) {
        if (level <= static_cast<int>(RTE_LOG_WARNING)) {
            keep(s, std::string_view(data, size));
        }
    } else if (level <= static_cast<int>(s.level) && s.writer) {
        take_lines(s.unwritten, std::string_view(data, size),
                   [&](const std::string& line) { s.writer(level_of(level), line); });
    } else if (level <= static_cast<int>(s.level)) {
        std::fwrite(data, 1, size, stderr);
    }
    return static_cast<ssize_t>(size);
} catch (const std::bad_alloc&) {
    return static_cast<ssize_t>(size);  // the text is dropped, because DPDK is written in C
}

}  // namespace

void install_dpdk_log() {
    static std::once_flag once;
    std::call_once(once, [] {
        cookie_io_functions_t io{};
        io.write = write_log;
        // Never closed: DPDK writes to it until the process exits.
        std::FILE* file = fopencookie(nullptr, "w", io);
        if (file != nullptr) {
            std::setvbuf(file, nullptr, _IOLBF, BUFSIZ);
            rte_openlog_stream(file);
        }
    });
}

void set_dpdk_log_level(unsigned level) {
    {
        const std::lock_guard lock(sink().mutex);
        sink().level = level;
    }
    rte_log_set_global_level(level);
    rte_log_set_level_pattern("*", level);
    if (level < RTE_LOG_INFO) {
        // The driver logs errors and warnings when a memif peer comes or goes; to us these are link changes.
        rte_log_set_level_pattern("pmd.net.memif*", RTE_LOG_CRIT);
    }
}

void set_dpdk_log_writer(DpdkLogWriter writer) {
    const std::lock_guard lock(sink().mutex);
    sink().writer = std::move(writer);
}

void warn_in_dpdk_log(const std::string& line) {
    const std::lock_guard lock(sink().mutex);
    if (sink().writer) {
        sink().writer(DpdkLogLevel::warning, line);
    } else {
        std::fprintf(stderr, "%s\n", line.c_str());
    }
}

DpdkLogCapture::DpdkLogCapture() {
    const std::lock_guard lock(sink().mutex);
    if (sink().captures++ == 0) {
        sink().lines.clear();
        sink().partial.clear();
    }
}

DpdkLogCapture::~DpdkLogCapture() {
    const std::lock_guard lock(sink().mutex);
    --sink().captures;
}

std::string DpdkLogCapture::text() {
    const std::lock_guard lock(sink().mutex);
    return protocol::joined(sink().lines, "; ");
}

}  // namespace bowline::dataplane::dpdk
