// Merging and batches, on files that the store writes without an engine.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <iterator>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "bowline/journal.hpp"
#include "bowline/merged_journal.hpp"
#include "journal/folder.hpp"
#include "journal/posix_disk.hpp"
#include "journal/writer.hpp"
#include "journal/writer_group.hpp"
#include "protocol/random.hpp"
#include "protocol/topics/frames.hpp"
#include "protocol/wire/bytes.hpp"
#include "tests/tools/scratch_folder.hpp"

namespace bowline {
namespace {

class JournalMerging : public testing::Test {
protected:
    /// A message whose text is its number, padded to `bytes`.
    struct Sent {
        std::optional<std::int64_t> ns = {};
        std::optional<std::uint64_t> key = {};
        std::size_t bytes = 0;
    };

    journal::Writer& log(const std::string& topic, const std::string& publisher = "feed", bool creates_later = false) {
        const std::uint64_t count = writers.size() + 1;
        return *writers.emplace_back(*journal::Writer::open(*folder, {.name = {topic, publisher},
                                                                      .id = ids.next(),
                                                                      .is_recorder = true,
                                                                      .seed = count,
                                                                      .now_ns = count,
                                                                      .creates_later = creates_later,
                                                                      .may_sync_in_group = true}));
    }

    static void write(journal::Writer& writer, std::uint64_t time_ns, const std::vector<Sent>& messages) {
        std::vector<std::byte> records;
        std::uint64_t number = writer.end();
        for (const Sent& sent : messages) {
            const std::string text = fmt::format("{:<{}}", number++, sent.bytes);
            const auto word = protocol::topics::RecordWord::of(text.size(), sent.key.has_value(), sent.ns.has_value());
            records.resize(records.size() + word.size());
            std::byte* const record = &records[records.size() - word.size()];
            protocol::wire::store_le32(record, word.value);
            if (sent.key) {
                protocol::wire::store_le64(record + 4, *sent.key);
            }
            std::byte* const end =
                std::ranges::copy(std::as_bytes(std::span(text)), record + word.message_offset()).out;
            if (sent.ns) {
                protocol::wire::store_le64(end, static_cast<std::uint64_t>(*sent.ns));
            }
        }
        writer.append(writer.end(), messages.size(), records, time_ns);
        ASSERT_TRUE(writer.write());
    }

    static std::string word_for(const MergedJournalReader& reader, const JournalEntry& entry) {
        const std::string& topic = reader.logs().at(entry.log_index).topic;
        if (entry.kind == JournalEntry::Kind::message) {
            EXPECT_EQ(std::stoull(std::string(entry.text())), entry.number);
            return fmt::format("{}{} ", topic, entry.number);
        }
        return fmt::format("{}({} {}-{}) ", topic, entry.kind == JournalEntry::Kind::gap ? "gap" : "rewound",
                           entry.number, entry.last);
    }
    /// As "a1 b1 a(gap 2-3) ". With `batch_max`, it reads batches.
    static std::string story(MergedJournalReader& reader, std::size_t batch_max = 0) {
        for (std::string text;;) {
            const JournalBatch batch =
                batch_max == 0 ? JournalBatch{.entry = *reader.next()} : *reader.next_batch(batch_max);
            if (batch.entry.kind == JournalEntry::Kind::end) {
                return text;
            }
            EXPECT_LE(batch.size(), batch_max);
            text += batch.size() == 0 ? word_for(reader, batch.entry) : "";
            for (std::size_t i = 0; i < batch.size(); ++i) {
                text += word_for(reader, {.kind = JournalEntry::Kind::message,
                                          .number = batch.numbers[i],
                                          .bytes = batch.payload(i),
                                          .log_index = batch.log_indices[i]});
            }
        }
    }
    MergedJournalReader merged(const MergeOptions& options = {}) {
        return *MergedJournalReader::open(scratch.path(), ">", options);
    }
    static std::chrono::system_clock::time_point at(std::int64_t ns) {
        return std::chrono::system_clock::time_point(std::chrono::nanoseconds(ns));
    }

