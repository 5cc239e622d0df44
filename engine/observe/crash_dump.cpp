#include "engine/observe/crash_dump.hpp"

#include <array>
#include <atomic>
#include <csignal>

#include <unistd.h>

#include "protocol/check.hpp"

namespace bowline::engine {

namespace {

// A signal handler can take no lock, so this has a fixed size. Further engines go without a dump.
std::array<std::atomic<const Records*>, 64> records_to_dump{};  // each is claimed by the first thread to dump

void dump() noexcept {
    for (std::atomic<const Records*>& place : records_to_dump) {
        if (const Records* const records = place.exchange(nullptr); records != nullptr) {
            records->dump(STDERR_FILENO);
        }
    }
}

void replace_first(const Records* old, const Records* by) {
    for (std::atomic<const Records*>& place : records_to_dump) {
        if (const Records* expected = old; place.compare_exchange_strong(expected, by)) {
            return;
        }
    }
}

// SA_RESETHAND has restored the default action, which runs when this handler returns.
void on_fatal_signal(int signal) {
    dump();
    static_cast<void>(::raise(signal));
}

}  // namespace

CrashDump::CrashDump(const Records& records) : records_(records) {
    replace_first(nullptr, &records_);
    protocol::on_check_failed(dump);
}

CrashDump::~CrashDump() { replace_first(&records_, nullptr); }

void dump_on_fatal_signals() {
    struct sigaction action {};
    action.sa_handler = on_fatal_signal;
    action.sa_flags = static_cast<int>(SA_RESETHAND);
    for (const int signal : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT}) {
        ::sigaction(signal, &action, nullptr);
    }
}

}  // namespace bowline::engine
