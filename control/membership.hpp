#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "control/controller.hpp"
#include "control/member_entry.hpp"

namespace bowline::control {

/// Decides who the peers are, from a list of entries that may be stale or wrong. The list says who exists, and the
/// controller says who answers. Names, addresses and keys go, in this order, to:
///
///  1. this node and its configured peers;
///  2. peers that answer, whatever the list says;
///  3. the list's entries, the one written last first;
///  4. unlisted peers that have been silent for less than `linger`.
///
/// Whoever KeyTrust shuts out gets nothing, even if it answers.
///
/// Owner: the control thread. Sans-IO.
class Membership {
public:
    /// Returns the controller's index for a name, reserving one if need be, or kNoPeer if none is left.
    using SlotOf = std::function<dataplane::PeerIndex(const std::string& name)>;

    static constexpr const char* kNoRoom =
        "there is no room: all peer slots are in use; stop another member, or raise `peers_max` and restart";

    struct Member {
        MemberEntry entry;
        dataplane::PeerIndex peer = dataplane::kNoPeer;
        bool listed = false;
        bool is_known_full = false;  ///< the log has said that it has no slot for this node
    };
    struct Refusal {
        MemberEntry entry;
        std::string reason;
        protocol::Time since;
    };
    using Members = std::map<std::string, Member>;
    using Refusals = std::map<std::string, Refusal>;

    /// Before the controller starts. The controller must outlive this object.
    Membership(Controller& controller, std::span<const PeerSpec> configured, protocol::Duration linger, SlotOf slot_of,
               LogSink log);

    void set_entries(std::vector<MemberEntry> entries);
    /// A slot has become free.
    void on_room() { due_at_ = lacks_room() ? protocol::Time() : due_at_; }
    /// Whether a member is refused for lack of a slot.
    [[nodiscard]] bool lacks_room() const;
    /// When decide() is due. Depends on the controller's state.
    [[nodiscard]] protocol::Time next_deadline() const;
    /// Tells the controller of revoked keys. The caller passes the result to Controller::change_peers() at once.
    [[nodiscard]] std::vector<PeerChange> decide(protocol::Time now);

    /// By name, without the configured peers.
    [[nodiscard]] const Members& members() const { return members_; }
    [[nodiscard]] const Refusals& refusals() const { return refusals_; }

private:
    /// A listed entry whose successor has answered. It is ignored until it is written again, or until it has outlasted
    /// `linger`, in which the entry of a dead process expires.
    struct Superseded {
        MemberEntry entry;
        protocol::Time until;
    };
    /// The outcome of decide() as it takes shape.
    struct Plan {
        Members members;
        Refusals refusals;
        std::map<protocol::wire::UdpAddress, std::string> holders;
        std::map<protocol::KeyBytes, std::string> key_holders{};
        std::set<std::string> shut_out{};  ///< refused for their key
    };

    bool add(const Member& member, Plan& plan) const;
    void remove(const std::string& name, Plan& plan) const;
    void refuse(protocol::Time now, const MemberEntry& entry, const std::string& reason, Plan& plan) const;
    [[nodiscard]] std::optional<protocol::PublicKey> key_of(const MemberEntry& entry) const;
    [[nodiscard]] std::string objection_to_key(const MemberEntry& entry, const Plan& plan) const;
    void consider(protocol::Time now, const MemberEntry& entry, Plan& plan);
    [[nodiscard]] std::string objection_to(const MemberEntry& entry, const Plan& plan) const;
    void warn_of_full_members(protocol::Time now, Plan& plan);
    [[nodiscard]] std::vector<PeerChange> changes_for(const Plan& plan) const;
    [[nodiscard]] std::uint64_t controller_version() const;
    void log(LogLevel level, const std::string& text) const;

    Controller& controller_;
    protocol::Duration linger_;
    SlotOf slot_of_;
    LogSink log_;
    std::set<std::string> fixed_names_;  ///< of this node and its configured peers
    std::map<protocol::wire::UdpAddress, std::string> fixed_holders_;

    std::vector<MemberEntry> entries_;                ///< the one written last first
    std::map<std::uint64_t, Superseded> superseded_;  ///< by incarnation
    std::vector<protocol::PublicKey> revoked_;
    Members members_;
    Refusals refusals_;
    std::uint64_t version_seen_ = 0;
    protocol::Time decided_at_;
    protocol::Time due_at_ = protocol::Time::never();
};

}  // namespace bowline::control
