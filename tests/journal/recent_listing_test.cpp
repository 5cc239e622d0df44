// How a Writer finds its log in a folder with many others.
#include "journal/recent_listing.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "desk.hpp"
#include "journal/folder.hpp"
#include "journal/writer.hpp"
#include "sim/journal/sim_disk.hpp"

namespace bowline::journal::test {
namespace {

struct CountingDisk : sim::SimDisk {
    using SimDisk::SimDisk;

    Outcome<std::vector<std::string>> list(const std::string& folder) override {
        listings += folder == "/desk" ? 1 : 0;
        return SimDisk::list(folder);
    }

    int listings = 0;
};

struct LargeFolder : testing::Test {
    LargeFolder() {
        disk.set_clocks([this] { return ClockReading{now_ns, now_ns}; });
        for (std::size_t i = 0; i <= RecentListing::kFewEntries; ++i) {
            sure(disk.make_folder(log_path("/desk", {"day." + std::to_string(i), "gateway"}, 1)));
        }
    }

    /// Opens and closes the log of `topic`, and returns its path.
    std::string publish(const std::string& topic) {
        WriterOptions options;
        options.name = {topic, "gateway"};
        options.seed = ++seed;
        options.segment_bytes = 4096;
        const std::unique_ptr<Writer> writer = sure(Writer::open(*folder, options));
        sure(writer->close());
        return writer->path();
    }

    std::uint64_t now_ns = 1;
    std::uint64_t seed = 0;
    CountingDisk disk{1};
    std::unique_ptr<Folder> folder = sure(Folder::open(disk, "/desk"));
};

TEST_F(LargeFolder, IsListedOnceASecondHoweverManyTopicsAreOpened) {
    for (int i = 0; i < 20; ++i) {
        publish("new." + std::to_string(i));
    }
    EXPECT_EQ(disk.listings, 1);
    now_ns += RecentListing::kKeptNs;
    publish("later");
    EXPECT_EQ(disk.listings, 2);
}

TEST_F(LargeFolder, ContinuesLogsFromBeforeAndAfterTheListing) {
    const std::string before = publish("before");
    now_ns += RecentListing::kKeptNs;
    const std::string after = publish("after");
    EXPECT_EQ(publish("before"), before);
    EXPECT_EQ(publish("after"), after);
    EXPECT_EQ(disk.listings, 2);
}

TEST_F(LargeFolder, BeginsAnewWhereALogWasMovedAway) {
    const std::string first = publish("orders");
    sure(disk.rename(first, "/desk/aside"));
    EXPECT_NE(publish("orders"), first);
}

TEST_F(LargeFolder, FindsALogThatWasMovedInAfterASecond) {
    const std::string first = publish("orders");
    sure(disk.rename(first, "/desk/aside"));
    now_ns += RecentListing::kKeptNs;
    publish("other");
    sure(disk.rename("/desk/aside", first));
    now_ns += RecentListing::kKeptNs;
    EXPECT_EQ(publish("orders"), first);
}

TEST_F(LargeFolder, ContinuesALogWhoseCreationHasFailedAtItsLastStep) {
    publish("other");
    const std::uint64_t syncs_before = disk.syncs();
    WriterOptions options;
    options.name = {"sample", "gateway"};
    const std::unique_ptr<Writer> sample = sure(Writer::open(*folder, options));
    disk.fail_sync_after(disk.syncs() - syncs_before - 1);
    options.name.topic = "orders";
    ASSERT_FALSE(Writer::open(*folder, options));
    const std::size_t entries = sure(disk.SimDisk::list("/desk")).size();
    publish("orders");
    EXPECT_EQ(sure(disk.SimDisk::list("/desk")).size(), entries);
    EXPECT_EQ(disk.listings, 1);
}

}  // namespace
}  // namespace bowline::journal::test
