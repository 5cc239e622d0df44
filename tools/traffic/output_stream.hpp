#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

namespace bowline::tools {

/// Writes to a file descriptor without blocking, so that a slow reader cannot keep the engine from answering its peers.
/// Unwritten data is buffered; the caller throttles on pending(). A file is written through wait_for_disk().
///
/// Single-threaded.
class OutputStream {
public:
    /// Does not own `fd` or change its flags, which other processes share on a pipe or terminal.
    explicit OutputStream(int fd);

    /// Always accepts all of `bytes`.
    void write(std::span<const std::byte> bytes);
    /// Like write(), but leaves the writing of a file to flush_some(), because a handler must not wait for a disk.
    void write_in_handler(std::span<const std::byte> bytes);
    /// Writes as much as possible without blocking. Returns the byte count.
    std::size_t flush_some();

    /// Whether a write would not have to wait. Also true if it would fail.
    [[nodiscard]] bool has_room() const;
    /// If the output is a pipe, lets it have room only while it is empty. Otherwise 64 KiB can wait in the kernel.
    void shrink_pipe();

    /// Each write to a file costs two switches of thread, so a caller that has more data ready should collect this
    /// much.
    [[nodiscard]] std::size_t bytes_worth_collecting() const { return is_on_disk_ ? std::size_t{1} << 20U : 0; }
    [[nodiscard]] std::size_t pending() const { return buffer_.size() - first_; }
    /// The bytes that the descriptor has taken.
    [[nodiscard]] std::uint64_t written() const { return written_; }
    /// The fatal write error, or empty.
    [[nodiscard]] const std::string& error() const { return error_; }
    [[nodiscard]] int error_number() const { return error_number_; }

private:
    std::size_t write_some(std::span<const std::byte> bytes);

    int fd_;
    bool is_on_disk_;
    std::vector<std::byte> buffer_;
    std::size_t first_ = 0;
    std::uint64_t written_ = 0;
    std::string error_;
    int error_number_ = 0;
};

}  // namespace bowline::tools
