#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "bowline/result.hpp"
#include "dataplane/dpdk/packet_capture.hpp"
#include "engine/members/roster.hpp"

namespace bowline::engine {

class HostGroup;

/// Operator control of the engine's single packet capture.
///
/// Thread: any; calls are serialized. Capturing requires a running engine.
class CaptureSwitch {
public:
    using Figures = dataplane::dpdk::CaptureFigures;

    /// Called by the engine once the device is open, and before it closes. `host` may be nullptr. All must stay valid
    /// until detach().
    void attach(dataplane::dpdk::Device& device, const Roster& roster, HostGroup* host);
    void detach();

    /// Captures packets to and from `peer`, or all packets if it is empty. For `types` see CaptureFilter. Errors: a
    /// capture is already running, unknown peer, or see PacketCapture::start.
    Result<void> start(const std::string& path, std::string_view peer, std::uint32_t types);
    /// Call at least every few seconds, or the capture ends as abandoned. Error: no capture is running.
    Result<Figures> figures();
    Result<Figures> stop();

private:
    std::mutex mutex_;
    dataplane::dpdk::Device* device_ = nullptr;
    HostGroup* host_ = nullptr;
    const Roster* roster_ = nullptr;
    std::unique_ptr<dataplane::dpdk::PacketCapture> running_;
};

/// The process-wide instance; a process has one engine.
CaptureSwitch& capture_switch();

}  // namespace bowline::engine
