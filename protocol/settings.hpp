#pragma once

#include <cstdint>

#include "protocol/security/session.hpp"
#include "protocol/time.hpp"

namespace bowline::protocol {

/// Policy for unacknowledged messages to a peer that a view excludes.
enum class Exclusion : std::uint8_t {
    retain,   ///< keep for `retain_time`; if the peer returns, deliver exactly once
    discard,  ///< abandon immediately and report
};
/// Policy for messages whose delivery is uncertain because the peer, though still alive, had to forget our stream (R5).
enum class OnUncertain : std::uint8_t {
    report,  ///< abandon and report as uncertain
    resend,  ///< retransmit: at-least-once delivery
};
/// Who decides which peers are in view.
enum class ViewSource : std::uint8_t {
    fixed,     ///< "static": the configured peers, while they answer
    external,  ///< the view that the application installs
};

/// How many packets may be in flight.
enum class CongestionAlgorithm : std::uint8_t {
    fixed,  ///< a full window (congestion/fixed.hpp)
    swift,  ///< adapts to a target delay (congestion/swift.hpp)
    /// `swift` if that has a `queue_delay`, and otherwise `fixed`. Only losses from congestion slow it down
    /// (congestion/loss_limit.hpp), and bulk yields (congestion/bulk_window.hpp).
    automatic,
};

/// Parameters of `swift`, named as in the paper (congestion/swift.hpp). `_milli` values are in thousandths.
struct SwiftSettings {
    /// A peer that shares its CPU answers a few time slices late in every round trip, which looks like a queue.
    static constexpr Duration kUdpQueueDelay = Duration::ms(25);

    Duration base_target = Duration::us(50);    ///< target delay for large windows
    Duration fs_range = Duration::us(250);      ///< most that flow-based scaling adds to the target
    std::uint32_t fs_min_cwnd_milli = 100;      ///< window, in packets, at which it adds all of fs_range
    std::uint32_t fs_max_cwnd_milli = 100'000;  ///< window at which it adds nothing
    std::uint32_t ai_milli = 1000;              ///< additive increase, packets per RTT
    std::uint32_t beta_milli = 800;             ///< decrease, as a fraction of the relative excess delay
    std::uint32_t max_mdf_milli = 500;          ///< largest single decrease, as a fraction of the window
    std::uint32_t min_cwnd_milli = 10;          ///< minimum window, packets
    Duration queue_delay{};  ///< if not 0, the target is at least this much above the path's own delay

    bool operator==(const SwiftSettings&) const = default;
};

/// A node's protocol settings, fixed at start-up. The engine fills them in from its configuration, the simulator from a
/// scenario.
struct Settings {
    std::uint32_t window_pkts = 1024;        ///< receive ring size and in-flight limit; a power of two
    std::uint32_t send_queue_pkts = 1024;    ///< packets queued behind the window
    std::uint32_t message_max = 16U << 20U;  ///< bytes
    std::uint32_t ack_every_pkts = 16;       ///< acknowledge after at most this many packets ...
    Duration ack_delay = Duration::us(25);   ///< ... or this long
    Duration rto_min = Duration::us(500);    ///< minimum retransmission timeout (RFC 6298 §2.4 uses 1 s)
    Duration rto_max = Duration::s(1);       ///< maximum timeout after backoff
    Duration give_up = Duration::s(60);      ///< silence after which unacknowledged messages are reported
    Duration expire_after;                   ///< withdraw messages that have not left by this age; 0: never
    Duration heartbeat = Duration::ms(200);
    Duration suspect_after = Duration::s(1);
    ViewSource views = ViewSource::fixed;
    Exclusion exclusion = Exclusion::retain;
    Duration retain_time = Duration::s(10);  ///< how long messages to an excluded peer are kept
    OnUncertain on_uncertain = OnUncertain::report;
    bool holds_after_report = false;  ///< `on_undelivered = hold` (R12)
    CongestionAlgorithm congestion = CongestionAlgorithm::fixed;
    SwiftSettings swift;
    Duration conn_expiry;             ///< close connections idle this long; 0: never
    std::uint64_t initial_seqno = 1;  ///< every stream's first seqno; tests set it near a wrap
    Security security = Security::none;
    Duration rekey_after = Duration::s(600);
    /// A session is renewed when it has sent this much. Four times as much is still within RFC 8446's limit (§5.5).
    std::uint64_t rekey_bytes = std::uint64_t{1} << 36U;
};

}  // namespace bowline::protocol
