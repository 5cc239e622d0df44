#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "bowline/testing.hpp"
#include "tests/network/cases.hpp"

namespace bowline::network {

/// A message of this size has a packet to itself.
constexpr std::size_t kLargeMessage = 1300;
/// The share of a link's rate that is left for such messages, since each takes 1,404 bytes on the wire.
constexpr double kPayloadShare = 1300.0 / 1404;

/// What the programs of an experiment have seen.
struct Tally {
    /// Forgets all but `outstanding`.
    void begin(Duration now) { *this = {.began = now, .outstanding = outstanding}; }
    /// The time within which that share of the messages has arrived, at one receiver or at all of them. It counts from
    /// when a message was due, and is infinite if one has not arrived.
    [[nodiscard]] double wait_ms(double share, const std::string& receiver = "") const;
    [[nodiscard]] double longest_wait_ms(const std::string& receiver = "") const { return wait_ms(1, receiver); }

    Duration began = {};
    std::int64_t outstanding = 0;  ///< deliveries that are due
    std::uint64_t missed = 0;      ///< those that a gap has reported
    std::uint64_t takeovers = 0;
    std::map<std::string, std::vector<Duration>> waits = {};  ///< by receiver
    std::map<std::string, std::uint64_t> messages = {};       ///< by sender, whenever they were due
};

/// A node's program. Each of its messages carries the time at which it was due.
struct Program {
    static constexpr const char* kLive = "live";
    static constexpr const char* kArchive = "archive";

    void step();
    /// Sends what is due. The test calls it after a change, which also ends the program's wait.
    void send();
    void add_message(Duration time);
    void on_message(const Message& message);
    void on_event(const Event& event);

    testing::World& world;
    Engine& engine;
    Tally& tally;
    std::string name;
    std::vector<std::byte> bytes;
    std::int64_t readers = 1;  ///< of each of its messages

    Peer peer = {};  ///< it sends to this, or else to the topic
    Publisher topic = {};
    double rate = 0;
    Duration next_due = {};
    bool floods = false;
    std::deque<Duration> due = {};

    Publisher archive = {};
    std::size_t to_archive = 0;  ///< messages
    std::size_t replayed = 0;

    std::map<std::string, std::uint64_t> last_numbers = {};  ///< by sender
};

}  // namespace bowline::network
