#pragma once

#include <chrono>

#include "bowline/result.hpp"
#include "tools/cli/errors.hpp"
#include "tools/support/text.hpp"

namespace bowline::tools {

/// A command's --timeout.
class Deadline {
public:
    /// Zero means no limit.
    explicit Deadline(Duration limit) : limit_(limit), start_(std::chrono::steady_clock::now()) {}

    [[nodiscard]] Result<void> check() const {
        if (limit_.ns() > 0 && std::chrono::steady_clock::now() - start_ > std::chrono::nanoseconds(limit_.ns())) {
            return system_error("not finished within --timeout " + format_duration(limit_));
        }
        return {};
    }

private:
    Duration limit_;
    std::chrono::steady_clock::time_point start_;
};

}  // namespace bowline::tools
