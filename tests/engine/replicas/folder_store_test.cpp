#include <array>
#include <filesystem>
#include <fstream>
#include <latch>
#include <string>
#include <thread>
#include <vector>

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/replicas/record_store.hpp"
#include "os/descriptor.hpp"
#include "tests/tools/scratch_folder.hpp"

namespace bowline::engine {
namespace {

class FolderStore : public ::testing::Test {
protected:
    static RecordStore::Stored read(RecordStore& store) { return *store.read(std::vector<std::string>{"orders"})[0]; }
    static Result<RecordStore::Stored> swap(RecordStore& store, std::uint64_t revision, const std::string& wanted) {
        return store.swap(std::vector<RecordStore::Swap>{{"orders", revision, wanted}})[0];
    }
    static os::Descriptor lock(const RecordStore& store, short type) {
        os::Descriptor file(::open((store.place_of("orders") + ".lock").c_str(), O_RDWR | O_CLOEXEC));
        struct flock whole {};
        whole.l_type = type;
        EXPECT_EQ(::fcntl(file.get(), F_OFD_SETLK, &whole), 0);
        return file;
    }

    const tools::ScratchFolder scratch;
    const std::string folder = scratch.path();
};

// Guards R53.
TEST_F(FolderStore, AProcessThatIsSuspendedInItsSwapDelaysNobodyAndCannotFinish) {
    const auto store = make_folder_store(folder);
    const std::uint64_t revision = swap(*store, 0, "first")->revision;
    const std::filesystem::path record = store->place_of("orders");
    const std::filesystem::path draft = record.parent_path() / "drafts" / (record.filename().string() + ".paused");
    const os::Descriptor held = lock(*store, F_RDLCK);
    std::ofstream(draft) << "stale";
    EXPECT_EQ(swap(*store, revision, "second")->text, "second");
    EXPECT_TRUE(std::filesystem::is_empty(draft.parent_path()));
}

TEST_F(FolderStore, WaitsForTheLockOfAReleasedVersion) {
    const auto store = make_folder_store(folder);
    const std::uint64_t revision = swap(*store, 0, "first")->revision;
    {
        const os::Descriptor held = lock(*store, F_WRLCK);
        EXPECT_THAT(swap(*store, revision, "second").error().message,
                    ::testing::HasSubstr("0.6.0 or earlier holds it"));
    }
    EXPECT_EQ(swap(*store, revision, "second")->text, "second");
}

TEST_F(FolderStore, OfSwapsThatOverlapExactlyOneSucceeds) {
    const auto store = make_folder_store(folder);
    for (int round = 0; round != 100; ++round) {
        const std::uint64_t revision = read(*store).revision;
        std::array<std::string, 4> answers;
        std::latch start(answers.size());
        std::vector<std::jthread> threads;
        for (std::size_t index = 0; index != answers.size(); ++index) {
            threads.emplace_back([&, index] {
                const auto own = make_folder_store(folder);
                start.arrive_and_wait();
                const Result<RecordStore::Stored> after =
                    swap(*own, revision, std::to_string(round) + " by " + std::to_string(index));
                answers[index] = after ? after->text : after.error().message;
            });
        }
        threads.clear();
        ASSERT_THAT(read(*store).text, ::testing::StartsWith(std::to_string(round) + " by "));
        ASSERT_THAT(answers, ::testing::Each(read(*store).text));
    }
}

}  // namespace
}  // namespace bowline::engine
