#pragma once

#include "tools/session/session.hpp"
#include "tools/traffic/turns.hpp"

namespace bowline::tools {

/// Runs a `Measurement` (ping, flood) against `options.peer` on an engine of its own, and prints the result. It has
/// start(), run(Turn) and forget(), and is the engine's handler.
template <typename Measurement, typename Options>
Result<void> measure(const Options& options, void (*print)(const Measurement&, const Options&),
                     void (*adjust)(Config&) = nullptr) {
    if (options.count == 0 && options.time.ns() == 0) {
        return usage_error("--time 0s: must be above 0, or nothing is measured");
    }
    Result<Session> session = start_session(options.common, options.peer, options.size, 0, adjust);
    if (!session) {
        return session.error();
    }
    Measurement measurement(*session, session->peer, options);
    Result<void> done = measurement.start();
    const auto run = [&](Turn turn) {
        done = measurement.run(turn);
        return static_cast<bool>(done);
    };
    const auto report = [&] {
        print(measurement, options);
        measurement.forget();
        return true;
    };
    if (done) {
        take_turns({.seconds = static_cast<double>(options.time.ns()) * 1e-9}, run, report,
                   [&] { session->engine.poll(measurement); });
    }
    session->engine.stop(IgnoringHandler());
    return done;
}

}  // namespace bowline::tools
