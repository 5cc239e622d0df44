#pragma once

#include <memory>
#include <span>

#include "bowline/result.hpp"
#include "dataplane/capture/capture_files.hpp"
#include "dataplane/capture/packet_source.hpp"

namespace bowline::dataplane {

/// The packets of `files`, merged by time. Each interface of a file keeps its own order, and a tie goes to the file
/// that began first. A file is open only from the time of its first packet to that of its last. The first error ends
/// all.
///
/// This call reads the first packet of each regular file, and fails if one is no capture. One of several may be empty.
/// It opens the pipes, but does not read them. `wait` outlives the source.
Result<std::unique_ptr<PacketSource>> open_merged(std::span<const CaptureFile> files, const PipeWait& wait);
/// Fails as open_merged() would, but leaves the pipes alone: even opening one is noticed by its writer.
Result<void> check_capture_files(std::span<const CaptureFile> files);

}  // namespace bowline::dataplane
