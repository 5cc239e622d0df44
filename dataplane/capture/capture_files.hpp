#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/capture/capture_input.hpp"
#include "os/descriptor.hpp"

namespace bowline::dataplane {

struct CaptureFile {
    std::string name;                            ///< as the user knows it
    std::string path;                            ///< absolute, since the process may change its directory
    std::pair<std::uint64_t, std::uint64_t> id;  ///< the device and the inode
    bool is_pipe = false;                        ///< it can be read only once, as can any standard input
    int descriptor = -1;                         ///< of a pipe that the process has open
};

/// Finds each file that `names` mean once, and opens none. A name that is no existing path is a pattern, or `-` for
/// standard input. Fails if a name means no file, or something that is neither a file nor a pipe.
Result<std::vector<CaptureFile>> find_capture_files(std::span<const std::string> names);

/// How the readers of pipes wait.
struct PipeWait {
    os::Descriptor stop;  ///< once it is readable, reading fails
    std::chrono::milliseconds patience = std::chrono::seconds(5);
    /// Is called once for a pipe whose first byte takes longer than `patience`.
    std::function<void(const std::string& name)> on_silent = [](const std::string&) {};
};

/// Does not wait for a pipe's writer, and leaves the process's own descriptors as they are. `wait` outlives the input.
Result<std::unique_ptr<CaptureInput>> open_capture_file(const CaptureFile& file, const PipeWait& wait);

}  // namespace bowline::dataplane
