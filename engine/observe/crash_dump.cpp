#include "engine/observe/crash_dump.hpp"

#include <atomic>
#include <csignal>

#include <unistd.h>

#include "protocol/check.hpp"

namespace bowline::engine {

namespace {

std::atomic<const Records*> records_to_dump{nullptr};  // claimed by the first thread to dump

void dump() noexcept {
    if (const Records* const records = records_to_dump.exchange(nullptr); records != nullptr) {
        records->dump(STDERR_FILENO);
    }
}

// SA_RESETHAND has restored the default action, which runs when this handler returns.
void on_fatal_signal(int signal) {
    dump();
    static_cast<void>(::raise(signal));
}

}  // namespace

CrashDump::CrashDump(const Records& records) {
    records_to_dump.store(&records);
    protocol::on_check_failed(dump);
}

CrashDump::~CrashDump() {
    protocol::on_check_failed(nullptr);
    records_to_dump.store(nullptr);
}

void dump_on_fatal_signals() {
    struct sigaction action {};
    action.sa_handler = on_fatal_signal;
    action.sa_flags = static_cast<int>(SA_RESETHAND);
    for (const int signal : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT}) {
        ::sigaction(signal, &action, nullptr);
    }
}

}  // namespace bowline::engine
