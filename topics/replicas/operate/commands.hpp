#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "topics/replicas/leader/leader.hpp"
#include "topics/replicas/operate/trouble.hpp"

namespace bowline::topics::replicas {

/// Carries out what operators ask of a replica, one command at a time.
class Commands {
public:
    Commands(const LocalReplica& self, const ReplicaSet& set, RecordKeeper& keeper, Repair& repair, Leader& leader,
             Trouble& trouble)
        : self_(self), set_(set), keeper_(keeper), repair_(repair), leader_(leader), trouble_(trouble) {}
    /// The replica that decides for a group carries out its commands.
    void join(Commands& other) { group_.add(other); }

    void take(Time now, std::shared_ptr<Command> command);
    /// `follows`: this replica has a leader.
    void serve(bool follows);
    [[nodiscard]] bool is_idle() const { return command_ == nullptr; }
    [[nodiscard]] bool has_outcome() const { return outcome_.has_value(); }
    /// Tells that to the operator, who then reads the replica's figures.
    void answer();

    void check_invariants() const { BOWLINE_CHECK(command_ == nullptr ? !outcome_ : !command_->is_done); }

private:
    /// These return the refusal, or an empty string once the command is carried out. Nothing while it is under way.
    std::optional<std::string> hand_over(const Command& command, bool follows);
    std::optional<std::string> change_replicas(const Command& command);
    std::optional<std::string> force(bool discards_better_copy);

    const LocalReplica& self_;
    const ReplicaSet& set_;
    RecordKeeper& keeper_;
    Repair& repair_;
    Leader& leader_;
    Trouble& trouble_;
    GroupParts<Commands> group_{*this};
    std::shared_ptr<Command> command_;
    std::optional<std::string> outcome_;
    Time command_until_;
    bool awaits_join_ = false;          ///< of the follower that is to take over
    std::uint64_t begun_in_epoch_ = 0;  ///< not 0: the command is under way, and began in this epoch
};

}  // namespace bowline::topics::replicas
