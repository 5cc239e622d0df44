#pragma once

#include <initializer_list>
#include <vector>

namespace bowline::dataplane::dpdk {

/// Adds environment variables that a library is about to set, and removes them again.
///
/// When setenv() adds a variable it may free the array `environ`, and unsetenv() shortens that array. Another thread's
/// getenv() can then crash, and its exec can fail. This class publishes new arrays instead, and never frees them. For a
/// variable that exists, setenv() only replaces one pointer.
class ExpectedVariables {
public:
    /// Each entry is a string literal, "NAME=value". A variable that exists already is left alone.
    ExpectedVariables(std::initializer_list<const char*> entries);

    void remove_all() const { remove(false); }
    /// Removes those that the library has not set after all.
    void remove_unused() const { remove(true); }

private:
    void remove(bool only_unused) const;

    std::vector<const char*> added_;
};

}  // namespace bowline::dataplane::dpdk
