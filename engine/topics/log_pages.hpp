#pragma once

#include <cstddef>
#include <cstdint>

#include "dataplane/topics/layout.hpp"
#include "os/prefault.hpp"

namespace bowline::engine {

/// Touches the pages of one topic log shortly before its writer reaches them, in the mapping of the writer or of a
/// reader. After one lap of the ring, every page is mapped. Another process may have written anything into the log.
///
/// Thread: one, which need not be the writer's.
class LogPages {
public:
    LogPages(const dataplane::topics::LogView& log, os::PageAccess access) : log_(log), access_(access) {}

    /// Touches what the next messages need: at least `lead_bytes` of the ring, and more if much has been written.
    /// Returns whether the log has grown into new pages since the last call.
    bool keep_ahead(std::size_t lead_bytes);
    /// Whether keep_ahead() will never have anything to do again.
    [[nodiscard]] bool is_complete() const;

private:
    /// How much of the ring has been written, as far as that matters.
    std::size_t find_written_bytes();
    void touch(std::size_t from, std::size_t to) const;
    bool keep_keys_ahead();

    dataplane::topics::LogView log_;
    os::PageAccess access_;
    std::size_t written_bytes_ = 0;  ///< of the ring; at the start of a record
    std::size_t touched_bytes_ = 0;
    std::uint32_t touched_keys_ = 0;
};

}  // namespace bowline::engine
