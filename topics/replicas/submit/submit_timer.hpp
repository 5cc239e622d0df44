#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include <fmt/format.h>

#include "topics/replicas/context.hpp"
#include "topics/replicas/figures.hpp"

namespace bowline::topics::replicas {

/// Counts how long a submitter's timed messages take from the send to the commit, and warns of a slow one.
class SubmitTimer {
public:
    [[nodiscard]] const CommitTimes& times() const { return times_; }

    /// Of the message that the gate of `log` has timed. `leader`: nullopt if it has none.
    void on_commit(Context& node, const topics::Topic& log, std::optional<PeerIndex> leader) {
        const Duration taken = node.clock.now() - log.gate.timed_at();
        times_.record(static_cast<std::uint64_t>(std::max<std::int64_t>(taken.ns(), 0)));
        if (taken >= kSlowCommit) [[unlikely]] {
            warn(node, log, leader, taken);
        }
    }

private:
    [[gnu::noinline, gnu::cold]] void warn(Context& node, const topics::Topic& log, std::optional<PeerIndex> leader,
                                           Duration taken) {
        if (const Time now = log.gate.timed_at() + taken; next_warning_at_ <= now) {
            next_warning_at_ = now + kSlowCommitWarningsEvery;
            node.warn(log.name,
                      fmt::format(
                          "submission {} has waited {} ms for its commit; the diagnostic log of {} says for whom",
                          log.gate.timed_number(), taken.ns() / 1'000'000,
                          leader ? fmt::format("'{}' or of an earlier leader", node.name_of(*leader)) : "the leader"));
        }
    }

    CommitTimes times_;
    Time next_warning_at_;
};

}  // namespace bowline::topics::replicas
