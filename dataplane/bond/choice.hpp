#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "dataplane/bond/settings.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::bond {

enum class Path : std::uint8_t {
    unknown,  ///< not probed, or not for long enough
    up,
    down,
    suspect,  ///< one of the two is down, and no neighbour tells which
};

/// Decides which member of a bond is active (docs/PROTOCOL.md, "Bonds").
///
/// In each round the members send each other a beacon. While both arrive, both paths work, and nobody else is asked.
/// Otherwise neighbours are asked through the active member, and if they stay silent, through the backup. Silence never
/// causes a switch-over: that takes an answer on the backup. If the members do not hear each other at all, each may
/// reach some of the neighbours, and a Survey compares them.
///
/// Pure; one thread at a time.
class Choice {
public:
    enum class Cause : std::uint8_t { link, path, reach, preference, order };
    struct Question {
        Member through = 0;
        bool is_repeated = false;  ///< the previous one got no answer
        bool is_wide = false;      ///< several neighbours are asked
    };

    explicit Choice(const Settings& settings);

    /// Call it often: it also ends the up-delay.
    void follow_links(protocol::Time now, std::array<bool, kMembers> links);
    [[nodiscard]] bool is_round_due(protocol::Time now) const { return probes() && now >= round_at_; }
    /// Ends the previous round, whose frames must have left. The caller sends the beacons, and the question if there is
    /// one. `is_overrun`: the member has dropped frames itself since then, so that its silence means nothing.
    [[nodiscard]] std::optional<Question> begin_round(protocol::Time now, std::array<bool, kMembers> is_overrun);
    void on_beacon(Member at);
    /// Somebody has asked for the node's address there.
    void on_request(Member at);
    void on_answer(Member at);
    /// The members are known not to be on separate networks.
    void note_one_network();

    /// While this holds, the caller's Survey asks the questions of each round.
    [[nodiscard]] bool is_surveying() const { return is_surveying_; }
    void end_survey(protocol::Time now, Member winner);

    /// Makes the member active, and prefers it from now on. False if it is known not to work.
    [[nodiscard]] bool order(Member member);
    /// Makes the member active for as long as it has a link, whatever the probes show. False if it has none.
    [[nodiscard]] bool force(Member member);
    void end_order();

    [[nodiscard]] Member active() const { return active_; }
    /// Of the latest switch-over.
    [[nodiscard]] Cause cause() const { return cause_; }
    [[nodiscard]] std::optional<Member> preferred() const { return ordered_ ? ordered_ : primary_; }
    [[nodiscard]] Path path(Member member) const { return sides_[member].path; }
    /// For operators. Lost beacons are no fault while the members may be on separate networks.
    [[nodiscard]] Path shown_path(Member member) const { return may_be_separate_ ? Path::unknown : path(member); }
    /// Whether no probe may leave through it. The second member may be on an exchange's network, until a beacon or a
    /// request shows otherwise. A proxy's answer there would cut the node off from its peers.
    [[nodiscard]] bool is_spared(Member member) const;
    /// Nothing has shown otherwise for some seconds.
    [[nodiscard]] bool seems_separate() const;
    [[nodiscard]] bool misses_beacons() const { return missed() != 0; }
    /// Neither the backup nor a neighbour answers the active member, and the bond is free to leave it.
    [[nodiscard]] bool seeks_way_out() const { return unanswered_ != 0 && !is_forced(active_); }
    void check_invariants() const;

private:
    struct Side {
        bool has_link = false;
        bool has_heard = false;    ///< a beacon, in this round
        std::uint64_t missed = 0;  ///< rounds in a row without one
        Path path = Path::unknown;
        protocol::Time good_since = protocol::Time::never();
    };

    [[nodiscard]] bool probes() const { return interval_.ns() != 0 && sides_[0].has_link && sides_[1].has_link; }
    [[nodiscard]] std::uint64_t missed() const;
    [[nodiscard]] bool are_apart() const;
    [[nodiscard]] bool is_forced(Member member) const { return is_order_forced_ && ordered_ == member; }
    [[nodiscard]] bool is_survey_due(protocol::Time now) const;
    void start_over(std::array<bool, kMembers> links);
    void end_round(std::array<bool, kMembers> is_overrun);
    [[nodiscard]] Question next_question();
    void set_paths(Path of_active, Path of_backup);
    void switch_to(Member member, Cause cause);
    void forget_questions();

    std::optional<Member> primary_;
    protocol::Duration up_delay_;
    protocol::Duration interval_;
    std::uint32_t missed_max_;
    bool may_be_separate_;
    std::uint64_t rounds_ = 0;
    std::optional<Member> ordered_;
    bool is_order_forced_ = false;
    std::array<Side, kMembers> sides_;
    Member active_;
    Cause cause_ = Cause::link;
    protocol::Time round_at_;
    bool is_in_round_ = false;
    bool awaits_answer_ = false;
    std::uint64_t unanswered_ = 0;  ///< rounds in a row
    bool has_tried_backup_ = false;
    bool is_surveying_ = false;
    protocol::Time survey_at_;
};

}  // namespace bowline::dataplane::bond
