#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "dataplane/transport.hpp"
#include "topics/ingest/figures.hpp"

namespace bowline::engine {

/// What the device had dropped at the latest look. It is a copy, because the ingests' figures outlive the device.
///
/// Thread: any.
class DeviceDrops {
public:
    void look_at(const dataplane::Transport& transport) {
        std::map<std::string, std::uint64_t> by_line = transport.missed_by_line();
        const std::uint64_t shared = by_line.empty() ? transport.stats().rx_missed : 0;
        const std::lock_guard lock(mutex_);
        by_line_.swap(by_line);
        shared_ = shared;
    }

    void add_to(topics::IngestFigures& figures) const {
        if (!figures.capture.empty() || figures.lines.back().is_source) {  // sources come first, and lose nothing
            return;
        }
        const std::lock_guard lock(mutex_);
        figures.device_dropped = shared_;
        for (topics::IngestFigures::Line& line : figures.lines) {
            const auto found = by_line_.find(line.address);
            line.device_dropped = found != by_line_.end() ? found->second : 0;
            figures.device_dropped += line.device_dropped;
        }
    }

private:
    mutable std::mutex mutex_;
    std::map<std::string, std::uint64_t> by_line_;
    std::uint64_t shared_ = 0;  ///< from queues that all traffic shares
};

}  // namespace bowline::engine
