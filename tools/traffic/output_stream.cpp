#include "tools/traffic/output_stream.hpp"

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include "tools/session/disk_thread.hpp"

namespace bowline::tools {

namespace {

bool writable_now(int fd) {
    pollfd wanted{.fd = fd, .events = POLLOUT, .revents = 0};
    return ::poll(&wanted, 1, 0) > 0;
}

}  // namespace

OutputStream::OutputStream(int fd) : fd_(fd), is_on_disk_(is_on_disk(fd)) {}

bool OutputStream::has_room() const { return is_on_disk_ || writable_now(fd_); }

void OutputStream::shrink_pipe() {
    ::fcntl(fd_, F_SETPIPE_SZ, PIPE_BUF);  // fails without harm on anything else
}

std::size_t OutputStream::write_some(std::span<const std::byte> bytes) {
    std::size_t done = 0;
    while (done < bytes.size() && error_.empty() && has_room()) {
        // A writable pipe is only guaranteed to accept PIPE_BUF bytes without blocking (pipe(7)).
        const std::size_t part =
            is_on_disk_ ? bytes.size() - done : std::min<std::size_t>(bytes.size() - done, PIPE_BUF);
        const auto write_part = [&] { return ::write(fd_, bytes.data() + done, part); };
        const ssize_t wrote = is_on_disk_ ? wait_for_disk(write_part) : write_part();
        if (wrote >= 0) {
            done += static_cast<std::size_t>(wrote);
        } else if (errno == EAGAIN) {
            break;
        } else if (errno != EINTR) {
            error_number_ = errno;
            error_ = std::strerror(error_number_);
        }
    }
    written_ += done;
    return done;
}

void OutputStream::write(std::span<const std::byte> bytes) {
    if (pending() == 0) {
        bytes = bytes.subspan(write_some(bytes));
    }
    if (error_.empty()) {
        buffer_.insert(buffer_.end(), bytes.begin(), bytes.end());
    }
}

void OutputStream::write_in_handler(std::span<const std::byte> bytes) {
    if (is_on_disk_) {
        buffer_.insert(buffer_.end(), bytes.begin(), bytes.end());
    } else {
        write(bytes);
    }
}

std::size_t OutputStream::flush_some() {
    if (pending() == 0) {
        return 0;
    }
    const std::size_t done = write_some(std::span(buffer_).subspan(first_));
    first_ += done;
    if (first_ == buffer_.size()) {
        buffer_.clear();
        first_ = 0;
    } else if (first_ > buffer_.size() / 2) {
        buffer_.erase(buffer_.begin(), buffer_.begin() + static_cast<std::ptrdiff_t>(first_));
        first_ = 0;
    }
    return done;
}

}  // namespace bowline::tools
