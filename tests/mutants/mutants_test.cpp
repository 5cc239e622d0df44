// A check that cannot fail is a defect. These tests break each protocol rule, one way at a time, and require a scenario
// or the exploration to detect it. They print which one did.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <regex>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "../control/address_drills.hpp"
#include "../dataplane/bond/faults.hpp"
#include "../dataplane/ingest/requesting.hpp"
#include "../dataplane/ingest/trading_days.hpp"
#include "../engine/replicas/origin_drill.hpp"
#include "../journal/histories.hpp"
#include "../sim/inbox_drill.hpp"
#include "../sim/journal_sequences.hpp"
#include "../sim/key_drills.hpp"
#include "../sim/log_sequences.hpp"
#include "../sim/members.hpp"
#include "../sim/multicast_sequences.hpp"
#include "../sim/path_drills.hpp"
#include "../sim/replica_sequences.hpp"
#include "../sim/topic_sequences.hpp"
#include "protocol/mutant_list.hpp"
#include "sim/explore.hpp"
#include "sim/isolated.hpp"
#include "sim/scenario/files.hpp"

namespace bowline::sim {
namespace {

using protocol::Mutant;

constexpr Duration kPatience = Duration::s(10);  // CPU time per file or batch of seeds
constexpr std::uint64_t kSeeds = 600;
constexpr std::uint64_t kHistories = 400;
constexpr std::uint64_t kSeedsAtOnce = 50;

std::vector<std::string> scenario_files() {
    std::vector<std::string> files;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(BOWLINE_SCENARIOS)) {
        if (entry.path().extension() == ".scn") {
            files.push_back(entry.path().string());
        }
    }
    std::ranges::sort(files, {}, [](const std::string& path) { return path.substr(path.rfind('/')); });
    return files;
}

/// All scenarios, beginning with those that say they guard the mutant's rule: one of them usually notices it. Among
/// equals, a scenario comes earlier if it contains more words of the mutant's name.
std::vector<std::string> likeliest_first(Mutant mutant) {
    const std::string name = name_of(mutant);
    const std::string rule = name.starts_with("log_") ? "R14" : name.substr(0, name.find('_'));
    const std::regex guards(fmt::format(R"(Guards[^.]*\b{}\b)", rule), std::regex::icase);
    std::multimap<std::pair<bool, std::size_t>, std::string, std::greater<>> ranked;
    for (const std::string& file : scenario_files()) {
        std::string text;
        std::getline(std::ifstream(file), text, '\0');
        text += std::filesystem::path(file).stem().string();
        std::size_t letters = 0;
        std::istringstream words(name);
        for (std::string word; std::getline(words, word, '_');) {
            letters += text.find(word) == std::string::npos ? 0 : word.size();
        }
        ranked.emplace(std::pair(std::regex_search(text, guards), letters), file);
    }
    std::vector<std::string> files;
    for (const auto& [rank, file] : ranked) {
        files.push_back(file);
    }
    return files;
}

/// Runs `work` in a child process with the rule broken. Returns the failure, or an empty string.
std::string with_mutant(Mutant mutant, const std::function<std::string()>& work) {
    const Isolated run = run_isolated(
        [&] {
            protocol::activate(mutant);
            return work();
        },
        kPatience);
    switch (run.end) {
        case Isolated::End::returned:
            return run.text;
        case Isolated::End::broken:
            return "an assertion broke: " + run.text;
        case Isolated::End::hung:
        case Isolated::End::stopped:
            return "it did not come to an end";
    }
    return {};
}

std::string check_files(Mutant mutant, const std::vector<std::string>& files) {
    return with_mutant(mutant, [&] {
        Arena arena;
        for (const std::string& file : files) {
            if (const FileResult result = run_file(file, arena); result.verdict != FileVerdict::ok) {
                return std::filesystem::path(file).filename().string() + ": " + result.report.substr(0, 300);
            }
        }
        return std::string();
    });
}

std::string check_seeds(Mutant mutant, std::uint64_t first, std::uint64_t last) {
    return with_mutant(mutant, [&] {
        Arena arena;
        for (std::uint64_t seed = first; seed <= last; ++seed) {
            if (const SeedResult result = explore_seed(seed, arena); !result.ok()) {
                return fmt::format("seed {}: {}", seed, result.run.failure);
            }
        }
        return std::string();
    });
}

/// Returns the name of the first file that detects the mutant. A failed assertion or a hang counts as detection.
std::string file_that_notices(Mutant mutant, const std::vector<std::string>& files) {
    for (const std::string& file : files) {
        if (!check_files(mutant, {file}).empty()) {
            return std::filesystem::path(file).filename().string();
        }
    }
    return {};
}

std::string seeds_that_notice(Mutant mutant) {
    for (std::uint64_t first = 1; first <= kSeeds; first += kSeedsAtOnce) {
        const std::uint64_t last = std::min(first + kSeedsAtOnce - 1, kSeeds);
        if (const std::string found = check_seeds(mutant, first, last); !found.empty()) {
            return fmt::format("exploration, seeds {}..{} ({})", first, last, found.substr(0, 160));
        }
    }
    return {};
}

std::string lying_source_that_notices(Mutant mutant) {
    return with_mutant(mutant, [] {
        Arena arena;
        for (std::uint64_t seed = 1; seed <= 20; ++seed) {
            if (const std::string failure = explore_lying_source(seed, arena); !failure.empty()) {
                return fmt::format("lying source, seed {} ({})", seed, failure);
            }
        }
        return std::string();
    });
}

std::string what_notices(Mutant mutant) {
    const std::map<Mutant, std::string (*)(Arena&)> drills = {{Mutant::r11_sends_after_jump, drill_clock_jump},
                                                              {Mutant::members_revoked_stays, drill_revocation},
                                                              {Mutant::members_withdrawn_listed, drill_withdrawal},
                                                              {Mutant::members_share_key, drill_shared_key},
                                                              {Mutant::swift_spike_is_queue, drill_idle_millisecond},
                                                              {Mutant::swift_path_never_grows, drill_longer_path},
                                                              {Mutant::swift_timeout_lasts, drill_long_pause},
                                                              {Mutant::swift_latecomer_stays, drill_latecomer},
                                                              {Mutant::r9_inbox_awaits_bell, drill_inbox}};
    const std::map<Mutant, std::string (*)()> address_drills = {
        {Mutant::source_follows_any_hello, control::test::drill_unproved_hello},
        {Mutant::source_outlives_peer, control::test::drill_source_while_down},
        {Mutant::named_peer_stays_if_heard, control::test::drill_heard_from_the_old_address}};
    if (address_drills.contains(mutant)) {
        return with_mutant(mutant, address_drills.at(mutant));
    }
    if (drills.contains(mutant)) {
        return with_mutant(mutant, [&] {
            Arena arena;
            return drills.at(mutant)(arena);
        });
    }
    if (std::string_view(name_of(mutant)).starts_with("r35_foreign_")) {
        return with_mutant(mutant, engine::test::drill_stray_member);
    }
    if (std::string_view(name_of(mutant)).starts_with("store_")) {
        return with_mutant(mutant, [] { return journal::test::first_failing_history(kHistories); });
    }
    if (std::string_view(name_of(mutant)).starts_with("ingest_requests_")) {
        return with_mutant(mutant, dataplane::ingest::test::fault_of_requests);
    }
    if (std::string_view(name_of(mutant)).starts_with("ingest_")) {
        return with_mutant(mutant, [] { return dataplane::ingest::test::first_failing_feed(100); });
    }
    if (std::string_view(name_of(mutant)).starts_with("bond_")) {
        return with_mutant(mutant, [] { return dataplane::bond::test::first_failing_network(40); });
    }
    if (std::string_view(name_of(mutant)).starts_with("members_")) {
        return lying_source_that_notices(mutant);
    }
    const std::string file = file_that_notices(mutant, likeliest_first(mutant));
    return file.empty() ? seeds_that_notice(mutant) : file;
}

class RuleBroken : public testing::TestWithParam<Mutant> {};

TEST(Mutants, NothingIsNoticedWhereNothingIsBroken) {
    // In parts, since each has only so long before it counts as hung.
    for (const std::string& file : scenario_files()) {
        EXPECT_EQ(check_files(Mutant::none, {file}), "") << file;
    }
    for (std::uint64_t first = 1; first <= 100; first += 10) {
        EXPECT_EQ(check_seeds(Mutant::none, first, first + 9), "") << first;
    }
    EXPECT_EQ(lying_source_that_notices(Mutant::none), "");
    EXPECT_EQ(journal::test::first_failing_history(kHistories), "");
    EXPECT_EQ(dataplane::ingest::test::first_failing_feed(100), "");
}

// The three bugs in the original protocols that motivated this engine, each caught by its own scenario.
TEST(Mutants, TheSeedBugsAreNoticedByTheirOwnScenarios) {
    const std::string folder = BOWLINE_SCENARIOS;
    EXPECT_NE(check_files(Mutant::r1_ack_discarded, {folder + "/jgrp_126.scn"}), "");
    EXPECT_NE(check_files(Mutant::r3_guess_first, {folder + "/jgrp_348.scn"}), "");
    EXPECT_NE(check_files(Mutant::r4_any_conn_ack, {folder + "/jgrp_1873_views_3.scn"}), "");
}

// Only the first node takes short cuts, glances among them.
constexpr std::string_view kLogPair = "nodes A B detector";
constexpr std::string_view kGlancingReader = "nodes B A detector\nset glances=3";
constexpr std::string_view kGlancingWriter = "nodes A B detector\nset glances=3 host_reads=copy";

void expect_log_keeps_contract(const LogSequences& sequences, std::uint64_t runs) {
    const LogSequencesResult result = run_all(sequences);
    EXPECT_EQ(result.failure, "");
    EXPECT_EQ(result.runs, runs);
    EXPECT_GT(result.delivered, 3 * runs);
    EXPECT_GT(result.reported, runs / 4);
}

// Guards R14.
TEST(LogSequences, AnyThreeStepsKeepTheContract) {
    for (const std::string_view nodes : {kGlancingReader, kGlancingWriter}) {
        expect_log_keeps_contract({.nodes = nodes, .length = 3}, 1 + 19 + 19 * 19 + 19 * 19 * 19);
    }
}

// Guards R14.
TEST(LogSequences, AnyFourStepsAroundTheCursorKeepTheContract) {
    expect_log_keeps_contract({.nodes = kLogPair, .length = 4, .has_all_steps = false}, 1 + 9 + 81 + 729 + 6561);
}

TEST(LogSequences, NoticeBrokenRulesByThemselves) {
    for (const Mutant mutant :
         {Mutant::log_reclaims_refused, Mutant::log_any_end_is_death, Mutant::log_unmapped_early,
          Mutant::log_stale_word_stays, Mutant::log_rubbish_stays, Mutant::log_withdrawn_leaves}) {
        const Isolated run = run_isolated(
            [mutant] {
                protocol::activate(mutant);
                return run_all({.nodes = kLogPair, .length = 2}).failure;
            },
            Duration::s(300));
        EXPECT_TRUE(run.end == Isolated::End::broken || (run.end == Isolated::End::returned && !run.text.empty()))
            << name_of(mutant);
    }
}

// Guards R15, R16, R17, R18, R19.
TEST(TopicSequences, AnyThreeStepsKeepTheContract) {
    for (const std::string_view nodes : {"nodes A B", "nodes A B\nset host=log"}) {
        const LogSequencesResult result = run_all_for_topics(nodes, 3);
        EXPECT_EQ(result.failure, "");
        EXPECT_EQ(result.runs, 1U + 16 + 16 * 16 + 16 * 16 * 16);
        EXPECT_GT(result.topic_messages, 3 * result.runs);
        EXPECT_GT(result.topic_gaps, result.runs / 200);
    }
}

/// Only a topic that delivers at once can have to take anything back.
void expect_journal_keeps_promise(const LogSequencesResult& result, std::string_view delivery, std::uint64_t runs) {
    EXPECT_EQ(result.failure, "");
    EXPECT_EQ(result.runs, runs);
    EXPECT_GT(result.topic_messages, 2 * runs);
    EXPECT_GT(result.replayed, runs / 10);
    EXPECT_EQ(result.rewinds == 0, delivery == "synced");
}

// Guards R20, R21, R22, R23.
TEST(JournalSequences, AnyThreeStepsKeepThePromise) {
    for (const std::string_view delivery : {"", "synced"}) {
        expect_journal_keeps_promise(run_all_for_journals(delivery, 3), delivery, 1 + 12 + 12 * 12 + 12 * 12 * 12);
    }
}

// Guards R20, R23.
TEST(JournalSequences, AnyTwoPowerCutsKeepThePromise) {
    for (const std::string_view delivery : {"", "synced"}) {
        expect_journal_keeps_promise(cut_power_everywhere(delivery, 40), delivery, 1 + 40 + 40 * 40);
    }
}

// Several messages share a write, and several writes a sync.
constexpr std::string_view kShortRounds = "set A journal_write_delay=50us journal_sync_delay=170us\n";

// Guards R20, R21, R22, R23.
TEST(JournalSequences, AnyThreeStepsKeepThePromiseInRounds) {
    expect_journal_keeps_promise(run_all_for_journals("", 3, kShortRounds), "", 1 + 12 + 12 * 12 + 12 * 12 * 12);
}

// Guards R20, R23.
TEST(JournalSequences, AnyTwoPowerCutsKeepThePromiseInRounds) {
    expect_journal_keeps_promise(cut_power_everywhere("", 40, kShortRounds), "", 1 + 40 + 40 * 40);
}

// Guards R24, R25, R26.
TEST(MulticastSequences, AnyThreeStepsKeepTheContract) {
    const LogSequencesResult result = run_all_for_multicast(3);
    EXPECT_EQ(result.failure, "");
    EXPECT_EQ(result.runs, 1U + 14 + 14 * 14 + 14 * 14 * 14);
    EXPECT_GT(result.topic_messages, 3 * result.runs);
    EXPECT_GT(result.topic_gaps, result.runs / 200);
}

// Guards R33, R34, R35, R36, R38, R39, R40.
TEST(ReplicaSequences, AnyThreeStepsKeepOneOrder) {
    const LogSequencesResult result = run_all_for_replicas(3);
    EXPECT_EQ(result.failure, "");
    EXPECT_EQ(result.runs, 1U + 12 + 12 * 12 + 12 * 12 * 12);
}

TEST_P(RuleBroken, IsNoticed) {
    const std::string by = what_notices(GetParam());
    fmt::print("{}: {}\n", name_of(GetParam()), by);
    EXPECT_NE(by, "") << name_of(GetParam()) << " survives: no scenario and no seed notices that the rule is broken";
}

std::vector<Mutant> all_mutants() {
    std::vector<Mutant> mutants;
    for (auto i = static_cast<int>(Mutant::none) + 1; i < static_cast<int>(Mutant::count); ++i) {
        // Only whole engines show those in between.
        const auto mutant = static_cast<Mutant>(i);
        if (mutant < Mutant::engine_names_unused_slot || mutant >= Mutant::short_packet_drops_rest) {
            mutants.push_back(mutant);
        }
    }
    return mutants;
}

INSTANTIATE_TEST_SUITE_P(Rules, RuleBroken, testing::ValuesIn(all_mutants()),
                         [](const testing::TestParamInfo<Mutant>& mutant) {
                             return std::string(name_of(mutant.param));
                         });

}  // namespace
}  // namespace bowline::sim
