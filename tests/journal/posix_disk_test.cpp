// The journal on real files.
#include "journal/posix_disk.hpp"

#include <array>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "desk.hpp"
#include "journal/listing.hpp"
#include "protocol/random.hpp"
#include "records.hpp"

namespace bowline::journal::test {
namespace {

namespace fs = std::filesystem;

std::string make_scratch(const std::string& parent) {
    std::string path = parent + "/bowline-journal-XXXXXX";
    return mkdtemp(path.data()) != nullptr ? path : throw std::runtime_error("cannot make a folder in " + parent);
}

/// It ends with its parent, and with 1 if an expectation has failed.
pid_t start_child(const std::function<void()>& work) {
    std::fflush(nullptr);
    const pid_t child = fork();
    if (child < 0) {
        throw std::runtime_error("cannot fork");
    }
    if (child == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        try {
            work();
        } catch (const std::exception& error) {
            ADD_FAILURE() << error.what();
        }
        std::fflush(nullptr);
        _exit(testing::Test::HasFailure() ? 1 : 0);
    }
    return child;
}

int status_of(pid_t child) {
    int status = -1;
    waitpid(child, &status, 0);
    return status;
}

/// For this process alone.
bool mount_small_disk(const std::string& path) {
    const std::string user = "0 " + std::to_string(geteuid()) + " 1";
    const std::string group = "0 " + std::to_string(getegid()) + " 1";
    if (unshare(CLONE_NEWNS) != 0) {
        if (unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0) {
            return false;
        }
        std::ofstream("/proc/self/setgroups") << "deny";
        std::ofstream("/proc/self/uid_map") << user;
        std::ofstream("/proc/self/gid_map") << group;
    }
    return mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
           mount("tmpfs", path.c_str(), "tmpfs", 0, "size=512k") == 0;
}

std::ptrdiff_t count_descriptors() { return std::distance(fs::directory_iterator("/proc/self/fd"), {}); }

struct RealFiles : testing::Test {
    ~RealFiles() override { fs::remove_all(scratch); }

    /// Of eight numbers each.
    void write_three_segments() {
        desk.options.segment_bytes = 256;
        desk.start();
        desk.put(3, 8);
        desk.close();
    }
    /// A reader and the next writer agree, and the writer deletes nothing.
    void expect_story(const std::string& story) {
        const std::vector<std::string> names = sure(disk.list(desk.path));
        EXPECT_EQ(desk.story(), story);
        EXPECT_FALSE(sure(verify(disk, desk.path)).is_sound());
        desk.start();
        EXPECT_EQ(desk.writer->end(), 25U);
        EXPECT_EQ(sure(disk.list(desk.path)), names);
        EXPECT_EQ(desk.story(), story);
        desk.put(1, 2);
        EXPECT_EQ(desk.story(25), "25-26");
    }

