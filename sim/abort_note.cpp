#include "sim/abort_note.hpp"

#include <array>
#include <csignal>
#include <mutex>
#include <string>
#include <utility>

#include <unistd.h>

namespace bowline::sim {

namespace {

struct FatalSignal {
    int number = 0;
    bool is_caught = false;
    struct sigaction previous = {};
};
std::array<FatalSignal, 5> fatal_signals = {{{SIGABRT}, {SIGSEGV}, {SIGBUS}, {SIGFPE}, {SIGILL}}};
std::mutex fatal_signals_mutex;
unsigned abort_notes_count = 0;
thread_local const std::function<void()>* note_of_thread = nullptr;

void print_note_once() {
    if (const auto* const print = std::exchange(note_of_thread, nullptr)) {
        (*print)();
    }
}

void restore_handler(FatalSignal& signal) {
    ::sigaction(signal.number, &signal.previous, nullptr);
    signal.is_caught = false;
}

/// It runs on the thread that has failed.
void on_fatal_signal(int number) {
    print_note_once();
    for (FatalSignal& signal : fatal_signals) {
        if (signal.number == number) {
            restore_handler(signal);
        }
    }
    std::raise(number);
}

auto handler_of(const FatalSignal& signal) {
    struct sigaction present = {};
    ::sigaction(signal.number, nullptr, &present);
    return present.sa_handler;
}

}  // namespace

AbortNotes::AbortNotes() {
    const std::lock_guard lock(fatal_signals_mutex);
    ++abort_notes_count;
    for (FatalSignal& signal : fatal_signals) {
        if (handler_of(signal) == SIG_DFL || (signal.number == SIGABRT && !signal.is_caught)) {
            struct sigaction own = {};
            own.sa_handler = on_fatal_signal;
            own.sa_flags = SA_ONSTACK;
            signal.is_caught = ::sigaction(signal.number, &own, &signal.previous) == 0;
        }
    }
}

AbortNotes::~AbortNotes() {
    const std::lock_guard lock(fatal_signals_mutex);
    if (--abort_notes_count != 0) {
        return;
    }
    for (FatalSignal& signal : fatal_signals) {
        // A handler that was installed later stays, and may still pass the signal on to ours.
        if (handler_of(signal) == on_fatal_signal) {
            restore_handler(signal);
        }
    }
}

AbortNote::AbortNote(std::string_view text) : AbortNote([kept = std::string(text)] { write(kept); }) {}

AbortNote::AbortNote(std::function<void()> print) : print_(std::move(print)) { note_of_thread = &print_; }

AbortNote::~AbortNote() { note_of_thread = nullptr; }

void AbortNote::write(std::string_view text) {
    [[maybe_unused]] const auto written = ::write(STDERR_FILENO, text.data(), text.size());
}

}  // namespace bowline::sim
