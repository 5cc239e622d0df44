#pragma once

// Every time that the workload sets or demands.

#include "tests/mixed/frame/random.hpp"

namespace bowline::mixed {

// The nodes' timeouts. They are shorter than the defaults, so that a run is short.
inline constexpr Duration kHeartbeat = 60ms;
inline constexpr Duration kSuspectAfter = 250ms;
inline constexpr Duration kFailoverAfter = 150ms;
inline constexpr Duration kRtoMax = 100ms;
inline constexpr Duration kEtcdLease = 2s;
inline constexpr Duration kEtcdTimeout = 200ms;
inline constexpr Duration kHoldLimit = 300ms;
inline constexpr Duration kLinger = 200ms;

/// Rule 2: healthy nodes go on this soon after a fault has begun or ended.
inline constexpr Duration kGoOnWithin = 1200ms;
/// Rule 2: whoever is cut off is told this soon. `leader_down` takes a second after the silence is noticed.
inline constexpr Duration kToldWithin = 1600ms;
/// A node that has not reached a leader yet waits five seconds before it says so.
inline constexpr Duration kFirstLeaderWithin = 5s + kToldWithin;

/// Rule 2: after kGoOnWithin, a commit takes no longer than this beside a follower that is not needed.
inline constexpr Duration kCommitBesideFault = 30ms;
/// A replica is in sync again this soon after its fault has ended.
inline constexpr Duration kRejoinWithin = 4 * kFailoverAfter;
/// Without a fault, every replica has a snapshot this soon after it was saved.
inline constexpr Duration kSnapshotSpreadsWithin = 3 * kFailoverAfter;

/// Rule 3 applies from this long after the start of the world.
inline constexpr Duration kStartUp = 600ms;
/// Rule 3 applies again this long after a fault has ended.
inline constexpr Duration kRecovery = kGoOnWithin;
/// `last_end` is a result of FaultHistory::last_end().
constexpr Time recovered_at(Time last_end) { return last_end == Time() ? kStartUp : last_end + kRecovery; }
/// What a path takes for each link besides its delay, and for each write or sync (docs/reference/details/WORLD.md).
inline constexpr Duration kWakeUp = 20us;
inline constexpr Duration kDiskWork = 500us;
/// Rule 3: how long a message may wait. A burst can take several round trips while the windows are small.
constexpr Duration longest_wait(Duration path) { return 5ms + 20 * path; }

// The course of a run.
inline constexpr Time kFaultsBegin = 700ms;
inline constexpr Time kFaultsEnd = 3500ms;
/// Programs send nothing new from now on.
inline constexpr Time kTrafficEnds = kFaultsEnd + kRecovery + 300ms;
/// The run ends when all features are done, and at the latest now.
inline constexpr Time kRunEnds = kTrafficEnds + 2100ms;

}  // namespace bowline::mixed
