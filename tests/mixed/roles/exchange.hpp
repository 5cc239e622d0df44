#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tests/mixed/frame/feature.hpp"

namespace bowline::mixed {

/// The messages in one datagram. Their ids count from 1 across all sessions.
struct Datagram {
    std::uint64_t session = 0;
    std::uint64_t first = 0;  ///< an id; in a heartbeat, the next one
    std::uint64_t count = 0;
};

/// Sends a feed in MoldUDP64 or PITCH on one or two lines, which lose, repeat and reorder datagrams, and may frame
/// the messages differently. It may retransmit what they have lost, and begin new sessions. It is no node, so no fault
/// hits it.
class Exchange {
public:
    Exchange(Run& run, Random random, const std::string& topic);

    [[nodiscard]] const IngestConfig& ingest() const { return ingest_; }
    /// How long the ingest may wait at a hole.
    [[nodiscard]] Duration longest_hole() const;
    /// Returns null unless it has sent these bytes, or they are such a datagram without its first messages.
    [[nodiscard]] const Datagram* find(std::string_view bytes) const;
    /// The id of a session's message with the exchange's number `number`.
    [[nodiscard]] std::uint64_t id_of(std::uint64_t session, std::uint64_t number) const;

    std::vector<Flow*> flows;  ///< they get the ids that any line has carried

private:
    void send_burst();
    [[nodiscard]] std::vector<Datagram> frame(std::uint64_t first, std::uint64_t end);
    void send_on(const std::string& line, std::vector<Datagram> datagrams);
    [[nodiscard]] std::string encode(const Datagram& datagram) const;

    Run& run_;
    Random random_;
    IngestConfig ingest_;
    std::uint64_t loss_percent_;
    bool frames_lines_differently_ = false;
    std::vector<std::uint64_t> first_ids_ = {1};  ///< by session
    std::uint64_t next_id_ = 1;
    std::map<std::string, Datagram, std::less<>> sent_;
};

}  // namespace bowline::mixed
