#include "tools/operate/stale_files.hpp"

#include <filesystem>
#include <fstream>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../scratch_folder.hpp"
#include "engine/operate/ctl_socket.hpp"
#include "os/descriptor.hpp"

namespace bowline::tools {

namespace {

using Kind = StaleFile::Kind;

os::Descriptor made(const std::string& path) {
    return os::Descriptor(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
}

/// Runs find_stale_files() in a child, because a process does not see its own locks.
std::size_t count_from_another_process(const StalePlaces& places) {
    const pid_t child = fork();
    if (child == 0) {
        _exit(static_cast<int>(find_stale_files(places).size()));
    }
    int status = 0;
    waitpid(child, &status, 0);
    return static_cast<std::size_t>(WEXITSTATUS(status));
}

}  // namespace

TEST(StaleFiles, PagesThatAProcessHoldsAreItsOwn) {
    const ScratchFolder folder;
    const StalePlaces places = {{folder.path()}, {}, {}};
    const os::Descriptor held = made(folder / "rtemap_0");
    ASSERT_EQ(flock(held.get(), LOCK_SH), 0);
    made(folder / "rtemap_1");
    made(folder / "something_else");
    const std::vector<StaleFile> stale = find_stale_files(places);
    ASSERT_EQ(stale, (std::vector<StaleFile>{{Kind::huge_page, folder / "rtemap_1"}}));
    EXPECT_TRUE(reclaim(stale[0]));
    EXPECT_FALSE(reclaim({Kind::huge_page, folder / "rtemap_0"}));
    EXPECT_FALSE(std::filesystem::exists(folder / "rtemap_1"));
    EXPECT_TRUE(std::filesystem::exists(folder / "rtemap_0"));
    EXPECT_TRUE(std::filesystem::exists(folder / "something_else"));
}

TEST(StaleFiles, ARunFolderIsAliveAsLongAsItsConfigurationIsLocked) {
    const ScratchFolder folder;
    const StalePlaces places = {{}, {folder.path()}, {}};
    std::filesystem::create_directory(folder / "rte");
    std::filesystem::create_directory(folder / "not-of-dpdk");
    {
        const os::Descriptor config = made(folder / "rte/config");
        struct flock lock {};
        lock.l_type = F_WRLCK;
        lock.l_whence = SEEK_SET;
        ASSERT_EQ(fcntl(config.get(), F_SETLK, &lock), 0);
        EXPECT_EQ(count_from_another_process(places), 0U);
    }
    EXPECT_EQ(count_from_another_process(places), 1U);
    EXPECT_TRUE(reclaim({Kind::runtime_folder, folder / "rte"}));
    EXPECT_FALSE(std::filesystem::exists(folder / "rte"));
}

TEST(StaleFiles, ARunFolderIsAliveAsLongAsSomebodyListensOnItsTelemetrySocket) {
    const ScratchFolder folder;
    const StalePlaces places = {{}, {folder.path()}, {}};
    std::filesystem::create_directory(folder / "a");
    Result<engine::ListeningSocket> alive = engine::ListeningSocket::at(folder / "a/dpdk_telemetry.v2");
    ASSERT_TRUE(alive);
    EXPECT_TRUE(find_stale_files(places).empty());
    std::filesystem::create_hard_link(folder / "a/dpdk_telemetry.v2", folder / "kept");
    { const engine::ListeningSocket gone = *std::move(alive); }
    std::filesystem::rename(folder / "kept", folder / "a/dpdk_telemetry.v2");
    EXPECT_EQ(find_stale_files(places), (std::vector<StaleFile>{{Kind::runtime_folder, folder / "a"}}));
}

TEST(StaleFiles, ASocketThatNobodyListensOnIsStale) {
    const ScratchFolder folder;
    const StalePlaces places = {{}, {}, {folder.path()}};
    Result<engine::ListeningSocket> alive = engine::ListeningSocket::at(folder / "a.sock");
    ASSERT_TRUE(alive);
    EXPECT_TRUE(find_stale_files(places).empty());
    // Mimic a killed process: a socket file with no listener.
    std::filesystem::create_hard_link(folder / "a.sock", folder / "b.sock");
    { const engine::ListeningSocket gone = *std::move(alive); }
    EXPECT_EQ(find_stale_files(places), (std::vector<StaleFile>{{Kind::socket, folder / "b.sock"}}));
}

TEST(StaleFiles, FindsWhereHugetlbfsIsMounted) {
    const ScratchFolder folder;
    std::ofstream(folder / "mounts") << "proc /proc proc rw 0 0\nnodev /mnt/huge hugetlbfs rw,pagesize=2M 0 0\n";
    EXPECT_EQ(StalePlaces::of_machine(folder / "mounts").huge_pages, std::vector<std::string>{"/mnt/huge"});
}

}  // namespace bowline::tools
