// Writes two journals and reads them with both readers, for journal_instructions_test.py to count.
// Usage: journal-reading write|read FOLDER
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/engine.hpp"
#include "bowline/journal.hpp"
#include "bowline/merged_journal.hpp"
#include "bowline/topic.hpp"
#include "tests/bench/rounds.hpp"

namespace bowline::tests {
namespace {

constexpr std::size_t kMessages = 96'000;
constexpr std::size_t kRoundMessages = kMessages / kRounds;
constexpr std::size_t kBatchMessages = 1000;
constexpr std::size_t kManyTopics = 32;

/// The topics take turns. Both delays are so long that only the size of a batch and the final sync divide them.
bool write_journal(const std::string& folder, std::size_t topics) {
    Config config;
    config.name = "feed";
    config.device = "host:" + folder + ".group";
    config.control_socket = "none";
    config.journal = folder;
    config.set_journal_write_delay(std::chrono::seconds(10));
    config.set_journal_sync_delay(std::chrono::seconds(10));
    Result<Engine> engine = Engine::start(config);
    std::vector<Publisher> publishers;
    while (engine && publishers.size() != topics) {
        const Result<Publisher> publisher =
            engine->publish("t." + std::to_string(publishers.size()),
                            {.history_bytes = (std::size_t{128} << 20U) / topics, .timestamps = true});
        if (!publisher) {
            break;
        }
        publishers.push_back(*publisher);
    }
    bool is_sound = publishers.size() == topics;
    const std::vector<std::byte> message = make_message();
    for (std::size_t i = 0; is_sound && i != kMessages; ++i) {
        is_sound = publishers[i % topics].send(message).accepted();
    }
    return is_sound;
}

template <typename Reader>
bool count_next(const std::string& name, Result<Reader> reader) {
    return reader && dump_rounds(name, kRoundMessages, [&] {
               const Counted counted;
               std::size_t bytes = 0;
               for (std::size_t i = 0; i != kRoundMessages; ++i) {
                   const Result<JournalEntry> entry = reader->next();
                   bytes += entry ? entry->bytes.size() : 0;
               }
               return bytes == 64 * kRoundMessages;
           });
}

bool count_batches(const std::string& name, Result<MergedJournalReader> reader) {
    return reader && dump_rounds(name, kRoundMessages, [&] {
               const Counted counted;
               std::size_t messages = 0;
               for (std::size_t i = 0; i != kRoundMessages / kBatchMessages; ++i) {
                   const Result<JournalBatch> batch = reader->next_batch(kBatchMessages);
                   messages += batch ? batch->size() : 0;
               }
               return messages == kRoundMessages;
           });
}

bool read_journals(const std::string& one, const std::string& many) {
    const Instrumented instrumented;
    return count_next("one log", JournalReader::open(one, "t.0")) &&
           count_next("a merge of one log", MergedJournalReader::open(one)) &&
           count_next("a merge of 32 logs", MergedJournalReader::open(many)) &&
           count_batches("a merge of 32 logs, in batches", MergedJournalReader::open(many));
}

}  // namespace
}  // namespace bowline::tests

int main(int argc, char** argv) {
    namespace tests = bowline::tests;
    if (argc != 3) {
        return 2;
    }
    const std::string one = std::string(argv[2]) + "/one";
    const std::string many = std::string(argv[2]) + "/many";
    const bool is_sound = std::string_view(argv[1]) == "write"
                              ? tests::write_journal(one, 1) && tests::write_journal(many, tests::kManyTopics)
                              : tests::read_journals(one, many);
    return is_sound ? 0 : 1;
}
