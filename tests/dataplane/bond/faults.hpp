#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "network.hpp"

namespace bowline::dataplane::bond::test {

/// Random faults of the first host's network, one after the other, and the promises for each.
class Faults {
public:
    explicit Faults(std::uint64_t seed)
        : random_(seed),
          settings_{.primary = random_.below(2) == 0 ? std::optional(pick()) : std::nullopt,
                    .up_delay = Duration::s(2),
                    .may_be_separate = seed % 4 < 2},
          network_(settings_, seed) {}

    /// Returns the first broken promise, or nothing.
    std::string run() {
        if (settings_.may_be_separate && !settings_.primary) {
            pick() == 0 ? begin_on_separate_networks() : begin_on_a_dead_path();
        }
        heal();
        for (int fault = 0; fault < 8; ++fault) {
            constexpr std::array kFaults = {&Faults::kill_port, &Faults::kill_port_in_silence, &Faults::kill_switch,
                                            &Faults::silence_peer, &Faults::overrun};
            (this->*kFaults[random_.below(kFaults.size())])();
            heal();
        }
        expect(own_.most_arp_in_a_second < 15, "it stays below the switches' limit on ARP");
        return broken_;
    }

private:
    Member pick() { return static_cast<Member>(random_.below(2)); }
    Network::Port dead_port() {
        const std::uint64_t way = random_.below(4);
        return {.has_link = way != 3, .sends = way == 0, .receives = way == 1};
    }
    void expect(bool holds, const char* promise) { broken_ = holds || !broken_.empty() ? broken_ : promise; }
    /// Returns the switch-overs meanwhile.
    std::uint64_t wait_ms(std::uint64_t ms) {
        const std::uint64_t before = own_.switch_overs;
        network_.run_for(Duration::ms(static_cast<std::int64_t>(ms)));
        return own_.switch_overs - before;
    }
    Path path(Member member) { return own_.monitor.choice().shown_path(member); }

    void expect_left(Member dead, std::uint64_t within_ms) {
        expect(wait_ms(within_ms) <= 1 && own_.active != dead, "a dead path is left in time");
        expect(wait_ms(100 + random_.below(4000)) == 0, "it stays away from a dead path");
        expect(!own_.ports[dead].has_link || path(dead) == Path::down, "a dead backup is shown");
    }
    void begin_on_separate_networks() {
        own_.ports[1].is_at_exchange = true;
        for (const bool runs : {false, true, false, true}) {
            peer_.runs = runs;
            expect(wait_ms(1000 + random_.below(5000)) == 0,
                   "a silent peer does not move it to the exchange's network");
            network_.ask_for_first_host();
        }
        expect(network_.frames_to_exchange == 0 && own_.questions == 0, "neither the exchange nor a peer gets probes");
        network_.has_proxy = false;
        for (const bool has_link : {false, true}) {
            own_.ports[0].has_link = has_link;
            expect(wait_ms(1000) == 1, "it leaves its own network only while the link is down");
        }
        expect(path(0) == Path::unknown && path(1) == Path::unknown, "separate networks are not shown as a fault");
    }
    void begin_on_a_dead_path() {
        own_.ports[0] = {.sends = false, .receives = pick() == 0};
        wait_ms(random_.below(5000));
        network_.ask_for_first_host();
        expect_left(0, 300);
    }
    void kill_port() {
        const Member dead = pick();
        own_.ports[dead] = dead_port();
        expect_left(dead, 300);
    }
    void kill_port_in_silence() {
        const Member dead = pick();
        own_.ports[dead] = dead_port();
        own_.ports[dead].has_link = true;
        peer_.runs = false;
        expect(wait_ms(1000 + random_.below(3000)) == 0, "silence causes no switch-over");
        expect(path(dead) == Path::suspect, "a fault is shown without a neighbour");
        peer_.runs = true;
        expect_left(dead, 1600);
    }
    void kill_switch() {
        own_.ports[own_.active] = peer_.ports[peer_.active] = {.sends = false, .receives = false};
        expect_left(own_.active, 400);
    }
    void silence_peer() {
        network_.passes_beacons = pick() == 0;
        const std::uint64_t questions = own_.questions;
        for (const bool runs : {true, false, true, false, true}) {
            peer_.runs = runs;
            expect(wait_ms(500 + random_.below(5000)) == 0, "a silent peer causes no switch-over");
        }
        expect(!network_.passes_beacons || own_.questions == questions, "a sound bond asks nobody");
    }
    void overrun() {
        own_.ports[own_.active].is_overrun = true;
        expect(wait_ms(random_.below(2000)) == 0, "overload causes no switch-over");
    }
    void heal() {
        own_.ports = peer_.ports = {};
        network_.passes_beacons = true;
        expect(wait_ms(1990) == 0, "it waits for the up-delay");
        expect(path(0) == Path::up && path(1) == Path::up, "a path that is back is shown");
        const Member wanted = settings_.primary.value_or(own_.active);
        expect(wait_ms(700 + random_.below(100)) <= 1 && own_.active == wanted, "it goes back only to a primary");
    }

