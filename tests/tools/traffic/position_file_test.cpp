#include "tools/traffic/position_file.hpp"

#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "os/descriptor.hpp"
#include "tools/process/temporary_folder.hpp"

namespace bowline::tools {
namespace {

class PositionFileTest : public testing::Test {
protected:
    Result<PositionFile> open() { return PositionFile::open(place, output.get()); }
    void emit(std::string_view text) { ASSERT_EQ(::write(output.get(), text.data(), text.size()), std::ssize(text)); }

    /// A process that writes message 1, announces 4 bytes more, and dies after it has written `torn`.
    void die_after(std::string_view torn) {
        Result<PositionFile> file = open();
        ASSERT_TRUE(file && file->announce(4));
        emit("one\n");
        ASSERT_TRUE(file->save({{"feed", "md", 9, 2}}) && file->announce(4));
        emit(torn);
    }

    TemporaryFolder folder{"bowline-positions"};
    std::string place = folder.path() + "/place";
    std::string written = folder.path() + "/output";
    os::Descriptor output{::open(written.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600)};
};

TEST_F(PositionFileTest, KeepsFewPositionsAndMoreThanFitAPage) {
    for (const std::size_t count : {3U, 1U, 500U, 2U, 0U}) {
        std::vector<TopicPosition> positions;
        while (positions.size() < count) {
            positions.push_back({"feed", "md." + std::to_string(positions.size()), 9, count});
        }
        if (Result<PositionFile> file = open(); file) {
            EXPECT_TRUE(file->save(positions));
            EXPECT_NE(open().error().message.find("another process uses it"), std::string::npos);
        }
        const Result<PositionFile> again = open();
        ASSERT_TRUE(again) << again.error().message;
        ASSERT_EQ(again->positions().size(), count);
        EXPECT_TRUE(count == 0 || again->positions().back().next == count);
    }
}

TEST_F(PositionFileTest, KeepsOnlyTheLatestTopicsThatAreGoneAcrossRuns) {
    for (int run = 0; run != 3; ++run) {
        Result<PositionFile> file = open();
        ASSERT_TRUE(file);
        EXPECT_EQ(file->dropped_at_ns(), 0);
        std::vector<TopicPosition> positions = file->positions();
        if (run == 0) {
            positions = {{"feed", "live", 9, 1}, {"feed", "reopened", 9, 1}, {"back", "md", 9, 1}};
            file->gone_topics().on_gone("feed", "reopened");
            file->gone_topics().on_gone("back", "");
        } else if (run == 1) {
            file->gone_topics().on_started("feed", "reopened");
            ++positions.at(2).next;
        }
        for (std::size_t index = 0; index != GoneTopics::kKept / 2; ++index) {
            positions.push_back({"job" + std::to_string(run), "md." + std::to_string(index), 9, 2});
        }
        file->gone_topics().on_gone(positions.back().publisher, "");
        ASSERT_TRUE(file->save(positions) && file->save(positions));
    }
    const Result<PositionFile> file = open();
    ASSERT_TRUE(file);
    EXPECT_NE(file->dropped_at_ns(), 0);
    ASSERT_EQ(file->positions().size(), 3 + GoneTopics::kKept);
    EXPECT_EQ(file->positions()[2].publisher, "back");
    EXPECT_EQ(file->positions()[3].publisher, "job1");
}

TEST_F(PositionFileTest, TakesBackAWriteThatThePositionsDoNotCover) {
    for (const char* torn : {"", "tw", "two\n"}) {
        std::filesystem::resize_file(written, 0);
        die_after(torn);
        const Result<PositionFile> file = open();
        ASSERT_TRUE(file);
        EXPECT_EQ(file->positions().at(0).next, 2U);
        EXPECT_EQ(std::filesystem::file_size(written), 4U) << torn;
    }
}

TEST_F(PositionFileTest, LeavesWhatAnotherHasWritten) {
    die_after("two\nmore");
    EXPECT_TRUE(open());
    EXPECT_EQ(std::filesystem::file_size(written), 12U);
}

TEST_F(PositionFileTest, LeavesAnotherOutput) {
    die_after("tw");
    const std::string other = written + "2";
    output = os::Descriptor(::open(other.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    emit("one\ntw");
    EXPECT_TRUE(open());
    EXPECT_EQ(std::filesystem::file_size(other), 6U);
}

TEST_F(PositionFileTest, ReadsWhatAnEditorHasSaved) {
    std::ofstream(place) << "\xEF\xBB\xBF"
                            "feed:md:9:2\r\n \r\n\tfeed:fills:9:7 ";
    const Result<PositionFile> file = open();
    ASSERT_TRUE(file) << file.error().message;
    ASSERT_EQ(file->positions().size(), 2U);
    EXPECT_EQ(file->positions().front().publisher, "feed");
    EXPECT_EQ(file->positions().front().next, 2U);
    EXPECT_EQ(file->positions().back().next, 7U);
}

TEST_F(PositionFileTest, IsWrittenAgainAfterItWasRemovedOrEdited) {
    for (const bool is_removed : {true, false}) {
        if (Result<PositionFile> file = open(); file) {
            std::ofstream(place) << std::string(100, 'x');
            EXPECT_TRUE(!is_removed || std::filesystem::remove(place));
            EXPECT_TRUE(file->save({{"feed", "md", 9, 2}}));
        }
        const Result<PositionFile> again = open();
        ASSERT_TRUE(again) << again.error().message;
        EXPECT_EQ(again->positions().size(), 1U);
    }
}

TEST_F(PositionFileTest, DoesNotReplaceTheFileOfAnotherProcess) {
    Result<PositionFile> first = open();
    std::filesystem::remove(place);
    const Result<PositionFile> second = open();
    ASSERT_TRUE(first && second);
    EXPECT_NE(first->save({}).error().message.find("another process uses it"), std::string::npos);
}

TEST_F(PositionFileTest, StaysBehindItsSymbolicLinkWhenItGrows) {
    const std::string target = place + "-on-a-volume";
    std::filesystem::create_symlink(target, place);
    ASSERT_TRUE(open()->save(std::vector<TopicPosition>(500, {"feed", "md", 9, 2})));
    EXPECT_TRUE(std::filesystem::is_symlink(place));
    EXPECT_EQ(PositionFile::open(target, output.get())->positions().size(), 500U);
}

TEST_F(PositionFileTest, RefusesAndKeepsAFileWithOtherContent) {
    std::ofstream(place) << "feed:md:9:2\nprecious\n";
    EXPECT_NE(open().error().message.find("line 2 must be PUBLISHER:TOPIC:EPOCH:NUMBER, not 'precious'"),
              std::string::npos);
    EXPECT_EQ(std::filesystem::file_size(place), 21U);
}

}  // namespace
}  // namespace bowline::tools