    tools::ScratchFolder scratch;
    journal::PosixDisk disk;
    std::unique_ptr<journal::Folder> folder = *journal::Folder::open(disk, scratch.path());
    std::vector<std::unique_ptr<journal::Writer>> writers;
    protocol::Random ids{1};
};

TEST_F(JournalMerging, SendTimesAndBatchTimesGiveOneOrderInWhichEachTopicKeepsItsOwn) {
    journal::Writer& c = log("c");
    write(c, 20, {{}, {}});
    c.skip_to(5);
    write(c, 45, {{}});
    write(log("b"), 900, {{10}, {20}, {50}, {15}});
    write(log("a"), 1, {{20, 7}, {30, 8}});
    write(log("a"), 1, {{5, 7}, {60}});  // the topic has started again, with an earlier time
    const std::string order = "b1 a1 b2 c1 c2 c(gap 3-4) a2 a1 c5 b3 b4 a2 ";
    MergedJournalReader reader = merged();
    write(c, 46, {{}});  // too late for that reader
    for (const std::size_t batch_max : {0U, 1U, 4U, 100U}) {
        EXPECT_EQ(story(reader, batch_max), order);
        ASSERT_TRUE(reader.seek(at(0)));
    }
    std::vector<JournalLog> logs = reader.logs();
    std::ranges::reverse(logs);
    reader = *MergedJournalReader::open(logs);
    EXPECT_EQ(story(reader), order);
    reader = *MergedJournalReader::open(logs, {.keys = {{9, 8}}});
    EXPECT_EQ(story(reader), "b1 b2 c1 c2 c(gap 3-4) a2 c5 b3 b4 a2 ");
}

TEST_F(JournalMerging, EqualTimesAndTopicsAreOrderedByPublisher) {
    write(log("a", "y"), 5, {{}});
    write(log("a", "x"), 5, {{}});
    MergedJournalReader reader = merged();
    EXPECT_EQ(reader.logs().at(reader.next()->log_index).publisher, "x");
    EXPECT_EQ(reader.logs().at(reader.next()->log_index).publisher, "y");
}

TEST_F(JournalMerging, ASeekFindsTheSendTimeWhateverTheRecordersClockShows) {
    for (const auto& [topic, batch_ns] : {std::pair("a", 1U), std::pair("b", 9000U)}) {
        journal::Writer& writer = log(topic);
        for (std::int64_t ns = 10; ns < 400; ns += 30) {
            write(writer, batch_ns, {{ns}, {ns + 10}, {ns + 20}});
        }
    }
    MergedJournalReader reader = merged();
    const std::string all = story(reader);
    for (std::int64_t ns = 5; ns <= 390; ns += 5) {
        ASSERT_TRUE(reader.seek(at(ns)));
        EXPECT_EQ(story(reader), all.substr(all.find(fmt::format("a{} ", (ns + 5) / 10))));
    }
    ASSERT_TRUE(reader.seek(at(391)));
    EXPECT_EQ(story(reader), "");
}

TEST_F(JournalMerging, BothReadersGiveSendTimes) {
    journal::Writer& writer = log("a");
    write(writer, 5, {{}});
    write(writer, 6, {{-3, 9}, {4}});
    writer.skip_to(6);
    write(writer, 7, {{8}});
    JournalReader single = *JournalReader::open(scratch.path(), "a");
    MergedJournalReader many = merged();
    for (const auto& sent : {std::optional<std::chrono::system_clock::time_point>(), {at(-3)}, {at(4)}}) {
        EXPECT_EQ(single.next()->send_time, sent);
        EXPECT_EQ(many.next()->send_time, sent);
    }
    ASSERT_TRUE(single.seek(1) && many.seek(1));
    for (const JournalBatch& batch : {*single.next_batch(), *many.next_batch()}) {
        EXPECT_TRUE(std::ranges::equal(batch.times_ns, std::vector{5, -3, 4}));
        EXPECT_TRUE(std::ranges::equal(batch.keys, std::vector{0U, 9U, 0U}));
        EXPECT_TRUE(std::ranges::equal(batch.flags, std::vector{0, 3, 2}));
        EXPECT_TRUE(std::ranges::equal(batch.offsets, std::vector{0U, 1U, 2U, 3U}));
    }
    EXPECT_EQ(single.next()->cause, JournalEntry::Cause::not_recorded);
    EXPECT_EQ(single.next_batch()->numbers.front(), 6U);
    EXPECT_EQ(single.next_batch()->entry.kind, JournalEntry::Kind::end);
    EXPECT_FALSE(single.next_batch(0) || many.next_batch(0));
}

TEST_F(JournalMerging, ARollbackAfterTheListingEndsThatLog) {
    journal::Writer& a = log("a");
    write(a, 1, {{}, {}, {}});
    write(log("b"), 2, {{}});
    MergedJournalReader reader = merged();
    ASSERT_TRUE(a.begin_epoch(99, 2));
    write(a, 3, {{}, {}});
    EXPECT_EQ(story(reader), "a1 a(rewound 2-3) b1 ");
}

TEST_F(JournalMerging, ManyLogsAndLongBatchesNeedFewDescriptors) {
    constexpr std::size_t kLogs = 150;
    const auto descriptors = [] { return std::ranges::distance(std::filesystem::directory_iterator("/proc/self/fd")); };
    std::vector<journal::WriterGroup::Need> needs;
    for (std::size_t i = 0; i < kLogs; ++i) {
        journal::Writer& writer = log(fmt::format("t{:03}", i), "feed", folder->lock().can_sync_file_system());
        if (writer.can_join_group()) {
            needs.push_back({.writer = &writer, .bytes = 1, .has_send_times = true});
        }
    }
    journal::WriterGroup(*folder).prepare(needs);
    std::vector<std::tuple<std::int64_t, std::size_t, std::size_t>> order;
    for (std::size_t i = 0; i < kLogs; ++i) {
        std::vector<Sent> messages;
        for (std::int64_t ns = 0; messages.size() < 20;) {
            ns += static_cast<std::int64_t>(ids.below(5));
            // The last log's batch is longer than its window, and so is one of its messages.
            messages.push_back({.ns = ns, .bytes = i + 1 < kLogs ? 0U : messages.size() == 9 ? 1'500'000U : 200'000U});
            order.emplace_back(ns, i, messages.size());
        }
        write(*writers[i], 1, messages);
    }
    writers.clear();
    std::ranges::sort(order);
    const auto before = descriptors();
    MergedJournalReader reader = merged();
    for (const auto& [ns, index, number] : order) {
        ASSERT_EQ(word_for(reader, *reader.next()), fmt::format("t{:03}{} ", index, number));
        if (number == 1) {
            ASSERT_LE(descriptors() - before, 64);
        }
    }
    EXPECT_EQ(story(reader), "");
}

TEST_F(JournalMerging, BatchesOfAnyLengthAndSeeksIntoThemLoseNoMessage) {
    constexpr std::uint64_t kBatches = 9;
    constexpr std::uint64_t kEach = 7;
    journal::Writer& writer = log("a");
    // Shorter than what is read at a time, longer than that, and longer than the largest window.
    for (const std::size_t bytes : {10U, 5000U, 5000U, 20'000U, 10U, 400'000U, 10U, 9000U, 10U}) {
        write(writer, 1, std::vector<Sent>(kEach, {.bytes = bytes}));
    }
    MergedJournalReader reader = merged();
    for (std::uint64_t from = 1; from <= kBatches * kEach; from += 10) {
        std::string wanted;
        for (std::uint64_t number = from; number <= kBatches * kEach; ++number) {
            wanted += fmt::format("a{} ", number);
        }
        ASSERT_TRUE(reader.seek(from));
        EXPECT_EQ(story(reader, from % 3), wanted);
    }
}

TEST_F(JournalMerging, TheLeastAndTheGreatestTimeHaveTheirPlaces) {
    write(log("a"), 1, {{-1}, {INT64_MAX}});
    write(log("b"), 1, {{INT64_MIN}, {0}, {INT64_MAX}});
    write(log("c"), 1, {{-2}, {1}});
    MergedJournalReader reader = merged();
    EXPECT_EQ(story(reader), "b1 c1 a1 b2 c2 a2 b3 ");
    EXPECT_EQ(MergedJournalReader::open(std::vector<JournalLog>())->next()->kind, JournalEntry::Kind::end);
}

TEST_F(JournalMerging, BadArgumentsAreRefused) {
    write(log("a"), 1, {{}});
    const JournalLog only = merged().logs().front();
    EXPECT_NE(MergedJournalReader::open({only, only}).error().message.find("given twice"), std::string::npos);
    EXPECT_NE(MergedJournalReader::open(scratch.path(), "b").error().message.find("no topic"), std::string::npos);
    EXPECT_FALSE(MergedJournalReader::open(scratch.path(), ">.a"));
    EXPECT_FALSE(merged().seek(0));
    std::filesystem::remove(only.path + "/head.0");
    std::filesystem::remove(only.path + "/head.1");
    EXPECT_NE(MergedJournalReader::open(scratch.path()).error().message.find("head.0"), std::string::npos);
}

}  // namespace
}  // namespace bowline
