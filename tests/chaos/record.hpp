#pragma once

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <sstream>
#include <string>

#include <fcntl.h>
#include <unistd.h>

namespace chaos {

using Clock = std::chrono::steady_clock;

/// What one process did and was told, a line for each fact; records.py lists the lines.
///
/// A line is one write() to a file that is open for appending. So it is in the kernel's hands when note() returns,
/// where `kill -9` cannot reach it, and the lines of several threads do not mix. Any thread.
class Record {
public:
    explicit Record(const std::string& path)
        : file_(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, 0644)) {
        if (file_ < 0) {
            std::perror(path.c_str());
            std::_Exit(2);
        }
    }
    Record(const Record&) = delete;
    Record& operator=(const Record&) = delete;
    ~Record() { ::close(file_); }

    /// The time is read after the arguments were, from a clock that all processes of a machine share.
    template <typename... Words>
    void note(const Words&... words) const {
        std::ostringstream out;
        out << std::chrono::nanoseconds(Clock::now().time_since_epoch()).count();
        ((out << ' ' << words), ...);
        out << '\n';
        const std::string line = out.str();
        if (::write(file_, line.data(), line.size()) != static_cast<ssize_t>(line.size())) {
            std::perror("writing the record");
            std::_Exit(2);
        }
    }

private:
    int file_;
};

}  // namespace chaos
