#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace bowline::dataplane {

/// Copies long packets into memory that another core reads. Between cores that share a cache, ordinary stores are
/// fastest. Between cores that do not, each has to wait for the reader to give up its line, and streaming stores win.
/// Threads move, so it times both now and then. The choice affects nothing but speed.
class BulkCopier {
public:
    /// Below this, the fence costs more than streaming saves.
    static constexpr std::uint32_t kStreamedBytesMin = 3968;

    /// `to` starts a cache line, and the last one may be filled with zeros.
    void copy(std::byte* to, const std::byte* from, std::uint32_t length) {
        copy_unfenced(to, from, length);
        fence();
    }
    /// Streaming stores are not ordered before the one that publishes them, so fence() must come in between.
    void copy_unfenced(std::byte* to, const std::byte* from, std::uint32_t length);
    void fence() {
        if (std::exchange(has_streamed_, false)) {
            __builtin_ia32_sfence();
        }
    }
    /// For a writer that can do without the copy: whether a trial is due, and whether streaming has won the last one.
    [[nodiscard]] bool is_trying() const { return copies_ % kCopiesPerChoice < 2 * kCopiesPerTrial; }
    [[nodiscard]] bool streams() const { return cost_[1] < cost_[0]; }
    /// It has done without one.
    void skip() { copies_ += is_trying() ? 0U : 1U; }

private:
    static constexpr std::uint32_t kCopiesPerTrial = 16;  // of each kind
    static constexpr std::uint32_t kCopiesPerChoice = 1024;

    std::uint32_t copies_ = 0;
    bool has_streamed_ = false;            ///< since the last fence
    std::array<std::uint32_t, 2> cost_{};  ///< in the latest trial: of ordinary stores, of streaming ones
};

}  // namespace bowline::dataplane
