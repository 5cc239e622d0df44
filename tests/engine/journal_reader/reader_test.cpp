// The public reader, on files that the store writes without an engine, so that each test decides what they hold.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <future>
#include <iterator>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "bowline/journal.hpp"
#include "journal/folder.hpp"
#include "journal/posix_disk.hpp"
#include "journal/writer.hpp"
#include "protocol/topics/frames.hpp"
#include "protocol/wire/bytes.hpp"
#include "tests/tools/scratch_folder.hpp"

namespace bowline {
namespace {

namespace fs = std::filesystem;
using Kind = JournalEntry::Kind;
using TimePoint = std::chrono::system_clock::time_point;

/// Of every length modulo 4.
std::string text_of(std::uint64_t number) { return "<" + std::to_string(number) + ">" + std::string(number % 4, '.'); }
std::optional<std::uint64_t> key_of(std::uint64_t number) {
    return number % 3 == 0 ? std::optional(UINT64_MAX - number) : std::nullopt;
}
TimePoint second(std::int64_t count) { return TimePoint(std::chrono::seconds(count)); }

/// One batch, taken at the second that its first number names.
void write_batch(journal::Writer& writer, std::uint64_t first, std::uint64_t count) {
    std::vector<std::byte> records;
    for (std::uint64_t number = first; number < first + count; ++number) {
        const std::string text = text_of(number);
        const auto word = protocol::topics::RecordWord::of(text.size(), key_of(number).has_value());
        const std::size_t at = records.size();
        records.resize(at + word.size());
        protocol::wire::store_le32(&records[at], word.value);
        if (word.is_keyed()) {
            protocol::wire::store_le64(&records[at + 4], *key_of(number));
        }
        std::ranges::copy(std::as_bytes(std::span(text)), records.data() + at + word.message_offset());
    }
    writer.append(first, count, records, first * 1'000'000'000);
    ASSERT_TRUE(writer.write());
}

/// Reads to the end, and tells what came, as in "1-4 damaged 5-6 7-9 end 10". Checks the content of each message.
std::string story_of(JournalReader& reader) {
    std::string story;
    const auto range = [](std::uint64_t first, std::uint64_t last) {
        return std::to_string(first) + "-" + std::to_string(last) + " ";
    };
    for (std::uint64_t first = 0, last = 0;;) {
        const Result<JournalEntry> entry = reader.next();
        if (!entry) {
            return story + entry.error().message;
        }
        if (first != 0 && (entry->kind != Kind::message || entry->number != last + 1)) {
            story += range(std::exchange(first, 0), last);
        }
        if (entry->kind == Kind::end) {
            return story + "end " + std::to_string(entry->number);
        }
        if (entry->kind == Kind::message) {
            EXPECT_EQ(entry->text(), text_of(entry->number));
            EXPECT_EQ(entry->key, key_of(entry->number));
            first = first != 0 ? first : entry->number;
            last = entry->last;
        } else if (entry->kind == Kind::restarted) {
            story += "restarted " + range(entry->number, entry->last);
        } else {
            story += std::string(entry->kind == Kind::gap ? to_string(entry->cause) : "rewound") + " " +
                     range(entry->number, entry->last);
        }
    }
}

std::string content_of(const fs::path& file) {
    std::string content(fs::file_size(file), '\0');
    std::ifstream(file, std::ios::binary).read(content.data(), static_cast<std::streamsize>(content.size()));
    return content;
}

template <typename T>
void expect_error(const Result<T>& result, Error::Kind kind, std::string_view words) {
    ASSERT_FALSE(result);
    EXPECT_EQ(result.error().kind, kind);
    EXPECT_NE(result.error().message.find(words), std::string::npos) << result.error().message;
}

class JournalReading : public testing::Test {
protected:
    std::unique_ptr<journal::Writer> writer(journal::WriterOptions options = {.name = {"orders", "desk"}}) {
        options.seed = options.now_ns = ++opened;
        return *journal::Writer::open(*folder, options);
    }
    /// Closed, with 100 batches of 4 in many segments.
    std::string long_log(const std::string& topic = "orders") {
        const auto log = writer({.name = {topic, "desk"}, .segment_bytes = 1024});
        for (std::uint64_t first = 1; first < 400; first += 4) {
            write_batch(*log, first, 4);
        }
        EXPECT_TRUE(log->close());
        return log->path();
    }
    JournalReader reader() { return *JournalReader::open(scratch.path(), "orders"); }
    static std::vector<fs::path> segments_of(const std::string& log) {
        std::vector<fs::path> segments;
        std::ranges::copy_if(fs::directory_iterator(log), std::back_inserter(segments),
                             [](const fs::path& file) { return file.extension() == ".seg"; });
        std::ranges::sort(segments);
        return segments;
    }
    /// The story of long_log() without the messages of `segment`.
    static std::string story_without(const fs::path& segment, const std::string& cause) {
        const std::string content = content_of(segment);
        std::vector<std::uint64_t> inside;
        for (std::uint64_t number = 1; number <= 400; ++number) {
            if (content.find(text_of(number)) != std::string::npos) {
                inside.push_back(number);
            }
        }
        return "1-" + std::to_string(inside.front() - 1) + " " + cause + " " + std::to_string(inside.front()) + "-" +
               std::to_string(inside.back()) + " " + std::to_string(inside.back() + 1) + "-400 end 401";
    }

    tools::ScratchFolder scratch;
    journal::PosixDisk disk;
    std::unique_ptr<journal::Folder> folder = *journal::Folder::open(disk, scratch.path());
    std::uint64_t opened = 0;
};

TEST_F(JournalReading, ListsEachLogAsItStands) {
    EXPECT_TRUE(list_journal(scratch.path())->empty());
    const auto orders = writer();
    write_batch(*orders, 1, 4);
    ASSERT_TRUE(orders->sync());
    write_batch(*orders, 5, 2);
    ASSERT_TRUE(writer({.name = {"empty", "desk"}})->close());

    const std::vector<JournalLog> logs = *list_journal(scratch.path());
    ASSERT_EQ(logs.size(), 2U);
    EXPECT_EQ(logs[0].topic + " " + to_string(logs[0].state), "empty closed");
    EXPECT_EQ(std::pair(logs[0].oldest, logs[0].newest), std::pair(1UL, 0UL));
    const JournalLog& log = logs[1];
    EXPECT_EQ(log.topic + " " + log.publisher + " " + to_string(log.state), "orders desk writing");
    EXPECT_EQ(std::vector({log.id, log.oldest, log.newest, log.synced}), std::vector({orders->id(), 1UL, 6UL, 4UL}));
    EXPECT_EQ(std::pair(log.oldest_time, log.newest_time), std::pair(second(1), second(5)));
    EXPECT_EQ(log.bytes, fs::file_size(segments_of(log.path).at(0)));
    ASSERT_EQ(log.epochs.size(), 1U);
    EXPECT_EQ(log.epochs[0].epoch, orders->epoch());
}

TEST_F(JournalReading, BeginsAtANumberOrATime) {
    long_log();
    JournalReader reading = reader();
    EXPECT_EQ(reading.next()->time, second(1));
    for (const std::uint64_t number : {399U, 1U, 202U}) {  // from the middle of a batch, too
        ASSERT_TRUE(reading.seek(number));
        EXPECT_EQ(story_of(reading), std::to_string(number) + "-400 end 401");
    }
    for (const auto& [time, story] : {std::pair(second(201), "201-400 end 401"),
                                      {second(202), "205-400 end 401"},
                                      {TimePoint::min(), "1-400 end 401"},
                                      {TimePoint::max(), "end 401"}}) {
        ASSERT_TRUE(reading.seek(time));
        EXPECT_EQ(story_of(reading), story);
    }
    ASSERT_TRUE(reading.seek(500));
    expect_error(reading.seek(0), Error::Kind::misuse, "from 1");
    expect_error(reading.seek(UINT64_MAX), Error::Kind::misuse, "2^63");
    EXPECT_EQ(story_of(reading), "end 500");
}

TEST_F(JournalReading, FollowsALogThroughNewSegmentsAndACrash) {
    auto log = writer({.name = {"orders", "desk"}, .segment_bytes = 512});
    const std::uint64_t epoch = log->epoch();
    JournalReader reading = reader();
    EXPECT_EQ(reading.next(std::chrono::milliseconds(1))->kind, Kind::end);
    auto waiting = std::async(std::launch::async, [&] { return *reading.next(std::chrono::nanoseconds::max()); });
    for (std::uint64_t first = 1; first < 100; first += 10) {
        write_batch(*log, first, 10);
    }
    EXPECT_EQ(waiting.get().epoch, epoch);
    EXPECT_EQ(story_of(reading), "2-100 end 101");

    log.reset();
    folder.reset();
    EXPECT_EQ(list_journal(scratch.path())->at(0).state, JournalLog::State::crashed);
    folder = *journal::Folder::open(disk, scratch.path());
    log = writer();
    write_batch(*log, 101, 2);
    EXPECT_EQ(reading.next()->epoch, log->epoch());
    EXPECT_NE(log->epoch(), epoch);
    EXPECT_EQ(story_of(reading), "102-102 end 103");
}

TEST_F(JournalReading, StopsAtWhatIsSyncedIfThePublisherDoes) {
    ASSERT_TRUE(writer()->close());
    auto log = writer({.name = {"orders", "desk"}, .delivers_synced = true});
    write_batch(*log, 1, 2);
    JournalReader reading = reader();
    EXPECT_EQ(story_of(reading), "end 1");
    ASSERT_TRUE(log->sync());
    write_batch(*log, 3, 2);
    EXPECT_EQ(story_of(reading), "1-2 end 3");
    ASSERT_TRUE(reading.seek(4));
    EXPECT_EQ(story_of(reading), "end 4");

    log.reset();
    folder.reset();
    EXPECT_EQ(story_of(reading), "4-4 end 5") << "recovery will keep these messages";
    folder = *journal::Folder::open(disk, scratch.path());
    log = writer();
    write_batch(*log, 5, 1);
    EXPECT_EQ(story_of(reading), "5-5 end 6") << "this publisher delivers at once";
}

TEST_F(JournalReading, TellsWhatARecorderHasMissedAndTakenBack) {
    const auto log = writer({.name = {"orders", "desk"}, .id = 7, .epoch = 1, .is_recorder = true});
    write_batch(*log, 1, 3);
    write_batch(*log, 6, 5);
    JournalReader reading = reader();
    EXPECT_EQ(story_of(reading), "1-3 not_recorded 4-5 6-10 end 11");
    ASSERT_TRUE(log->begin_epoch(2, 8));
    write_batch(*log, 8, 1);
    EXPECT_EQ(story_of(reading), "rewound 8-10 8-8 end 9");
}

TEST_F(JournalReading, ContinuesInEachLaterLogOfItsTopicAndPublisher) {
    const auto record = [this](const char* topic, std::uint64_t id, std::uint64_t count) {
        const auto log = writer({.name = {topic, "desk"}, .id = id, .is_recorder = true});
        write_batch(*log, log->end(), count);
        ASSERT_TRUE(log->close());
    };
    record("orders", 5, 1);
    record("orders", 9, 3);
    JournalReader following = reader();
    JournalReader staying = *JournalReader::open(following.log());
    EXPECT_EQ(story_of(following), "1-3 end 4");
    record("orders", 9, 1);
    record("Orders", 1, 7);
    record("orders", 8, 2);
    record("orders", 7, 5);
    EXPECT_EQ(story_of(following), "4-4 restarted 1-4 1-2 restarted 1-2 1-5 end 6");
    EXPECT_EQ(following.log().id, 7U);
    EXPECT_EQ(story_of(staying), "1-4 end 5");
}

TEST_F(JournalReading, TellsWhatRetentionHasRemoved) {
    long_log();
    JournalReader early = reader();
    ASSERT_TRUE(writer({.name = {"orders", "desk"}, .retain_bytes = 2048})->retain(1));
    JournalReader late = reader();
    const std::uint64_t oldest = late.log().oldest;
    ASSERT_GT(oldest, 200U);
    const std::string rest = std::to_string(oldest) + "-400 end 401";
    EXPECT_EQ(story_of(late), rest);
    EXPECT_EQ(story_of(early), "expired 1-" + std::to_string(oldest - 1) + " " + rest);
}

TEST_F(JournalReading, AFlippedBitCostsOneBatchAndNamesItsFile) {
    fs::path harmed;
    for (const fs::path& segment : segments_of(long_log())) {
        std::string content = content_of(segment);
        if (const std::size_t at = content.find(text_of(202)); at != std::string::npos) {
            content[at] ^= 1;
            std::ofstream(harmed = segment, std::ios::binary) << content;
        }
    }
    JournalReader reading = reader();
    EXPECT_EQ(story_of(reading), "1-200 damaged 201-204 205-400 end 401");
    ASSERT_TRUE(reading.seek(202));
    EXPECT_EQ(reading.next()->file, harmed.string());
}

TEST_F(JournalReading, ASegmentThatIsForeignEmptyOrGoneIsAGap) {
    const fs::path segment = segments_of(long_log()).at(3);
    const std::string foreign = story_without(segment, "foreign");
    const std::string truncated = story_without(segment, "truncated");
    const std::string missing = story_without(segment, "missing");
    const auto story = [this] {
        JournalReader reading = reader();
        return story_of(reading);
    };
    fs::copy_file(segments_of(long_log("other")).at(3), segment, fs::copy_options::overwrite_existing);
    EXPECT_EQ(story(), foreign);
    fs::resize_file(segment, 0);
    EXPECT_EQ(story(), truncated);
    fs::remove(segment);
    EXPECT_EQ(story(), missing);
}

TEST_F(JournalReading, ChoosesAmongPublishersAndTheirLogs) {
    const std::string older = writer({.name = {"orders", "desk"}, .id = 9})->path();
    const std::string newer = writer({.name = {"orders", "desk"}, .id = 8})->path();
    EXPECT_EQ(reader().log().id, 8U);
    EXPECT_EQ(JournalReader::open(list_journal(scratch.path())->at(0))->log().id, 9U);

    writer({.name = {"orders", "b\x1b[2J"}, .id = 7});
    expect_error(JournalReader::open(scratch.path(), "orders"), Error::Kind::configuration,
                 "one of 'b\\x1b[2J', 'desk'");
    expect_error(JournalReader::open(scratch.path(), "orders", "c"), Error::Kind::configuration,
                 "no 'orders' from 'c'");
    expect_error(JournalReader::open(scratch.path(), "order"), Error::Kind::configuration, "it has 'orders'");

    for (const fs::directory_entry& file : fs::directory_iterator(newer)) {
        std::ofstream(file.path()) << "scrawl";
    }
    const std::vector<JournalLog> logs = *list_journal(scratch.path());
    const auto broken = std::ranges::find(logs, JournalLog::State::unreadable, &JournalLog::state);
    ASSERT_NE(broken, logs.end());
    EXPECT_EQ(broken->path, newer);
    expect_error(JournalReader::open(*broken), Error::Kind::system, broken->error);
    expect_error(JournalReader::open(scratch.path(), "orders", "desk"), Error::Kind::system, newer);
    EXPECT_EQ(JournalReader::open(scratch.path(), "orders", "b\x1b[2J")->log().id, 7U);
    EXPECT_EQ(JournalReader::open({.path = older})->log().id, 9U);
}

TEST_F(JournalReading, RefusesWhatIsNoFolder) {
    std::ofstream(scratch / "file") << "text";
    for (const auto& [path, words] : {std::pair(scratch / "none", "none"),
                                      {scratch / "file", "is a file"},
                                      {"", "no path"},
                                      {scratch.path() + std::string(1, '\0') + "x", "no path"}}) {
        expect_error(list_journal(path), Error::Kind::configuration, words);
        expect_error(JournalReader::open(path, "orders"), Error::Kind::configuration, words);
        expect_error(JournalReader::open({.path = path}), Error::Kind::configuration, words);
    }
    EXPECT_FALSE(fs::exists(scratch / "none"));
    expect_error(list_journal(writer()->path()), Error::Kind::configuration, "the folder above");
}

TEST_F(JournalReading, AReaderMovesInTheMiddleOfABatch) {
    write_batch(*writer(), 1, 3);
    std::vector<JournalReader> first;
    first.push_back(reader());
    EXPECT_EQ(first[0].next()->number, 1U);
    JournalReader moved = std::move(first[0]);
    expect_error(first[0].next(), Error::Kind::misuse, "moved from");
    expect_error(first[0].seek(1), Error::Kind::misuse, "moved from");
    EXPECT_EQ(first[0].log().topic, "");
    EXPECT_EQ(story_of(moved), "2-3 end 4");
}

}  // namespace
}  // namespace bowline
