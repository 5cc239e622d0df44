#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "bowline/testing.hpp"
#include "tests/network/cases.hpp"
#include "tests/network/program.hpp"

namespace bowline::network {

constexpr std::uint64_t kMbit = 1'000'000;
constexpr std::uint64_t kGbit = 1000 * kMbit;

enum class Service : std::uint8_t {
    unicast,     ///< a1, a2 and so on send to b1
    topic,       ///< a1 publishes to b1, b2 and so on
    multicast,   ///< the same, by multicast
    replicated,  ///< a1 submits to r1, r2 and r3, of which r1 leads, and reads the topic
};

/// A packet passes its sender's card, then its receiver's port of the switch, and then the path.
struct Layout {
    Run run = {};
    Service service = Service::unicast;
    std::size_t fan = 1;  ///< how many send by unicast, or subscribe
    std::size_t message_bytes = 64;
    Duration round_trip = 200us;
    double loss = 0;                  ///< on the path, in each direction
    Duration reordering = {};         ///< the path delays each packet by up to this
    std::uint64_t card = 10 * kGbit;  ///< it never drops a packet
    std::uint64_t port = 0;           ///< 0: no bottleneck
    std::uint64_t buffer_bytes = 4'000'000;
    std::uint64_t burst_bytes = 0;  ///< without a buffer, the port is a policer
    Duration jitter = {};           ///< the port delays each packet by up to this, and keeps their order
    bool has_archive = false;       ///< a1 has a topic with a journal, for fill_archive()
    std::map<std::string, std::string> settings = {};  ///< of all nodes
    bool has_rival = false;             ///< a2 heeds only loss, and halves its window at each one, as TCP Reno does
    std::size_t journaled_history = 0;  ///< not 0: a1's topic has a journal, and so many bytes of history
};

/// Real engines in a world, which send messages and time them. It fails the test if a message comes out of order.
class Experiment {
public:
    /// Returns once all nodes have met. Nothing is sent yet.
    explicit Experiment(const Layout& layout);

    /// From now on, each sender has so many messages a second, at random times.
    void send_at_rate(double rate);
    /// From now on, each sender sends as fast as it can.
    void flood();
    /// Each sender has so many messages at once.
    void send_burst(std::size_t count);
    /// Stores about so many bytes in a1's archive.
    void fill_archive(std::size_t bytes);
    /// b1 reads the archive from its beginning.
    void begin_replay();
    /// r1 saves a snapshot, which the other replicas then fetch.
    void save_snapshot(std::size_t bytes);

    void run_for(Duration time) { world.run_for(time); }
    /// Fails the test if the condition is still false after ten seconds.
    void run_until(const std::function<bool()>& condition);
    /// Loses all packets in that direction for that time.
    void cut_for(const std::string& from, const std::string& to, Duration time);
    void set_loss(double share);
    void set_round_trip(Duration round_trip);

    /// The tally covers only the messages that are due from now on.
    void begin_measuring() { tally_.begin(world.elapsed()); }
    /// Measures for that time, and then finishes.
    const Tally& measure(Duration time);
    /// Ends the sending, and waits until each message has arrived or is reported as missed.
    const Tally& finish();
    /// Runs for that time, and returns the Mbit/s of payload that have arrived meanwhile.
    double goodput_in(Duration time);

    [[nodiscard]] const Tally& tally() const { return tally_; }
    [[nodiscard]] Program& operator[](const std::string& node) { return *nodes_.at(node); }
    [[nodiscard]] std::uint64_t counter(const std::string& node, const std::string& name) const;

private:
    [[nodiscard]] Config config_of(const std::string& name) const;
    void start(const std::string& name);
    void slow_down_links();

    Layout layout_;
    std::vector<std::string> senders_;
    std::vector<std::string> others_;  ///< the receivers, or the replicas
    Tally tally_;

public:
    testing::World world;  ///< its programs use the tally

private:
    std::map<std::string, testing::Node<Program>> nodes_;
};

}  // namespace bowline::network
