#pragma once

#include "engine/observe/records.hpp"

namespace bowline::engine {

/// While this object exists, a failed internal check writes the workers' latest events to standard error before the
/// process exits. So does a fatal signal, after dump_on_fatal_signals().
class CrashDump {
public:
    explicit CrashDump(const Records& records);
    ~CrashDump();
    CrashDump(const CrashDump&) = delete;
    CrashDump& operator=(const CrashDump&) = delete;

private:
    const Records& records_;
};

/// For Bowline's own programs, which control their signal handlers: SIGSEGV, SIGBUS, SIGFPE, SIGILL and SIGABRT dump
/// the events, then terminate the process as usual.
void dump_on_fatal_signals();

}  // namespace bowline::engine
