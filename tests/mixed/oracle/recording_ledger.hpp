#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "bowline/journal.hpp"
#include "tests/mixed/frame/feature.hpp"

namespace bowline::mixed {

/// What the processes of one recorder were given. Its files must have all that it has called stored, and nothing that
/// it was not given or that was rolled back (bowline/recorder.hpp).
class RecordingLedger {
public:
    RecordingLedger(Feature& its_feature, std::string its_pattern, std::string its_folder);

    /// A new process goes on from these positions.
    void on_opened(const std::vector<TopicPosition>& positions);
    /// These take only the items of the recorded topics.
    void on_message(const Message& message);
    void on_event(const Event& event);
    /// JournalRecorder::has_stored_all() is true.
    void on_stored();
    /// Only in the recorder's program, because it reads that machine's disk.
    void check_files();

    /// Whether the files have been checked since the recorder was last given anything.
    [[nodiscard]] bool is_checked() const { return is_checked_; }

    Feature& feature;
    const std::string pattern;
    const std::string folder;

private:
    /// A topic, a number, and either what the message has or the word for a gap.
    using Item = std::tuple<std::string, std::uint64_t, std::string>;
    enum class Presence { optional, required, forbidden };

    void on_started(const std::string& topic, std::uint64_t first);
    void on_rewound(const std::string& topic, std::uint64_t first);
    void expect(const Item& item, Presence once_stored);
    void add_next(const Item& item);
    [[nodiscard]] std::set<Item> read_files() const;
    void fail(const std::string& cause, const Item& item) const;

    std::map<Item, Presence> items_;
    std::map<Item, Presence> unstored_;  ///< what on_stored() will make of them
    std::set<Item> in_older_log_;        ///< what a rewind to 1 has left there
    std::map<std::string, std::uint64_t> next_;
    std::string ingest_events_;  ///< those that belong to the next message
    bool has_resumed_ = false;
    bool is_checked_ = false;
    std::uint64_t& compared_;
    std::uint64_t& resumed_;
};

}  // namespace bowline::mixed
