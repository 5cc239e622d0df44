#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "dataplane/bond/choice.hpp"
#include "dataplane/bond/frames.hpp"
#include "dataplane/bond/settings.hpp"
#include "dataplane/bond/survey.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/ethernet.hpp"

namespace bowline::dataplane::bond {

/// Makes the frames that a Choice asks for, and reads the answers. It learns the node's addresses and its neighbours
/// from the ARP and neighbour discovery that pass the bond, so it serves `bowline share` as it serves a node.
///
/// Pure; one thread at a time. Safe on any frame.
class Monitor {
public:
    struct Link {
        bool is_up = false;
        protocol::wire::MacAddress mac;
    };

    /// `vlan` is that of the beacons until the node has sent something, or kNoVlan.
    Monitor(const Settings& settings, std::uint16_t vlan);

    void follow_links(protocol::Time now, std::array<Link, kMembers> links);
    /// See Choice::begin_round().
    void begin_round(protocol::Time now, std::array<bool, kMembers> is_overrun);
    void on_frame(const Frame& frame);
    /// The address is no longer ours.
    void release(protocol::wire::IpAddress ip);
    [[nodiscard]] std::vector<Frame> take_frames() { return std::exchange(frames_, {}); }

    [[nodiscard]] Choice& choice() { return choice_; }
    /// Whether the node's address is, as far as we know, one of that member's network.
    [[nodiscard]] bool is_at_home(Member member) const;

private:
    struct Claim {
        protocol::wire::IpAddress ip;
        std::uint16_t vlan = protocol::wire::kNoVlan;
    };

    void on_sent(const protocol::wire::Arp& arp, std::uint16_t vlan);
    void on_received(Member at, const protocol::wire::Arp& arp, const protocol::wire::ParsedFrame& frame);
    /// Moves it to the front, and adds it if need be.
    void note_heard(const Target& target);
    void make_room_for_target();
    void ask(const Choice::Question& question);
    void continue_survey(protocol::Time now);
    void drop_survey();
    void ask(Member through, const Target& target, protocol::wire::MacAddress to);
    void announce();
    void send(Member through, const protocol::wire::Arp& arp, protocol::wire::MacAddress to, std::uint16_t vlan);

    Choice choice_;
    std::uint16_t vlan_;
    Member presumed_home_;
    std::uint32_t patience_;  ///< rounds
    std::array<protocol::wire::MacAddress, kMembers> macs_;
    std::array<bool, kMembers> is_proved_home_{};
    std::array<bool, kMembers> was_usable_{};
    std::vector<Claim> claims_;
    std::vector<Target> targets_;  ///< the one that was heard last comes first
    std::array<std::size_t, kMembers> turns_{};
    std::optional<Survey> survey_;
    std::vector<Frame> frames_;
};

}  // namespace bowline::dataplane::bond