    /// In memory, since other tests keep the disk busy and no power fails here.
    std::string scratch = make_scratch("/dev/shm");
    PosixDisk disk;
    Desk desk{disk, scratch + "/var/desk"};
};

TEST_F(RealFiles, ATruncatedSegmentIsAGap) {
    write_three_segments();
    fs::resize_file(desk.segment(2), 200);
    expect_story("1-8 truncated:9-16 17-24");
}

TEST_F(RealFiles, ADamagedSegmentIsAGap) {
    write_three_segments();
    std::fstream(desk.segment(3), std::ios::in | std::ios::out).seekp(200) << "oops";
    expect_story("1-16 damaged:17-24");
}

TEST_F(RealFiles, MissingSegmentsAreGapsAlsoTheLast) {
    write_three_segments();
    fs::remove(desk.segment(1));
    fs::remove(desk.segment(3));
    expect_story("missing:1-8 9-16 missing:17-24");
}

TEST_F(RealFiles, ForeignSegmentsAreGapsAndRetentionLeavesThem) {
    write_three_segments();
    Desk other(disk, scratch + "/other");
    other.options.seed = 50;
    other.start();
    other.put(1, 8);
    fs::copy_file(other.segment(1), desk.segment(1), fs::copy_options::overwrite_existing);
    std::ofstream(desk.segment(3)) << std::string(500, 'x');
    desk.options.retain_age_ns = 1;
    expect_story("foreign:1-8 9-16 foreign:17-24");
    sure(desk.writer->retain(1000));
    EXPECT_TRUE(fs::exists(desk.segment(1)) && !fs::exists(desk.segment(2)));
    EXPECT_EQ(fs::file_size(desk.segment(3)), 500U);
}

TEST_F(RealFiles, AFileInTheWayOfTheNextSegmentIsNotReplaced) {
    write_three_segments();
    desk.start();
    std::ofstream(desk.segment(4)) << std::string(500, 'x');
    EXPECT_EQ(desk.try_write(8).fault().message,
              "the journal's " + desk.segment(4) + " is in the way of the next segment: move it away");
    EXPECT_TRUE(desk.try_start().is(Fault::Kind::foreign));
    EXPECT_EQ(fs::file_size(desk.segment(4)), 500U);
    EXPECT_EQ(desk.story(), "1-24");
}

TEST_F(RealFiles, ThePathMustLeadToAFolder) {
    std::ofstream(scratch + "/var") << "x";
    EXPECT_EQ(desk.try_start().fault().message,
              "cannot make the journal's " + scratch + "/var: Not a directory; check the path");
    EXPECT_TRUE(list(disk, scratch + "/none").is(Fault::Kind::absent));
    EXPECT_TRUE(Reader::open(disk, scratch + "/none").is(Fault::Kind::absent));
}

TEST_F(RealFiles, ASecondWriterIsRefusedHereAndElsewhere) {
    desk.start();
    const auto expect_refusal = [&] {
        EXPECT_EQ(Folder::open(disk, desk.folder_path + '/').fault().message,
                  "the journal's " + desk.folder_path +
                      " has another writer: stop that one, or give each node a folder of its own");
    };
    expect_refusal();
    // Neither the closed descriptor of that attempt nor a child that cleans up takes the lock away.
    EXPECT_EQ(status_of(start_child([&] {
                  desk.abandon();
                  expect_refusal();
              })),
              0);
    expect_refusal();
}

TEST_F(RealFiles, AChildDoesNotKeepTheLockOfItsKilledParent) {
    std::array<int, 2> alive = {};
    std::array<int, 2> ready = {};
    ASSERT_TRUE(pipe(alive.data()) == 0 && pipe(ready.data()) == 0);
    char byte = 0;
    const pid_t parent = start_child([&] {
        desk.start();
        close(alive[1]);
        if (fork() == 0) {
            _exit(write(ready[1], &byte, 1) == 1 && read(alive[0], &byte, 1) == 0 ? 0 : 1);
        }
        raise(SIGKILL);
    });
    close(ready[1]);
    EXPECT_EQ(read(ready[0], &byte, 1), 1);
    EXPECT_EQ(status_of(parent), SIGKILL);
    EXPECT_EQ(desk.try_start() ? "" : "locked", std::string());
    for (const int fd : {alive[0], alive[1], ready[0]}) {
        close(fd);
    }
}

TEST_F(RealFiles, ALimitOnFileSizeRaisesNoSignal) {
    desk.start();
    desk.put(1, 1);
    desk.close();
    const pid_t child = start_child([&] {
        const rlimit limit = {20'000, RLIM_INFINITY};
        rlimit before = {};
        getrlimit(RLIMIT_FSIZE, &before);
        ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &limit), 0);
        desk.start();
        desk.put(200, 3);
        const Outcome<void> refused = desk.try_write(1000);
        setrlimit(RLIMIT_FSIZE, &before);
        ASSERT_TRUE(refused.is(Fault::Kind::full));
        EXPECT_TRUE(refused.fault().message.ends_with("(ulimit -f)"));
    });
    EXPECT_EQ(status_of(child), 0);
    EXPECT_EQ(desk.story(), "1-601");
}

TEST_F(RealFiles, ManyLogsShareFewDescriptorsAndIdleOnesKeepNone) {
    desk.start();
    const std::ptrdiff_t before = count_descriptors();
    std::vector<std::unique_ptr<Writer>> writers;
    const std::vector<std::byte> record = records_of(1, 1, 1);
    for (unsigned i = 0; i < Folder::kSeats + 10; ++i) {
        writers.push_back(sure(Writer::open(*desk.folder, {.name = {std::to_string(i), "feed"}, .seed = i})));
        writers.back()->append(1, 1, record, 0);
        sure(writers.back()->write());
    }
    EXPECT_EQ(count_descriptors() - before, 2 * Folder::kSeats);
    for (const auto& writer : writers) {
        sure(writer->sync());
        EXPECT_EQ(writer->synced(), 2U);
        sure(writer->retain(1));
        sure(writer->retain(2'000'000'000));
    }
    EXPECT_EQ(count_descriptors(), before);
}

TEST_F(RealFiles, ALimitOnFileSizeThatFallsUnderAWriterLeadsToSmallerSegments) {
    const pid_t child = start_child([&] {
        desk.start();
        desk.put(1, 200);
        rlimit before = {};
        getrlimit(RLIMIT_FSIZE, &before);
        const rlimit limit = {8192, before.rlim_max};
        ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &limit), 0);
        const Outcome<void> refused = desk.try_write(1);
        const Outcome<void> repeated = desk.try_write(1);
        setrlimit(RLIMIT_FSIZE, &before);
        EXPECT_TRUE(refused.is(Fault::Kind::full) && repeated);
        EXPECT_EQ(desk.story(), "1-201");
    });
    EXPECT_EQ(status_of(child), 0);
}

/// What an operator can do to a file or a folder, given an older backup of it.
using Change = std::function<void(const std::string& path, const std::string& backup)>;
std::map<std::string, Change> changes_to_files() {
    return {
        {"remove", [](const auto& path, const auto& /*backup*/) { fs::remove_all(path); }},
        {"rename", [](const auto& path, const auto& /*backup*/) { fs::rename(path, path + ".old"); }},
        {"replace",
         [](const auto& path, const auto& backup) {
             fs::remove_all(path);
             fs::rename(backup, path);
         }},
        {"restore",
         [](const auto& path, const auto& backup) {
             fs::copy(backup, path, fs::copy_options::recursive | fs::copy_options::overwrite_existing);
         }},
        {"truncate", [](const auto& path, const auto& /*backup*/) { fs::resize_file(path, 0); }},
    };
}

TEST_F(RealFiles, NothingIsSyncedAfterTheNewestSegmentOrItsFoldersWereChanged) {
    int round = 0;
    for (const auto& [name, change] : changes_to_files()) {
        for (std::size_t level = 0; level < (name == "truncate" ? 1U : 3U); ++level) {
            for (const std::string moment : {"before a write", "while idle", "before a sync", "before closing"}) {
                SCOPED_TRACE(testing::Message() << name << " at level " << level << ' ' << moment);
                Desk node(disk, scratch + '/' + std::to_string(++round));
                node.start();
                node.put(1, 2);
                const std::string target = std::array{node.segment(1), node.path, node.folder_path}[level];
                const std::string backup = node.folder_path + ".backup";
                fs::copy(target, backup, fs::copy_options::recursive);
                node.put(1, 2);
                if (moment == "while idle") {
                    node.writer->release_files();
                } else if (moment == "before a sync") {
                    sure(node.try_write(2));
                }
                change(target, backup);
                const Outcome<void> outcome = moment == "before a sync"    ? node.writer->sync()
                                              : moment == "before closing" ? node.writer->close()
                                                                           : node.try_write(2);
                ASSERT_TRUE(!outcome && node.writer->fault());
                EXPECT_NE(outcome.fault().message.find("while the journal was being written"), std::string::npos);
                EXPECT_EQ(node.writer->synced(), 5U);
            }
        }
    }
}

TEST_F(RealFiles, AWriterThatHasLostAnyOtherFileFailsWhenItCloses) {
    for (std::size_t file = 0; file < 5; ++file) {
        Desk node(disk, scratch + '/' + std::to_string(file));
        node.options.segment_bytes = 256;
        node.start();
        node.put(3, 8);
        const std::string path = std::array{lock_path(node.folder_path), head_path(node.path, 0),
                                            head_path(node.path, 1), mark_path(node.path), node.segment(1)}[file];
        fs::remove(path);
        const Outcome<void> closed = node.writer->close();
        ASSERT_FALSE(closed) << path;
        EXPECT_NE(closed.fault().message.find(path + " was removed"), std::string::npos);
    }
}

TEST_F(RealFiles, AFolderInThePlaceOfASegmentIsAGap) {
    write_three_segments();
    fs::remove(desk.segment(2));
    fs::create_directory(desk.segment(2));
    expect_story("1-8 foreign:9-16 17-24");
}

constexpr int kCannotMount = 77;

TEST_F(RealFiles, ASmallDiskFillsAndIsRecoveredFullAndReadOnly) {
    const int status = status_of(start_child([&] {
        if (!mount_small_disk(scratch)) {
            _exit(kCannotMount);
        }
        std::ofstream(scratch + "/ballast") << std::string(100'000, 'x');
        desk.start();
        Outcome<void> written;
        while (written) {
            written = desk.try_write(50);
        }
        ASSERT_TRUE(written.is(Fault::Kind::full));
        EXPECT_NE(written.fault().message.find(desk.path + "/segment.new: No space left on device; make room"),
                  std::string::npos);
        const std::uint64_t end = desk.writer->written();
        EXPECT_GT(desk.writer->figures().bytes_written, 300'000U);
        std::ofstream(scratch + "/rest") << std::string(100'000, 'x');
        desk.start();
        EXPECT_EQ(desk.writer->end(), end);
        desk.writer->skip_to(end + 10);
        fs::remove(scratch + "/ballast");
        desk.put(1, 50);
        desk.close();

        ASSERT_EQ(mount(nullptr, scratch.c_str(), nullptr, MS_REMOUNT | MS_RDONLY, nullptr), 0);
        EXPECT_EQ(desk.try_start().fault().message,
                  "cannot write the journal's " + desk.folder_path +
                      "/lock: Read-only file system; if it should not be read-only, check the disk and the kernel's "
                      "log, and mount it again; otherwise choose another folder");
        EXPECT_EQ(desk.story(), "1-" + std::to_string(end - 1) + " recorded:" + std::to_string(end) + '-' +
                                    std::to_string(end + 9) + ' ' + std::to_string(end + 10) + '-' +
                                    std::to_string(end + 59));
    }));
    if (WIFEXITED(status) && WEXITSTATUS(status) == kCannotMount) {
        GTEST_SKIP() << "this user may not mount a tmpfs";
    }
    EXPECT_EQ(status, 0);
}

/// Writes without pause, and tells each `synced` through the pipe; first a 0, before it recovers.
void write_until_killed(Desk& desk, int pipe_end) {
    for (std::uint64_t synced = 0; write(pipe_end, &synced, sizeof synced) == sizeof synced;) {
        if (!desk.writer) {
            desk.start();
        }
        desk.put(2, 1 + synced % 7);
        synced = desk.writer->synced();
        // Bounded, however long the killer is descheduled.
        if (desk.writer->figures().syncs > 16) {
            pause();
        }
    }
}

TEST_F(RealFiles, AThousandKillsLoseNothingSynced) {
    desk.options.segment_bytes = 8192;
    desk.start();
    desk.close();
    // It follows through all of them, and while the writer is at work.
    const auto follower = desk.reader();
    const auto follow = [&] {
        const std::string story = story_of(*follower);
        return story.find_first_not_of("0123456789-") == std::string::npos ? "" : story;
    };
    protocol::Random random(1);
    for (std::uint64_t round = 1; round <= 1000; ++round) {
        std::array<int, 2> ends = {};
        ASSERT_EQ(pipe(ends.data()), 0);
        desk.options.epoch = round;
        const pid_t child = start_child([&] { write_until_killed(desk, ends[1]); });
        close(ends[1]);
        std::uint64_t synced = 0;
        for (std::uint64_t reports = 1 + random.below(4); reports > 0; --reports) {
            EXPECT_EQ(read(ends[0], &synced, sizeof synced), ssize_t{sizeof synced});
        }
        const std::string while_alive = round % 2 == 0 ? follow() : "";
        kill(child, SIGKILL);
        ASSERT_EQ(status_of(child), SIGKILL);
        while (read(ends[0], &synced, sizeof synced) > 0) {
        }
        close(ends[0]);
        ASSERT_EQ(while_alive + follow(), "") << "round " << round;
        ASSERT_GE(follower->position(), synced) << "round " << round;
    }
    desk.start();
    EXPECT_EQ(desk.writer->end(), follower->position());
    const Verdict verdict = sure(verify(disk, desk.path));
    EXPECT_EQ(verdict.messages, follower->position() - 1);
    EXPECT_GT(verdict.messages, 1000U);
    EXPECT_TRUE(verdict.is_sound());
}

}  // namespace
}  // namespace bowline::journal::test
