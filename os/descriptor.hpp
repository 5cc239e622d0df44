#pragma once

#include <string>
#include <utility>

namespace bowline::os {

/// Owns a file descriptor that a forked child does not keep. A child with a copy of a socket would make its dead parent
/// look alive, and hold on to the parent's address.
class Descriptor {
public:
    Descriptor() = default;
    /// `fd`: close-on-exec, or -1. Preserves errno.
    explicit Descriptor(int fd);
    ~Descriptor();
    Descriptor(Descriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
    Descriptor& operator=(Descriptor&& other) noexcept {
        std::swap(fd_, other.fd_);
        return *this;
    }

    [[nodiscard]] int get() const { return fd_; }
    explicit operator bool() const { return fd_ >= 0; }

private:
    int fd_ = -1;
};

/// The text for an errno value, with the remedy if a limit has been reached.
[[nodiscard]] std::string explain_errno(int error);

}  // namespace bowline::os
