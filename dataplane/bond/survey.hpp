#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "dataplane/bond/settings.hpp"
#include "protocol/wire/address.hpp"

namespace bowline::dataplane::bond {

/// A host that a bond asks.
struct Target {
    protocol::wire::IpAddress ip;
    protocol::wire::IpAddress asker = {};  ///< the address of ours that it knows
    protocol::wire::MacAddress mac = protocol::wire::MacAddress::broadcast();
    bool is_given = false;     ///< in `arp_ip_target`
    bool is_neighbour = true;  ///< of a given one: the node itself asks for it too
};

/// Finds out which member reaches more, when the two do not reach each other (docs/PROTOCOL.md, "Bonds"). A question
/// through the backup moves its target's entry for the node there. So a target that answers the active member is
/// asked that way only once the backup has shown that it works.
///
/// Pure; one thread at a time.
class Survey {
public:
    struct Question {
        Member through = 0;
        Target target;
    };

    /// Each step waits up to `patience` rounds for its answers.
    Survey(const std::vector<Target>& targets, Member active, std::uint32_t patience);

    [[nodiscard]] std::vector<Question> begin_round();
    void on_answer(Member at, protocol::wire::IpAddress from);

    /// Nothing until it has ended.
    [[nodiscard]] std::optional<Member> winner() const;
    /// Whether some host may now send to that member, although it was not the active one.
    [[nodiscard]] bool has_drawn_traffic_to(Member member) const { return member != active_ && has_drawn_traffic_; }

private:
    enum class Step : std::uint8_t { begun, all_on_active, silent_on_backup, others_on_backup, again_on_active, ended };
    struct Entry {
        Target target;
        std::array<bool, kMembers> has_answered{};
        bool is_awaited = false;
    };

    [[nodiscard]] Member member_of_step() const;
    [[nodiscard]] bool is_asked_in_step(const Entry& entry) const;
    [[nodiscard]] bool has_backup_found_any() const;

    std::vector<Entry> entries_;
    Member active_;
    std::uint32_t patience_;
    Step step_ = Step::begun;
    std::uint32_t rounds_left_ = 0;
    bool has_drawn_traffic_ = false;
};

}  // namespace bowline::dataplane::bond
