#pragma once

#include <cstdint>

namespace bowline::os {

/// Replaces the machine's clocks and randomness for one thread, on which a test runs simulated engines.
class Simulation {
public:
    /// The calling thread's, or nullptr.
    [[nodiscard]] static Simulation* of_this_thread();
    /// nullptr gives the thread the real machine back.
    static void set_for_this_thread(Simulation* simulation);

    [[nodiscard]] virtual std::int64_t steady_time_ns() const = 0;
    [[nodiscard]] virtual std::int64_t unix_time_ns() const = 0;
    [[nodiscard]] virtual std::uint64_t entropy() = 0;

protected:
    ~Simulation() = default;
};

}  // namespace bowline::os
