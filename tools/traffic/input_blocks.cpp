#include "tools/traffic/input_blocks.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include "tools/session/disk_thread.hpp"

namespace bowline::tools {

namespace {

constexpr std::size_t kBufferBytes = 256 * 1024;

bool readable_now(int fd) {
    pollfd wanted{.fd = fd, .events = POLLIN, .revents = 0};
    return ::poll(&wanted, 1, 0) > 0;
}

}  // namespace

InputBlocks::InputBlocks(int fd, Cut cut, std::size_t block_max, std::string too_long)
    : fd_(fd),
      is_on_disk_(is_on_disk(fd)),
      cut_(cut),
      block_max_(std::max<std::size_t>(block_max, 1)),
      // One byte more than the largest block, to detect an overlong line.
      buffer_(std::max(kBufferBytes, block_max_ + 1) + 1),
      first_(1),
      last_(1),
      too_long_(std::move(too_long)) {
    if (too_long_.empty()) {
        too_long_ = fmt::format(
            "longer than the {} bytes that a message may have; raise message_max (-o message_max=SIZE, on both nodes)",
            block_max_);
    }
}

InputBlocks::State InputBlocks::fail(std::string why) {
    error_ = std::move(why);
    return State::failed;
}

// Returns the length of the complete block at first_, or 0.
std::size_t InputBlocks::find_block() const {
    const std::size_t available = last_ - first_;
    if (cut_ == Cut::blocks) {
        return available >= block_max_ ? block_max_ : 0;
    }
    const auto* const from = buffer_.data() + first_;
    const auto* const newline = static_cast<const std::byte*>(std::memchr(from + scanned_, '\n', available - scanned_));
    return newline == nullptr ? 0 : static_cast<std::size_t>(newline - from) + 1;
}

// Reads available input. Returns true on new data or end of file.
bool InputBlocks::fill() {
    if (ended_ || !readable_now(fd_)) {
        return false;
    }
    if (first_ > 1 && buffer_.size() - last_ < kBufferBytes / 2) {
        std::memmove(buffer_.data() + 1, buffer_.data() + first_, last_ - first_);
        last_ -= first_ - 1;
        first_ = 1;
    }
    const std::span<std::byte> room = std::span(buffer_).subspan(last_);
    const ssize_t got = is_on_disk_ ? read_from_disk(fd_, room) : ::read(fd_, room.data(), room.size());
    if (got < 0) {
        if (errno != EAGAIN && errno != EINTR) {
            error_ = std::strerror(errno);
        }
        return false;
    }
    last_ += static_cast<std::size_t>(got);
    ended_ = got == 0;
    return true;
}

InputBlocks::State InputBlocks::next() {
    if (!error_.empty()) {
        return State::failed;
    }
    std::size_t length = find_block();
    // A partial line waits for more input; a partial block is topped up only with what is available now.
    while (length == 0 && last_ - first_ <= block_max_) {
        scanned_ = last_ - first_;
        if (!fill()) {
            break;
        }
        length = find_block();
    }
    const std::size_t available = last_ - first_;
    if (!error_.empty()) {
        return fail("cannot read standard input: " + error_);
    }
    if (length == 0 && (ended_ || cut_ == Cut::blocks)) {
        length = available;
    }
    if (length > block_max_ || (length == 0 && available > block_max_)) {
        return fail(fmt::format("line {} of standard input is {}", lines_ + 1, too_long_));
    }
    if (length == 0) {
        return ended_ ? State::end : State::waiting;
    }
    block_ = std::span(buffer_).subspan(first_, length);
    first_ += length;
    scanned_ = 0;
    ++lines_;
    return State::ready;
}

}  // namespace bowline::tools
