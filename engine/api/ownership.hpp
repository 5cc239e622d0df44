#pragma once

#include <atomic>
#include <cstdint>
#include <string_view>

#include "bowline/engine.hpp"
#include "processor/processor.hpp"

// Who may call: one thread, in the process that started the engine.
//
// A forked child has the addresses of its parent, thread pointer included, and shares the packet memory with it. To
// tell the two apart without a system call, a thread's token is its thread pointer plus a mark that the kernel clears
// in a child. No token of the child equals one that the parent has stored, so the thread check refuses the child too.
// Which of the two was wrong is only worked out after a refusal.

namespace bowline::detail {

/// A page of its own, because MADV_WIPEONFORK clears whole pages.
struct alignas(processor::kPageBytesMax) ProcessMark {
    std::atomic<std::uintptr_t> value;  ///< 1 after mark_process(), 0 in a child of that process
};
[[gnu::visibility("hidden")]] extern ProcessMark process_mark;  // hidden: read without going through the GOT

/// Differs between any two running threads, and between a thread and its copy in a forked child.
inline const void* thread_token() {
    return static_cast<const char*>(__builtin_thread_pointer()) + process_mark.value.load(std::memory_order_relaxed);
}

/// Replaces the token of a thread that has ended (ThreadEnd). No thread has this token.
inline const void* ended_thread_token() { return &process_mark; }

/// For whoever holds an engine or a handle of one: whether it came to this process by fork().
inline bool is_inherited() { return process_mark.value.load(std::memory_order_relaxed) == 0; }

/// Makes this process the one that engines belong to. Fails in a child that has inherited one.
Result<void> mark_process();

/// Each engine has one, for mark_process().
struct EngineCount {
    EngineCount();
    ~EngineCount();
    EngineCount(const EngineCount&) = delete;
    EngineCount& operator=(const EngineCount&) = delete;
};

inline constexpr std::string_view kInheritedEngine =
    "this engine belongs to the parent process and cannot be used after fork(): pass the data to the parent, or exec a "
    "program that starts an engine of its own";

inline constexpr const char* kStoppedEngine =
    "the engine is stopping or has stopped: make this call before the stop, or start a new engine";

/// Why the thread check has failed.
inline SendStatus not_owner_status() { return is_inherited() ? SendStatus::wrong_process : SendStatus::wrong_thread; }
/// The same as an error. `what` is "engine" or "peer".
Error not_owner_error(std::string_view what);

}  // namespace bowline::detail
