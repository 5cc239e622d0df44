#pragma once

#include <functional>
#include <string_view>

namespace bowline::sim {

/// While any such object exists, an abort prints the AbortNote of its thread to standard error, and then reaches the
/// process's own handler. So does any other fatal signal for which the process has no handler: a JVM, for example,
/// handles segmentation faults and goes on.
///
/// Thread: any.
class AbortNotes {
public:
    AbortNotes();
    ~AbortNotes();
    AbortNotes(const AbortNotes&) = delete;
    AbortNotes& operator=(const AbortNotes&) = delete;
};

/// What to print if this thread aborts while the note exists: which run failed and how to reproduce it.
class AbortNote {
public:
    explicit AbortNote(std::string_view text);
    /// `print` runs in a signal handler, so it may only pass existing text to write().
    explicit AbortNote(std::function<void()> print);
    ~AbortNote();
    AbortNote(const AbortNote&) = delete;
    AbortNote& operator=(const AbortNote&) = delete;

    static void write(std::string_view text);

private:
    std::function<void()> print_;
};

}  // namespace bowline::sim
