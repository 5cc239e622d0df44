#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "control/log.hpp"
#include "dataplane/transport.hpp"
#include "engine/ingest/device_drops.hpp"
#include "engine/threads/clock.hpp"
#include "engine/threads/task.hpp"
#include "topics/ingest/ingests.hpp"

namespace bowline::engine {

/// A thread that writes the ingests' gaps and silent lines to the diagnostic log, so that no poll waits for that. It
/// looks a few times a second, which also limits the lines, and once more when it ends. It also tells each ingest how
/// many of its datagrams the node has dropped.
class IngestLog {
public:
    /// The first four outlive this, which keeps `drops` up to date. Throws as os::start_thread() does.
    IngestLog(const topics::Ingests& ingests, const Clock& clock, const dataplane::Transport& transport,
              DeviceDrops& drops, control::LogSink log, SimulatedMachine* machine);
    ~IngestLog();
    IngestLog(const IngestLog&) = delete;
    IngestLog& operator=(const IngestLog&) = delete;

private:
    /// A count that is logged when it has grown, but not too often.
    struct Growth {
        std::uint64_t count = 0;
        protocol::Time again_at;
    };
    /// What has been said about one ingest.
    struct Told {
        std::uint64_t gaps = 0;
        Growth bad;
        Growth dropped;
        Growth socket_dropped;
        std::vector<bool> is_silent;  ///< by line
        bool is_deaf = false;
        bool doubts_format = false;
        std::size_t sources = 2;  ///< that work, up to 2
    };

    void look();
    void tell_reports(topics::Ingest& ingest, const topics::IngestFigures& figures, Told& told);
    void tell_wrong_format(const topics::IngestFigures& figures, Told& told);
    void tell_lines(const topics::IngestFigures& figures, Told& told);
    void tell_deafness(const topics::IngestFigures& figures, Told& told);
    void tell_sources(const topics::IngestFigures& figures, Told& told);
    void tell_drops(const topics::IngestFigures& figures, Told& told);
    [[nodiscard]] bool is_news(std::uint64_t count, Growth& told) const;

    const topics::Ingests& ingests_;
    const Clock& clock_;
    const dataplane::Transport& transport_;
    DeviceDrops& drops_;
    const control::LogSink log_;
    const protocol::Time began_at_ = clock_.now();
    Growth device_dropped_;
    std::vector<Told> told_;
    bool is_ending_ = false;
    Task task_;
};

}  // namespace bowline::engine
