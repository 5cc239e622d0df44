#pragma once

#include <cstdint>
#include <string>
#include <utility>

namespace bowline::os {

/// What fork() does to a descriptor.
enum class InChild : std::uint8_t {
    /// A child with a copy of a socket or a lock would make its dead parent look alive, and hold on to its address.
    closed,
    /// For what a child may use. Takes no lock and no memory, so it also serves in the child's handlers.
    kept,
};

/// Owns a file descriptor. Nothing here changes errno, so it may go out of scope between a failure and its report.
///
/// Thread: any, one at a time.
class Descriptor {
public:
    Descriptor() = default;
    /// `fd`: close-on-exec, or -1.
    explicit Descriptor(int fd, InChild in_child = InChild::closed);
    ~Descriptor() { reset(); }
    Descriptor(Descriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)), generation_(other.generation_) {}
    Descriptor& operator=(Descriptor&& other) noexcept;

    [[nodiscard]] int get() const { return fd_; }
    explicit operator bool() const { return fd_ >= 0; }
    /// Closes it.
    void reset() noexcept;

private:
    int fd_ = -1;
    /// Of the process that made it: in a child the number may have come to mean another file. 0: InChild::kept.
    std::uint32_t generation_ = 0;
};

/// InChild::closed for a descriptor that somebody else owns, until leave_to_children(), which must come before it is
/// closed.
void close_in_children(int fd);
void leave_to_children(int fd);

/// The text for an errno value, with the remedy if a limit has been reached.
[[nodiscard]] std::string explain_errno(int error);
/// The same for a call that has opened, read or written a file.
[[nodiscard]] std::string explain_file_errno(int error);
/// "; " and the remedy if the error is one of a disk or its file system. Otherwise empty.
[[nodiscard]] std::string advice_on_disk(int error);

}  // namespace bowline::os
