#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/content.hpp"
#include "sim/ranges.hpp"
#include "topics/replicas/epochs.hpp"

namespace bowline::sim {

/// The submitter of the simulated service's results.
inline constexpr const char* kSimulatedService = "matcher";
/// How many results that service has for a message.
[[nodiscard]] constexpr std::uint64_t results_of(std::uint64_t cause) { return cause % 3; }

/// What is committed in one replicated topic. It checks that a number means one message wherever it is seen, and that
/// each submitter's messages stand once and in order. A function that returns a string returns a violation, or an empty
/// one.
class ReplicaOracle {
public:
    /// Returns the key of the message's content. `expires_ns`: when it may no longer be put in order.
    ContentKey on_accepted(const std::string& submitter, std::uint64_t process, std::uint64_t number,
                           std::uint32_t size, std::int64_t expires_ns = INT64_MAX);
    /// A process has been told that these are not in the topic, and never will be (R42).
    [[nodiscard]] std::string on_dropped(const std::string& submitter, std::uint64_t process, NumberRange range);
    /// A process has withdrawn that one. `is_unsent`: no copy of it can have left the node, so none may ever do so.
    void on_withdrawn(std::uint64_t process, std::uint64_t number, bool is_unsent);
    /// A leader has put a message in order although it could not commit it. That must have no expiry.
    void on_taken_while_blocked(std::uint64_t number, std::int64_t time_ns) { blocked_.emplace(number, time_ns); }
    /// The service has been told that the results of these causes may be missing.
    void on_results_missing(NumberRange range) { missing_.push_back(range); }
    /// The submitter has been told that these may be missing.
    void on_reported(const std::string& submitter, NumberRange range);
    /// A submitter has been told that its messages up to `number` are committed.
    [[nodiscard]] std::string on_committed(const std::string& submitter, std::uint64_t number) const;
    /// A submitter has been told how far its earlier processes got.
    [[nodiscard]] std::string on_ready(const std::string& submitter, std::uint64_t last) const;
    /// A submitter has been told that the topic may have forgotten it, so its numbers may begin again.
    [[nodiscard]] std::string on_forgotten(const std::string& submitter);
    /// A replica shows the last of these histories.
    void on_histories(const topics::replicas::Epochs& histories);
    /// A replica or a subscriber has a committed record.
    [[nodiscard]] std::string on_record(std::uint64_t history, std::uint64_t number, const std::byte* record);

    /// The latest; 0: none yet.
    [[nodiscard]] std::uint64_t history() const { return logs_.empty() ? 0 : logs_.rbegin()->first; }
    /// The last number that is known to be committed in that.
    [[nodiscard]] std::uint64_t committed() const { return logs_.empty() ? 0 : logs_.rbegin()->second.entries.size(); }
    /// Tells that message from any other that has had its number; 0 if nobody has been seen to have it.
    [[nodiscard]] std::uint64_t identity_of(std::uint64_t history, std::uint64_t number) const;
    /// The first of the `causes` whose results are neither committed nor reported as missing; 0: none (R43).
    [[nodiscard]] std::uint64_t first_without_results() const;
    /// The content of that message of the latest history; empty if there is none.
    [[nodiscard]] std::vector<std::byte> content_of(std::uint64_t number) const;
    /// Whether the two histories have the same messages below `end`.
    [[nodiscard]] bool agree(std::uint64_t one, std::uint64_t other, std::uint64_t end) const;

    /// Whether the record is the committed message with that number.
    [[nodiscard]] bool is_committed(std::uint64_t history, std::uint64_t number, const std::byte* record) const;
    /// The keys of the messages below `end` that no retention has removed.
    [[nodiscard]] std::set<std::uint64_t> keys_before(std::uint64_t history, std::uint64_t end) const;
    /// Whether each of these submissions of a process is in the latest history, or has been reported.
    [[nodiscard]] bool accounts_for(const std::string& submitter, std::uint64_t process, NumberRange range) const;

    std::uint64_t retired_below = 1;  ///< some replica's retention has removed the messages before this one
    bool was_store_restored = false;  ///< then the record may be wrong about who is in sync
    bool was_forced = false;          ///< only then may committed messages be lost
    bool was_damaged = false;         ///< then a submitter may be forgotten
    bool was_forced_anyway = false;
    bool was_snapshot_damaged = false;
    bool may_lack_state =
        false;  ///< a replica's only snapshot to start from was damaged, or one without any was forced
    const ReplicaOracle* causes = nullptr;  ///< the input of the service whose results it has

private:
    struct Accepted {
        ContentKey key;
        std::uint32_t size = 0;
        std::int64_t expires_ns = INT64_MAX;
    };
    struct Entry {
        std::string submitter;  ///< empty: nobody has been seen to have it
        std::uint64_t number = 0;
        std::uint64_t run = 0;
        std::int64_t time_ns = 0;
        Accepted accepted;
        std::optional<std::uint64_t> key = {};
        bool operator==(const Entry& other) const {
            return submitter == other.submitter && number == other.number && run == other.run &&
                   time_ns == other.time_ns;
        }
    };
    struct Log {
        std::vector<Entry> entries;
        std::size_t ordered = 0;                                    ///< so many have been checked for their order
        std::map<std::string, std::uint64_t> last;                  ///< by submitter, among those
        std::map<std::string, std::uint64_t> runs;                  ///< the run of each of these last messages
        std::set<std::pair<std::uint64_t, std::uint64_t>> results;  ///< the identity of the cause, and the number
        mutable std::map<std::uint64_t, std::uint64_t> answered;    ///< by history: the causes that have been checked
    };

    [[nodiscard]] bool is_reported(const std::string& submitter, std::uint64_t number) const;
    [[nodiscard]] std::uint64_t last_of(const std::string& submitter) const;
    [[nodiscard]] std::string check_order(Log& log) const;

    std::map<std::uint64_t, Log> logs_;  ///< by history
    std::multimap<std::pair<std::string, std::uint64_t>, Accepted> accepted_;
    std::multimap<std::string, NumberRange> reported_;
    std::set<std::pair<std::uint64_t, std::uint64_t>> dropped_;  ///< a process, and its number
    std::set<std::string> forgotten_;
    std::map<std::pair<std::uint64_t, std::uint64_t>, bool> withdrawn_;  ///< like `dropped_`, and whether it is unsent
    std::set<std::pair<std::uint64_t, std::int64_t>> blocked_;
    std::vector<NumberRange> missing_;
};

}  // namespace bowline::sim
