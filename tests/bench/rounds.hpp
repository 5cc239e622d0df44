#pragma once

// For programs that topic_instructions_test.py runs under callgrind, which counts nothing unless it is told to.
#include <cstddef>
#include <string>
#include <vector>

#include <valgrind/callgrind.h>

namespace bowline::tests {

inline std::vector<std::byte> make_message() {
    const volatile std::size_t size = 64;  // an application's sizes are not known when the library is compiled
    return std::vector<std::byte>(size);
}

/// The instructions of this thread count while this lives.
struct Counted {
    Counted() { CALLGRIND_TOGGLE_COLLECT; }
    ~Counted() { CALLGRIND_TOGGLE_COLLECT; }
    Counted(const Counted&) = delete;
    Counted& operator=(const Counted&) = delete;
};

/// Callgrind can count only while this lives. It translates all code again at both ends, which takes a while.
struct Instrumented {
    Instrumented() { CALLGRIND_START_INSTRUMENTATION; }
    ~Instrumented() { CALLGRIND_STOP_INSTRUMENTATION; }
    Instrumented(const Instrumented&) = delete;
    Instrumented& operator=(const Instrumented&) = delete;
};

inline constexpr std::size_t kRounds = 6;

/// Runs `round`, which makes `messages` and returns whether all arrived, several times. Each has a count of its own,
/// and the test takes the least: a timer, or a pause of the process, only adds to one.
template <typename Round>
bool dump_rounds(const std::string& name, std::size_t messages, Round&& round) {
    const std::string label = std::to_string(messages) + " " + name;
    bool is_sound = true;
    for (std::size_t i = 0; i < kRounds; ++i) {
        is_sound = round() && is_sound;
        CALLGRIND_DUMP_STATS_AT(label.c_str());
    }
    return is_sound;
}

template <typename Round>
[[nodiscard]] bool count_rounds(const std::string& name, std::size_t messages, Round&& round) {
    const Instrumented instrumented;
    return dump_rounds(name, messages, round);
}

}  // namespace bowline::tests
