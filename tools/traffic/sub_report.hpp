#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bowline/engine.hpp"
#include "bowline/recorder.hpp"
#include "bowline/topic.hpp"
#include "tools/traffic/ingest_tally.hpp"

namespace bowline::tools {

/// What `bowline sub` says on standard error, as text or JSON lines. The lines are held until flush(), so that none
/// runs ahead of the output or of the saved position.
///
/// Thread: the engine's.
class SubReport {
public:
    struct Totals {
        std::uint64_t messages = 0;
        std::uint64_t bytes = 0;
        std::uint64_t deferred = 0;        ///< such messages that have not come
        std::uint64_t initial_values = 0;  ///< among `messages`
        std::uint64_t filtered = 0;
        std::uint64_t conflated = 0;
    };

    explicit SubReport(bool json) : json_(json) {}

    /// From now on, whatever says that messages are missing or are taken back is also appended to `output`, as a line
    /// of JSON.
    void copy_losses_to(std::string& output) { output_ = &output; }

    /// `replaces`: an earlier log of this publisher and topic had been read.
    void started(const Event& event, std::uint64_t first, bool replaces);
    void gap(const Event& event, std::uint64_t first, std::uint64_t last);
    void rewound(const Event& event);
    void deferred(const Event& event, std::uint64_t first);
    void ended(const Event& event);
    /// For one without a last number.
    void incomplete(const Event& event);
    void values_complete(const Event& event);
    /// `is_logged`: the ingest is this node's, so the engine has logged a warning for people.
    void ingest_notice(const Event& event, bool is_logged);
    void ingest_failed(const Event& event);
    void refused(const Event& event);
    /// `subscription_denied` and `publisher_denied`.
    void denied(const Event& event);
    /// `leader_down` and `leader_up`.
    void leader(const Event& event);
    /// `leadership_gained` and `leadership_lost`, if this node is a replica.
    void leadership(const Event& event);
    void publisher_down(const Event& event);
    /// Of a recorder's own journal.
    void journal_full(const RecorderWarning& full);
    void journal_gap(const RecorderWarning& gap);
    void summary(const Totals& totals, const std::vector<TopicPosition>& positions);
    void flush();

    [[nodiscard]] std::uint64_t gaps() const { return gaps_; }
    [[nodiscard]] std::uint64_t missed() const { return missed_; }
    [[nodiscard]] std::uint64_t taken_back() const { return taken_back_; }

private:
    void add_loss(const std::string& json_line, const std::string& text);

    bool json_;
    std::string* output_ = nullptr;
    std::string lines_;
    std::uint64_t gaps_ = 0;
    std::uint64_t missed_ = 0;
    std::uint64_t taken_back_ = 0;
    IngestTally ingests_;
};

}  // namespace bowline::tools
