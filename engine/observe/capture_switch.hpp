#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "bowline/result.hpp"
#include "dataplane/capture/capture.hpp"
#include "dataplane/capture/capture_tap.hpp"
#include "engine/members/roster.hpp"

namespace bowline::engine {

/// Operator control of an engine's single packet capture. It owns the tap, so it outlives the engine's workers.
///
/// Thread: any; calls are serialized.
class CaptureSwitch {
public:
    using Figures = dataplane::CaptureFigures;

    /// Captures can run from attach() to detach(). `roster` and what `set_tap` uses stay valid for that long.
    void attach(dataplane::SetTap set_tap, const Roster& roster);
    void detach();

    /// Captures packets to and from `peer`, or all packets if it is empty. For `types` see CaptureFilter. Errors: a
    /// capture is already running, unknown peer, or see Capture::start.
    Result<void> start(const std::string& path, std::string_view peer, std::uint32_t types);
    /// Call at least every few seconds, or the capture ends as abandoned. Error: no capture is running.
    Result<Figures> figures();
    Result<Figures> stop();

private:
    std::mutex mutex_;
    dataplane::SetTap set_tap_;
    const Roster* roster_ = nullptr;
    dataplane::CaptureTap tap_;
    std::unique_ptr<dataplane::Capture> running_;
};

}  // namespace bowline::engine
