#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "dataplane/topics/layout.hpp"
#include "dataplane/topics/log_writer.hpp"

namespace bowline::dataplane::topics {

/// Ends the old memory of a log, after the writer has moved to a copy of it. Readers of the old memory get all its
/// messages, and then find a word that is no record. That makes the readers of every release open the topic again.
/// Thread: the publishing one.
inline void mark_as_moved(std::byte* old_memory, const TopicWriter& writer) {
    constexpr std::uint32_t kNoRecord = RecordWord::kPresent - 1;  // also too long to be passed over as one
    const std::ptrdiff_t end = writer.message_of({}) - RecordWord::kBytes - writer.view().ring(0);
    static_cast<LogHeader*>(static_cast<void*>(old_memory))->has_moved.store(1, std::memory_order_relaxed);
    std::atomic_ref(*static_cast<std::uint32_t*>(static_cast<void*>(old_memory + LogShape::kHeaderBytes + end)))
        .store(kNoRecord, std::memory_order_release);
}

}  // namespace bowline::dataplane::topics
