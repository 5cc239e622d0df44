#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <utility>

#include "control/member_entry.hpp"
#include "protocol/time.hpp"

namespace bowline::control {

/// Decides about this node's own entry: when to write it, and whether to give way to a rival, which is another entry
/// with the same name, address or key.
///
/// A rival is usually left over from a crash. To tell, a node defends its entry as RFC 5227 defends an address: it
/// writes it again whenever a rival appears. A rival written after our entry was created is therefore alive. A node
/// that peers answer never gives way. Otherwise the later one does. Sans-IO; one thread.
class Registration {
public:
    /// How long a newcomer waits for a rival's defence.
    static constexpr protocol::Duration kDefenceWithin = protocol::Duration::ms(400);

    enum class State : std::uint8_t {
        joining,      ///< talks to nobody yet
        member,       ///< stays so even while its entry is missing
        standing_by,  ///< has given way; joins when no rival is left
    };
    enum class Action : std::uint8_t { none, write, withdraw };
    enum class Peers : std::uint8_t { none, all_silent, some_answer };

    /// After `patience` in a conflict with all peers silent, even the earlier node gives way: it has been replaced.
    Registration(MemberEntry self, protocol::Duration patience) : self_(std::move(self)), patience_(patience) {}

    /// `entries` must reflect the previous action.
    [[nodiscard]] Action decide(protocol::Time now, std::span<const MemberEntry> entries, Peers peers);
    /// Whether time alone may change the decision.
    [[nodiscard]] bool is_waiting() const { return state_ == State::joining || !conflict_.empty(); }

    /// Has the entry written once more. Peers that have met a successor of this process ignore its entry until then.
    void refresh() { is_refresh_due_ = true; }

    void set_full_at(std::uint16_t peers_max) { self_.full_at = peers_max; }
    void set_mac(protocol::wire::MacAddress mac) { self_.mac = mac; }
    void set_public_key(const protocol::PublicKey& key) { self_.public_key = key; }
    [[nodiscard]] const MemberEntry& self() const { return self_; }
    [[nodiscard]] State state() const { return state_; }
    /// What to tell the user of a living rival; empty if there is none.
    [[nodiscard]] const std::string& conflict() const { return conflict_; }

private:
    [[nodiscard]] Action contest(protocol::Time now, const MemberEntry& own, const MemberEntry& rival, Peers peers);

    MemberEntry self_;
    protocol::Duration patience_;
    State state_ = State::joining;
    bool is_refresh_due_ = false;
    std::string conflict_;
    protocol::Time join_at_ = protocol::Time::never();
    protocol::Time give_way_at_ = protocol::Time::never();
};

}  // namespace bowline::control
