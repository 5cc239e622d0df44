#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "desk.hpp"
#include "journal/disk.hpp"
#include "journal/folder.hpp"
#include "journal/folder_retention.hpp"
#include "journal/writer.hpp"
#include "records.hpp"
#include "sim/journal/sim_disk.hpp"

namespace bowline::journal::test {

/// A node with retention, on a machine whose system clock the test can set. Times are minutes since the test began.
struct TimedDesk : testing::Test {
    static constexpr std::int64_t kMinuteNs = 60'000'000'000;
    static constexpr std::int64_t kDecade = 3650 * 24 * 60;

    TimedDesk() {
        disk.set_clocks([this] { return ClockReading{static_cast<std::uint64_t>(now * kMinuteNs), wall_ns()}; });
        desk.options.segment_bytes = 4096;
    }

    static std::uint64_t at(std::int64_t minute) {
        return static_cast<std::uint64_t>((5 * kDecade + minute) * kMinuteNs);
    }
    [[nodiscard]] std::uint64_t wall_ns() const { return at(now + clock_error); }

    /// Starts a process that writes no log. A process that is still running is killed.
    void boot() {
        retention.reset();
        desk.abandon();
        desk.folder = sure(Folder::open(disk, desk.folder_path));
        retention.emplace(
            *desk.folder, desk.options.retain_bytes, desk.options.retain_age_ns,
            [this](const std::string& line) { warnings += line + '\n'; }, nullptr, FolderRetention::kEmptyLogsKept,
            logs_in_memory);
    }
    void open_log() {
        ++desk.options.seed;
        desk.options.now_ns = wall_ns();
        desk.writer = sure(Writer::open(*desk.folder, desk.options));
        desk.path = desk.writer->path();
    }
    void start() {
        boot();
        open_log();
    }
    /// Writes one message in each of the next minutes.
    void publish(int count) {
        for (; count > 0; --count) {
            ++now;
            const std::vector<std::byte> record = records_of(desk.writer->epoch(), desk.writer->end(), 1);
            desk.writer->append(desk.writer->end(), 1, record, wall_ns());
            sure(desk.writer->write());
            sure(desk.writer->sync());
        }
    }
    /// Applies retention at that time, and reads the log.
    std::string story_at(std::int64_t minute) {
        now = minute;
        EXPECT_TRUE(retention->apply()) << warnings;
        if (desk.writer) {
            sure(desk.writer->retain(wall_ns()));
        }
        return desk.story();
    }
    [[nodiscard]] bool has_warned(const char* words) const { return warnings.find(words) != std::string::npos; }

    std::int64_t now = 0;
    std::int64_t clock_error = 0;
    std::size_t logs_in_memory = FolderRetention::kLogsInMemory;
    std::string warnings;
    sim::SimDisk disk{1};
    Desk desk{disk, "/desk"};
    std::optional<FolderRetention> retention;
};

}  // namespace bowline::journal::test
