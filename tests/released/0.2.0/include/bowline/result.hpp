#pragma once

#include <optional>
#include <string>
#include <utility>

namespace bowline {

/// A human-readable error: what went wrong, where, and how to fix it.
struct Error {
    enum class Kind {
        configuration,  ///< a file, key, option or name is wrong: fix it and retry
        system,         ///< system failure: privileges, memory, device
        misuse,         ///< invalid call: wrong thread, engine stopped
    };
    Kind kind = Kind::system;
    std::string message;
};

/// A value or an Error. Errors are returned: this library never throws.
template <typename T>
class [[nodiscard]] Result {
public:
    Result(T value) : value_(std::move(value)) {}      // NOLINT(google-explicit-constructor): reads as the value
    Result(Error error) : error_(std::move(error)) {}  // NOLINT(google-explicit-constructor): reads as the error

    [[nodiscard]] bool has_value() const { return value_.has_value(); }
    explicit operator bool() const { return has_value(); }

    /// Requires has_value().
    T& operator*() & { return *value_; }
    const T& operator*() const& { return *value_; }
    T&& operator*() && { return std::move(*value_); }
    T* operator->() { return &*value_; }
    const T* operator->() const { return &*value_; }

    /// Requires !has_value().
    [[nodiscard]] const Error& error() const { return error_; }

private:
    std::optional<T> value_;
    Error error_;
};

/// Success, or an Error.
template <>
class [[nodiscard]] Result<void> {
public:
    Result() = default;
    Result(Error error) : error_(std::move(error)) {}  // NOLINT(google-explicit-constructor): reads as the error

    [[nodiscard]] bool has_value() const { return !error_.has_value(); }
    explicit operator bool() const { return has_value(); }
    [[nodiscard]] const Error& error() const { return *error_; }

private:
    std::optional<Error> error_;
};

}  // namespace bowline
