#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/capture/frame_queue.hpp"
#include "os/descriptor.hpp"

namespace bowline::dataplane {

/// Writes a pcapng file (draft-ietf-opsawg-pcapng) of one Ethernet interface, with directions and times in nanoseconds.
/// An error's message is the reason alone, without the path.
///
/// Thread: one at a time.
class PcapngWriter {
public:
    /// Replaces the file at `path`, and writes its header.
    static Result<PcapngWriter> create(const std::string& path);

    /// Keeps the frame for flush(). Allocates nothing unless is_full().
    void add(const CapturedFrame& frame);
    [[nodiscard]] bool is_full() const;
    /// Returns 0, or an error number for explain().
    [[nodiscard]] int flush();
    [[nodiscard]] static std::string explain(int error);

private:
    explicit PcapngWriter(os::Descriptor file) : file_(std::move(file)) {}

    os::Descriptor file_;
    std::vector<std::byte> blocks_;
};

}  // namespace bowline::dataplane
