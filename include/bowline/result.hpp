#pragma once

#include <optional>
#include <string>
#include <utility>

// The C++ API passes standard containers to the library. With another layout, a program would link and then fail.
#ifndef __GLIBCXX__
#error "Bowline's C++ API needs libstdc++: compile with -stdlib=libstdc++, or use the C API in bowline/bowline.h"
#elif defined(_GLIBCXX_DEBUG)
#error "_GLIBCXX_DEBUG changes the containers of Bowline's C++ API: use _GLIBCXX_ASSERTIONS instead, or the C API"
#elif !_GLIBCXX_USE_CXX11_ABI
#error "_GLIBCXX_USE_CXX11_ABI=0 changes the strings of Bowline's C++ API: compile without it, or use the C API"
#endif

namespace bowline {

/// A human-readable error: what went wrong, where, and how to fix it.
struct Error {
    /// The category of an error.
    enum class Kind {
        configuration,  ///< a file, setting, option or name is wrong: fix it and try again
        system,         ///< a system failure, such as missing privileges, memory or a device
        misuse,         ///< an invalid call, for example on the wrong thread or after the engine has stopped
    };
    Kind kind = Kind::system;  ///< the category of the error
    std::string message;       ///< one line of human-readable text
};

/// A value or an Error. Errors are returned: this library never throws.
template <typename T>
class [[nodiscard]] Result {
public:
    /// Creates a successful result.
    Result(T value) : value_(std::move(value)) {}  // NOLINT(google-explicit-constructor): reads as the value
    /// Creates a failed result.
    Result(Error error) : error_(std::move(error)) {}  // NOLINT(google-explicit-constructor): reads as the error

    /// Whether the call has succeeded.
    [[nodiscard]] bool has_value() const { return value_.has_value(); }
    /// The same as has_value(). It does not look at the value, even if that is a `bool`.
    explicit operator bool() const { return has_value(); }

    /// The value. Requires has_value().
    T& operator*() & { return *value_; }
    /// The value. Requires has_value().
    const T& operator*() const& { return *value_; }
    /// The value, to be moved from. Requires has_value().
    T&& operator*() && { return std::move(*value_); }
    /// A member of the value. Requires has_value().
    T* operator->() { return &*value_; }
    /// A member of the value. Requires has_value().
    const T* operator->() const { return &*value_; }

    /// The error. Requires that has_value() is false.
    [[nodiscard]] const Error& error() const { return error_; }

private:
    std::optional<T> value_;
    Error error_;
};

/// Success, or an Error.
template <>
class [[nodiscard]] Result<void> {
public:
    /// Creates a successful result.
    Result() = default;
    /// Creates a failed result.
    Result(Error error) : error_(std::move(error)) {}  // NOLINT(google-explicit-constructor): reads as the error

    /// Whether the call has succeeded.
    [[nodiscard]] bool has_value() const { return !error_.has_value(); }
    /// The same as has_value().
    explicit operator bool() const { return has_value(); }
    /// The error. Requires that has_value() is false.
    [[nodiscard]] const Error& error() const { return *error_; }

private:
    std::optional<Error> error_;
};

}  // namespace bowline
