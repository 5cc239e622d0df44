#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>

#include <unistd.h>

namespace bowline::engine {

/// Builds a short text using only async-signal-safe calls (signal-safety(7)) and writes it to a file descriptor on
/// destruction. Truncates on overflow.
class SignalText {
public:
    explicit SignalText(int fd) : fd_(fd) {}
    ~SignalText() {
        for (std::size_t at = 0; at < size_;) {
            const ssize_t written = ::write(fd_, text_.data() + at, size_ - at);
            if (written <= 0) {
                return;
            }
            at += static_cast<std::size_t>(written);
        }
    }
    SignalText(const SignalText&) = delete;
    SignalText& operator=(const SignalText&) = delete;

    SignalText& add(const char* text) { return add(text, std::strlen(text)); }
    /// Printable text, for the inside of a JSON string.
    SignalText& add_escaped(const char* text) {
        for (; *text != '\0'; ++text) {
            add(*text == '"' || *text == '\\' ? "\\" : "").add(text, 1);
        }
        return *this;
    }
    SignalText& add_number(std::uint64_t value) { return add_digits(value, 10, 1); }
    SignalText& add_hex(std::uint64_t value) { return add_digits(value, 16, 16); }
    /// Microsecond precision.
    SignalText& add_seconds(std::int64_t ns) {
        const auto us = static_cast<std::uint64_t>(std::max<std::int64_t>(ns, 0)) / 1000;
        return add_digits(us / 1'000'000, 10, 1).add(".").add_digits(us % 1'000'000, 10, 6);
    }

private:
    SignalText& add(const char* text, std::size_t length) {
        const std::size_t fits = std::min(length, text_.size() - size_);
        std::memcpy(text_.data() + size_, text, fits);
        size_ += fits;
        return *this;
    }
    SignalText& add_digits(std::uint64_t value, std::uint64_t base, std::size_t least) {
        std::array<char, 20> digits{};
        std::size_t at = digits.size();
        while (value != 0 || digits.size() - at < least) {
            digits[--at] = "0123456789abcdef"[value % base];
            value /= base;
        }
        return add(digits.data() + at, digits.size() - at);
    }

    int fd_;
    std::array<char, 768> text_{};
    std::size_t size_ = 0;
};

}  // namespace bowline::engine