    protocol::Random random_;
    Settings settings_;
    Network network_;
    Network::Host& own_ = network_.hosts[0];
    Network::Host& peer_ = network_.hosts[1];
    std::string broken_;
};

/// The first host has many neighbours, and its members' switches lose each other.
class Partitions {
public:
    explicit Partitions(std::uint64_t seed) : random_(seed), network_({}, seed) { network_.hosts[1].runs = false; }

    /// Returns the first broken promise, or nothing.
    std::string run() {
        const bool is_crowded = random_.below(4) == 0;
        network_.neighbours.resize(is_crowded ? 20 + random_.below(100) : 2 + random_.below(13));
        wait_ms(is_crowded ? 20'000 : 3000);
        expect(std::ranges::all_of(network_.neighbours, &Network::Neighbour::has_answered), "every peer is asked");
        is_crowded ? crowd() : split();
        expect(own_.most_arp_in_a_second < 15, "it stays below the switches' limit on ARP");
        return broken_;
    }

private:
    void expect(bool holds, const char* promise) { broken_ = holds || !broken_.empty() ? broken_ : promise; }
    /// Returns the switch-overs meanwhile.
    std::uint64_t wait_ms(std::uint64_t ms) {
        const std::uint64_t before = own_.switch_overs;
        network_.run_for(Duration::ms(static_cast<std::int64_t>(ms)));
        return own_.switch_overs - before;
    }
    [[nodiscard]] bool is_known_to_all_in_reach() const {
        return std::ranges::all_of(network_.neighbours, [this](const Network::Neighbour& it) {
            return !it.runs || (it.part != own_.ports[own_.active].part && it.part != Network::Neighbour::kEveryPart) ||
                   it.sends_to == own_.active;
        });
    }
    [[nodiscard]] auto reach_of(Member member) const {
        return std::ranges::count(network_.neighbours, own_.ports[member].part, &Network::Neighbour::part);
    }

    /// Half of the peers are absent, and all the others ask at once. Then the active member's path fails.
    void crowd() {
        for (std::size_t i = 0; i < network_.neighbours.size(); i += 2) {
            network_.neighbours[i] = {.runs = false};
        }
        wait_ms(2000);
        for (std::size_t i = 1; i < network_.neighbours.size(); i += 2) {
            network_.neighbours[i].sends_to.reset();
        }
        for (std::size_t i = 1; i < network_.neighbours.size(); i += 2) {
            network_.ask_for_first_host(2 + i);
        }
        wait_ms(100);
        expect(is_known_to_all_in_reach(), "all who ask learn the address");
        wait_ms(1100 + random_.below(1000));
        own_.ports[own_.active] = {.sends = false, .receives = false};
        expect(wait_ms(400) == 1 && is_known_to_all_in_reach(), "waiting requests do not delay a switch-over");
        expect(wait_ms(10'000) == 0, "it stays away from a dead path");
    }

    void split() {
        own_.ports[random_.below(2)].part = 1;
        for (Network::Neighbour& neighbour : network_.neighbours) {
            neighbour.part = static_cast<int>(random_.below(3)) - 1;
        }
        expect(wait_ms(network_.neighbours.size() <= 4 ? 1000 : 5000) <= 2 &&
                   reach_of(own_.active) >= reach_of(other(own_.active)),
               "it prefers the member that reaches more");
        expect(wait_ms(12'000) == 0, "it stays with that member");

        const Member better = own_.active;
        Choice& choice = own_.monitor.choice();
        expect(!choice.order(other(better)) && choice.force(other(better)), "only a forced order moves it");
        expect(wait_ms(12'000) == 1 && is_known_to_all_in_reach(), "a forced order holds");
        choice.end_order();
        wait_ms(10'000);
        expect(reach_of(own_.active) >= reach_of(other(own_.active)), "it chooses again after an order");
        come_and_go();
    }

    /// Only the members are kept apart, as by isolated ports, while a peer stops and starts.
    void come_and_go() {
        own_.ports = {};
        network_.passes_beacons = false;
        std::ranges::for_each(network_.neighbours, [](Network::Neighbour& it) { it.part = 0; });
        const Choice& choice = own_.monitor.choice();
        const auto wait_until_surveying = [&](bool wanted) {
            for (int step = 0; step < 1000 && choice.is_surveying() != wanted; ++step) {
                wait_ms(10);
            }
        };
        const std::uint64_t before = own_.switch_overs;
        wait_until_surveying(false);
        for (std::uint64_t delay_ms = 30; delay_ms < 200; delay_ms += 40) {
            network_.neighbours.front().runs = false;
            wait_until_surveying(true);
            wait_ms(delay_ms);
            network_.neighbours.front().runs = true;
            wait_until_surveying(false);
            wait_ms(1200);
            expect(is_known_to_all_in_reach(), "a survey leaves nobody sending to the backup");
        }
        expect(own_.switch_overs == before, "a peer that comes back causes no switch-over");
    }

    protocol::Random random_;
    Network network_;
    Network::Host& own_ = network_.hosts[0];
    std::string broken_;
};

inline std::string first_failing_network(std::uint64_t seeds) {
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        for (const std::string& broken : {Faults(seed).run(), Partitions(seed).run()}) {
            if (!broken.empty()) {
                return "seed " + std::to_string(seed) + ": " + broken;
            }
        }
    }
    return {};
}

}  // namespace bowline::dataplane::bond::test
