#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bowline/config.hpp"
#include "engine/observe/table_use.hpp"
#include "topics/ingest/figures.hpp"
#include "topics/poll/figures.hpp"
#include "topics/replicas/figures.hpp"

namespace bowline::engine {

class TopicsSlot;

/// A node's topics, for operators. Empty if it uses none.
struct TopicsReport : topics::Figures {
    /// What is on disk of a published topic. The totals are this process's.
    struct Journal {
        std::string name;
        std::string state;  ///< writing, full or failed
        std::string error;  ///< empty while it is writing
        std::uint64_t bytes = 0;
        std::uint64_t segments = 0;
        std::uint64_t oldest = 1;
        std::uint64_t written = 0;
        std::uint64_t synced = 0;
        std::uint64_t unsynced = 0;     ///< messages that have been sent after that one
        std::uint64_t sync_lag_ns = 0;  ///< how long the first of those has waited
        std::uint64_t last_sync_ns = 0;
        std::uint64_t syncing_ns = 0;  ///< the time of all syncs
        std::uint64_t writes = 0;
        std::uint64_t written_bytes = 0;
        std::uint64_t syncs = 0;
        std::uint64_t skipped = 0;  ///< messages left out for lack of room
        std::uint64_t replayed_bytes = 0;
        std::uint64_t read_errors = 0;  ///< times that a replay has met damage or an error
    };
    /// What this node has received on line A or B.
    struct MulticastLine {
        std::string name;
        std::string groups;
        std::uint64_t packets = 0;
        std::uint64_t first = 0;  ///< before any other copy
        std::uint64_t lost = 0;
        bool ahead = false;  ///< it has lately been first more often
    };
    struct Multicast {
        bool used = false;  ///< not with keys
        std::vector<MulticastLine> lines;
        std::uint64_t repairs_sent = 0;
        std::uint64_t repairs_received = 0;
        std::uint64_t repairs_put_off = 0;  ///< times that a budget was used up
    };

    std::string node;
    std::vector<Journal> journals = {};
    std::optional<Multicast> multicast = {};  ///< if the configuration has groups
    topics::replicas::Figures replication = {};
    std::vector<topics::IngestFigures> ingests = {};
    std::vector<TableUse> tables = {};  ///< all of the node's; Admin adds them
};

/// Any thread. Needs neither a worker nor a poll.
TopicsReport report_topics(const TopicsSlot& slot, const Config& config);
/// Likewise.
std::vector<topics::IngestFigures> report_ingests(const TopicsSlot& slot);

}  // namespace bowline::engine
