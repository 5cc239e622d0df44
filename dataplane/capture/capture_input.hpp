#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "bowline/result.hpp"

namespace bowline::dataplane {

[[nodiscard]] Error capture_error(const std::string& name, const std::string& why);

/// The bytes of a capture, buffered. It never seeks, and waits for no more than it is asked for, so pipes work.
///
/// A FILE would not do: while one thread waits in fread(), the application's fflush(NULL) waits too.
class CaptureInput {
public:
    explicit CaptureInput(std::string name) : name_(std::move(name)) {}
    virtual ~CaptureInput() = default;
    CaptureInput(const CaptureInput&) = delete;
    CaptureInput& operator=(const CaptureInput&) = delete;

    /// The next bytes, which are fewer than `least` only at the end. They are valid until the next peek().
    Result<std::span<const std::byte>> peek(std::size_t least);
    /// Consumes bytes that peek() has returned.
    void skip(std::size_t bytes) { begin_ += bytes; }

    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] Error error(const std::string& why) const { return capture_error(name_, why); }

private:
    /// Returns 0 only at the end.
    virtual Result<std::size_t> read_some(std::span<std::byte> into) = 0;

    std::string name_;
    std::vector<std::byte> buffer_;
    std::size_t begin_ = 0;
    std::size_t end_ = 0;
    bool has_ended_ = false;
};

/// Returns `input`, or one that decompresses it if it is gzip or zstd.
Result<std::unique_ptr<CaptureInput>> decompressed(std::unique_ptr<CaptureInput> input);

}  // namespace bowline::dataplane
