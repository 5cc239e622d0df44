#include "journal/recorder/recorder.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "../desk.hpp"
#include "journal/listing.hpp"
#include "journal/reader.hpp"
#include "protocol/random.hpp"
#include "protocol/topics/records.hpp"
#include "sim/journal/sim_disk.hpp"

namespace bowline::journal::test {
namespace {

/// A recorder of topics that each get one message in each round.
class ManyTopics {
public:
    ManyTopics(sim::SimDisk& disk, std::size_t topics, std::size_t groups_above = 16)
        : disk_(disk),
          recorder_({.segment_bytes = 1U << 20U,
                     .groups_above = groups_above,
                     .keeps = [](std::string_view /*topic*/) { return true; },
                     .read_clocks =
                         [this] {
                             return ClockReading{now_ns_, now_ns_};
                         },
                     .entropy = [this] { return random_.next(); },
                     .on_full = [](const LogName& /*name*/, const std::string& /*why*/) {},
                     .on_left_out = [](const LogName& /*name*/, LogCopy::Range /*range*/) {},
                     .on_warning = [](const std::string& /*text*/) {}}) {
        sure(recorder_.open(disk, "/copy"));
        for (std::size_t i = 0; i < topics; ++i) {
            // Two names share their temporary name.
            names_.push_back(i == 1 ? "MD.0" : "md." + std::to_string(i));
            recorder_.on_started({"feed", names_.back()}, {.id = 7, .first = 1}, 0, {});
        }
    }

    /// Logs are created, get send times and a gap, outgrow their first segment, and are closed.
    [[nodiscard]] bool record() {
        return round(100) && round(40'000) && round(100, true) && skip() && round(40'000, true) && finish();
    }

    /// Expects each message that was reported as stored.
    void check_files() const {
        std::map<std::string, std::uint64_t> ends;
        for (const LogInfo& log : sure(list(disk_, "/copy"))) {
            ASSERT_FALSE(log.fault) << log.fault->message;
            const Verdict verdict = sure(verify(disk_, log.path));
            EXPECT_TRUE(verdict.gaps.empty() || verdict.gaps == std::vector<Gap>({{.first = 4, .end = 5}}));
            EXPECT_TRUE(ends.emplace(log.name.topic, log.end).second);
        }
        for (const auto& [topic, next] : stored) {
            EXPECT_TRUE(ends.contains(topic) && ends[topic] >= next) << topic << " up to " << next;
        }
    }

    std::map<std::string, std::uint64_t> stored;

private:
    bool skip() {
        ++number_;
        for (const std::string& name : names_) {
            recorder_.on_gap({"feed", name}, number_ + 1);
        }
        return true;
    }
    bool round(std::size_t bytes, bool is_stamped = false) {
        const std::vector<std::byte> message(bytes, std::byte{1});
        ++number_;
        for (const std::string& name : names_) {
            recorder_.on_message({"feed", name}, number_, std::nullopt, message,
                                 is_stamped ? std::optional<std::int64_t>(-5) : std::nullopt);
        }
        for (int writes = 0; !recorder_.has_stored_all(); now_ns_ += 50'000'000) {
            if (!recorder_.write()) {
                return false;
            }
            for (const Recorder::Position& position : recorder_.take_stored()) {
                stored[position.name.topic] = position.next;
            }
            if (!recorder_.has_room() || ++writes % 8 == 0) {
                disk_.stop_refusing();
            }
        }
        return true;
    }
    bool finish() {
        const Outcome<void> closed = recorder_.close();
        disk_.stop_refusing();
        return closed.may_pass() ? static_cast<bool>(recorder_.close()) : static_cast<bool>(closed);
    }

    sim::SimDisk& disk_;
    protocol::Random random_{1};
    std::uint64_t now_ns_ = 1;
    std::uint64_t number_ = 0;
    std::vector<std::string> names_;
    Recorder recorder_;
};

std::uint64_t syncs_of_recording(std::size_t topics, bool can_sync_file_system = true) {
    sim::SimDisk disk(1);
    disk.set_can_sync_file_system(can_sync_file_system);
    ManyTopics recording(disk, topics);
    EXPECT_TRUE(recording.record());
    disk.crash(sim::SimDisk::Crash::power_cut);
    recording.check_files();
    EXPECT_EQ(recording.stored.size(), topics);
    for (const LogInfo& log : sure(list(disk, "/copy"))) {
        EXPECT_TRUE(log.state == LogState::closed && log.end == 6);
    }
    return disk.syncs();
}

// Guards R28.
TEST(RecorderGroups, SyncsDoNotGrowWithTheNumberOfTopics) {
    const std::uint64_t syncs = syncs_of_recording(17);
    EXPECT_LT(syncs, 50U);
    EXPECT_EQ(syncs_of_recording(Folder::kSeats + 16), syncs);
}

TEST(RecorderGroups, EachLogIsSyncedAloneIfTheFileSystemCannotBeSynced) {
    EXPECT_GT(syncs_of_recording(17, false), 17U * 10);
}

// Guards R28.
TEST(RecorderGroups, WhatIsStoredSurvivesAPowerCutAtAnyChange) {
    bool has_ended = false;
    for (std::uint64_t changes = 0; !has_ended; ++changes) {
        SCOPED_TRACE(changes);
        sim::SimDisk disk(changes);
        ManyTopics recording(disk, 3, 1);
        disk.crash_after(changes, sim::SimDisk::Crash::power_cut);
        has_ended = recording.record();
        disk.crash(sim::SimDisk::Crash::power_cut);
        disk.restart();
        recording.check_files();
        const ManyTopics recovered(disk, 0, 1);
        recording.check_files();
    }
}

// Guards R20.
TEST(RecorderGroups, AFailedSyncEndsTheRecording) {
    bool has_ended = false;
    for (std::uint64_t syncs = 0; !has_ended; ++syncs) {
        SCOPED_TRACE(syncs);
        sim::SimDisk disk(syncs);
        ManyTopics recording(disk, 3, 1);
        const std::uint64_t before = disk.syncs();
        disk.fail_sync_after(syncs);
        has_ended = recording.record();
        EXPECT_EQ(has_ended, disk.syncs() - before <= syncs);
        disk.crash(sim::SimDisk::Crash::power_cut);
        recording.check_files();
    }
}

TEST(RecorderGroups, ALogThatMeetsATemporaryErrorFinishesAlone) {
    for (std::uint64_t calls = 0; calls < 500; calls += 7) {
        SCOPED_TRACE(calls);
        sim::SimDisk disk(calls);
        ManyTopics recording(disk, 3, 1);
        disk.refuse_after(calls, calls % 2 == 0 ? Fault::Kind::busy : Fault::Kind::full);
        EXPECT_TRUE(recording.record());
        disk.crash(sim::SimDisk::Crash::power_cut);
        recording.check_files();
    }
}

TEST(RecorderGroups, ARecordingKeepsSendTimes) {
    sim::SimDisk disk(1);
    ASSERT_TRUE(ManyTopics(disk, 1).record());
    const auto reader = sure(Reader::open(disk, sure(list(disk, "/copy")).front().path));
    std::vector<std::byte> buffer;
    for (const std::optional<std::int64_t> sent_ns : {std::optional<std::int64_t>(), {}, {-5}}) {
        EXPECT_EQ(protocol::topics::stamp_of(sure(reader->next_growing(buffer)).records.data()), sent_ns);
    }
}

}  // namespace
}  // namespace bowline::journal::test
