#pragma once

#include <string_view>

#include "topics/replicas/context.hpp"
#include "topics/replicas/submit/terms.hpp"
#include "topics/subscribe/leader_watch.hpp"

namespace bowline::topics::replicas {

/// Whether a submitter may submit. It tells the application of a denial only once, until a leader has resumed it.
class SubmitterAccess {
public:
    SubmitterAccess(Context& node, const topics::Topic& log, const Terms& terms)
        : node_(node), log_(log), terms_(terms) {}

    /// Whether this node's rules let it submit to that leader.
    [[nodiscard]] bool may_use(PeerIndex peer) const;
    [[nodiscard]] bool is_denied() const { return is_denied_; }
    [[nodiscard]] LeaderWatch::Audience audience() const;
    /// Has `watch` say so if this node's rules do not let that leader be a replica of the topic.
    void warn_if_excluded(PeerIndex leader, LeaderWatch& watch) const;

    /// That node's rules forbid it.
    void deny(PeerIndex decider);
    /// That replica does not know its terms.
    void deny_for_old_replica(std::string_view replica);
    void on_resumed() { is_denied_ = false; }

private:
    Context& node_;
    const topics::Topic& log_;
    const Terms& terms_;
    bool is_denied_ = false;
};

}  // namespace bowline::topics::replicas
