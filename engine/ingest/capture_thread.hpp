#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include "bowline/result.hpp"
#include "control/log.hpp"
#include "dataplane/capture/capture_files.hpp"
#include "dataplane/capture/capture_reader.hpp"
#include "engine/ingest/capture_audit.hpp"
#include "engine/threads/futex_alarm.hpp"
#include "topics/ingest/capture_player.hpp"

namespace bowline::engine {

struct IngestCapture {
    std::unique_ptr<dataplane::PipeWait> wait;
    dataplane::CaptureReader reader;
};

/// Opens the capture of an ingest, without waiting for a pipe. `pipes` collects those of the node's captures, since
/// two readers cannot share one.
Result<IngestCapture> open_ingest_capture(std::span<const std::string> names,
                                          std::vector<dataplane::CaptureFile>& pipes);
/// The same as a trial, which leaves pipes alone.
Result<void> check_ingest_capture(std::span<const std::string> names);

/// Reads a capture ahead of its CapturePlayer, so that no poll waits for a disk or a pipe.
class CaptureThread {
public:
    struct Setup {
        IngestCapture capture;
        CaptureAudit audit;
        std::function<void()> wake;  ///< has the player called
        control::LogSink log;
    };

    /// `player` outlives this. Throws as os::start_thread() does.
    CaptureThread(Setup setup, topics::CapturePlayer& player);
    ~CaptureThread();
    CaptureThread(const CaptureThread&) = delete;
    CaptureThread& operator=(const CaptureThread&) = delete;

private:
    Result<void> read_all();
    void give_verdicts(const Result<void>& ending);
    /// nullptr if the thread is to end.
    topics::CapturePlayer::Captured* await_room();

    Setup setup_;
    topics::CapturePlayer& player_;
    FutexAlarm room_;
    std::atomic<bool> is_ending_{false};
    std::thread thread_;
};

}  // namespace bowline::engine
