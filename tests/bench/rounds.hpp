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

/// Runs `round`, which makes `messages` and returns whether all arrived, several times. Each has a count of its own,
/// and the test takes the least: a timer, or a pause of the process, only adds to one.
template <typename Round>
[[nodiscard]] bool count_rounds(const std::string& name, std::size_t messages, Round&& round) {
    constexpr int kRounds = 6;
    const std::string label = std::to_string(messages) + " " + name;
    bool is_sound = true;
    CALLGRIND_START_INSTRUMENTATION;
    for (int i = 0; i < kRounds; ++i) {
        is_sound = round() && is_sound;
        CALLGRIND_DUMP_STATS_AT(label.c_str());
    }
    CALLGRIND_STOP_INSTRUMENTATION;
    return is_sound;
}

}  // namespace bowline::tests
