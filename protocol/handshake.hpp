#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "protocol/inspector.hpp"
#include "protocol/named_enum.hpp"
#include "protocol/random.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/control_body.hpp"
#include "protocol/wire/header.hpp"

namespace bowline::protocol {

// clang-format off
/// Why a HELLO, HELLO_ACK, HELLO_DONE or confirmation had no effect. Each kind has its own counter.
BOWLINE_NAMED_ENUM(HandshakeRefusal, std::uint8_t,
    none,                ///< accepted
    own_name,            ///< the sender has our name: a reflection, or a second node with that name
    wrong_name,          ///< sender or recipient is not a party to this handshake
    bad_parameters,      ///< tag 0, nonce 0, or packets too small to carry the protocol
    dead_incarnation,    ///< from a process replaced by a verified later one
    other_incarnation,   ///< a handshake with a different process has just begun
    old_nonce,           ///< from a handshake older than the latest known
    duplicate,           ///< repeats a handshake that is complete and in use
    simultaneous,        ///< both sides sent HELLO: ours wins and is retransmitted
    wrong_nonce,         ///< matches none of our open handshakes
    stale_confirmation,  ///< for an association that is no longer expected
    stopped,             ///< after stop()
)
// clang-format on
inline constexpr std::size_t kHandshakeRefusals = static_cast<std::size_t>(HandshakeRefusal::stopped) + 1;

/// The parameters a node advertises to every peer.
struct OwnTerms {
    wire::NodeName name;
    std::uint64_t incarnation = 0;
    std::uint16_t max_packet = 0;  ///< largest UDP payload we accept, bytes
    std::uint32_t ack_delay_us = 0;
    std::uint32_t message_max = 0;  ///< longest message we accept, bytes
    bool advertises = false;        ///< see wire::kAdvertises
    bool takes_padding = false;     ///< see wire::kFeaturePadding
};

/// One end's record of an association.
struct Agreement {
    std::uint64_t local_nonce = 0;
    std::uint32_t local_tag = 0;
    std::uint16_t local_slot = 0;
    bool initiator = false;  ///< we sent the HELLO
    Duration rtt;            ///< HELLO to HELLO_ACK; initiator only, if not retransmitted (Karn); 0: unmeasured
    wire::HelloTerms peer;   ///< as advertised: incarnation, tag, slot, sizes, stream, memory
};

/// The three-way handshake with one peer (§4 of docs/PROTOCOL.md).
///
///     initiator                                  responder
///     HELLO(nonce a, tag, slot)          ->      a candidate beside what is in use: `expect`
///     in use at once: `associate`        <-      HELLO_ACK(nonce b, echo a, tag, slot)
///     HELLO_DONE(a, b), or data          ->      the candidate is in use: on_confirmed()
///
/// Why it is safe:
///  - A HELLO alone starts at most one candidate. The current association is replaced only when the sender
///    proves that it is alive, by echoing a fresh nonce or using a fresh tag.
///  - An incarnation's nonces increase (upper half: a counter; lower half: random), so a copy of an earlier
///    HELLO is recognized. Incarnations replaced by a verified later one are remembered.
///  - A replaced incarnation may return once its successor is gone. It is told that its stream was dropped, so that it
///    does not repeat messages that were delivered.
///  - When both sides send HELLO, the smaller name wins. The loser answers and holds back its own for a
///    while. The winner retransmits as soon as the loser's HELLO arrives, so losing either causes no stall.
///
/// Owner: the control thread. Sans-IO, no allocation. The caller drains poll_action() after every call, and
/// poll_transmit() as soon as it can send frames. Only the newest packet is kept pending, and it is timestamped when
/// polled.
class Handshake {
public:
    /// Retransmission interval for HELLO and HELLO_ACK: twice the RTT, at least kRetryMin, doubling up to kRetryMax. A
    /// retransmission yields no sample, so kRetryMin is also the longest RTT the first handshake can measure. On slower
    /// paths the initial timeout (10 ms) is short enough relative to the RTT.
    static constexpr Duration kRetryMin = Duration::ms(5);
    static constexpr Duration kRetryMax = Duration::s(1);
    /// How long a new candidate is protected from another incarnation's HELLO and from our own yielding HELLO.
    static constexpr Duration kHold = Duration::ms(50);
    /// greet() retransmits immediately if the last HELLO is at least this old.
    static constexpr Duration kHastenAfter = Duration::ms(100);
    /// An unconfirmed candidate expires if its HELLO is not repeated within this time.
    static constexpr Duration kHalfOpen = Duration::s(1);
    /// Smaller packets cannot hold the header, the extensions and a useful frame.
    static constexpr std::uint16_t kPacketBytesMin = 256;

    static constexpr std::size_t kDeadRemembered = 4;

    /// What is still known of a peer that has no association, and so no longer needs its slots (R47).
    struct History {
        std::uint64_t incarnation = 0;  ///< the one verified last, if `has_met`
        std::uint64_t nonce = 0;
        std::array<std::uint64_t, kDeadRemembered> dead{};
        std::uint32_t nonce_count = 0;
        std::uint8_t dead_count = 0;
        bool has_met = false;
        bool has_returned = false;
    };

    /// Our slots for this peer are `slot_base` and the next. `own` and `random` must outlive the handshake.
    Handshake(const OwnTerms& own, const wire::NodeName& peer_name, std::uint16_t slot_base, Random& random);

    [[nodiscard]] History history() const;
    /// Before any input: goes on where the peer's previous handshake has ended.
    void restore(const History& history);

    // — input —

    /// The peer does not know the tag in use (RESET): greets, or repeats a HELLO_ACK that must have been lost.
    void on_reset(Time now);
    /// Starts a handshake, or speeds up a pending one. The current association stays in use.
    void greet(Time now) { greet_after(now, Duration()); }
    /// Like greet(), but waits at least `delay`.
    void greet_after(Time now, Duration delay);
    /// Lets a HELLO of the peer go first, whatever the names, if ours has never been sent. on_deadline() undoes it.
    void give_way(Time now);
    /// Whether the incarnation that was verified last has stopped answering. Until then, its predecessors are refused.
    void set_peer_gone(bool is_gone) { is_peer_gone_ = is_gone; }
    HandshakeRefusal on_hello(Time now, const wire::Hello& hello);
    HandshakeRefusal on_hello_ack(Time now, const wire::Hello& hello);
    /// `tag` comes from the packet header.
    HandshakeRefusal on_hello_done(Time now, std::uint32_t tag, const wire::HelloDone& done);
    /// A packet with the expected tag has arrived, so that association is now in use.
    HandshakeRefusal on_confirmed(Time now, std::uint32_t local_tag);
    void on_deadline(Time now);
    /// The current association has ended (the peer is silent or has stopped). Also drops any candidate, in case the
    /// worker has just confirmed it.
    void on_dissociated();
    /// Like on_dissociated(), when our memory of the peer has also been dropped. Cancels any outstanding HELLO, since
    /// it advertised that memory. greet() starts a new one.
    void on_forgotten();
    /// Starts no more handshakes. A candidate that would replace the association stays, since the peer may use it.
    void stop();

    // — output —

    struct Action {
        enum class Kind : std::uint8_t {
            cancel,     ///< drop the expected association
            associate,  ///< use immediately
            expect,     ///< use once a packet with its tag arrives
        };
        Kind kind = Kind::cancel;
        Agreement agreement;  ///< for associate and expect
    };
    /// Pops the next action, in order. Returns false if there is none.
    [[nodiscard]] bool poll_action(Action& action);

    struct Outgoing {
        wire::Type type = wire::Type::hello;
        std::uint16_t slot = 0;  ///< the receiver's slot, for the header; 0 in a HELLO
        std::uint32_t tag = 0;
        wire::Hello hello;     ///< for HELLO and HELLO_ACK; the worker fills in window, stream and memory
        wire::HelloDone done;  ///< for HELLO_DONE
    };
    /// True if a packet is waiting to be sent.
    [[nodiscard]] bool has_transmit() const { return done_due_ || answer_due_ || hello_due_; }
    /// Pops one packet, to be sent at `now`. Returns false if there is none.
    [[nodiscard]] bool poll_transmit(Time now, Outgoing& out);
    /// Greets, and pops the HELLO without waiting for its timer. Returns false while the peer's own is being answered.
    [[nodiscard]] bool greet_now(Time now, Outgoing& out);

    /// When to call on_deadline() next.
    [[nodiscard]] Time next_deadline() const;

    // — state —

    [[nodiscard]] const wire::NodeName& peer_name() const { return peer_name_; }
    [[nodiscard]] bool in_use() const { return live_.has_value(); }
    /// Requires in_use().
    [[nodiscard]] const Agreement& agreement() const { return *live_; }
    [[nodiscard]] bool greeting() const { return greeting_.active; }
    [[nodiscard]] bool half_open() const { return candidate_.has_value(); }
    /// Whether the incarnation that was verified last had been replaced before.
    [[nodiscard]] bool has_returned() const { return has_returned_; }

    void check_invariants() const;

private:
    friend struct bowline::Inspector;
    /// Our own unanswered HELLO.
    struct Greeting {
        bool active = false;
        bool renew = false;            ///< yielded: the next HELLO needs a nonce above any sent since
        bool greets_returned = false;  ///< the HELLO with this nonce has kGreetsReturned
        std::uint64_t nonce = 0;
        std::uint32_t tag = 0;
        std::uint32_t sent = 0;
        Time last_sent;
        Time next_at = Time::never();
    };
    /// A HELLO from the peer, answered but not yet confirmed.
    struct Candidate {
        Agreement agreement;
        Time begun;
        Time expires;
        std::uint32_t sent = 0;
        Time next_at = Time::never();
    };

    [[nodiscard]] HandshakeRefusal check_hello(const wire::Hello& hello) const;
    [[nodiscard]] HandshakeRefusal check_history(Time now, const wire::Hello& hello) const;
    [[nodiscard]] bool is_dead(std::uint64_t incarnation) const;
    [[nodiscard]] bool was_replaced(const wire::HelloTerms& peer) const;
    [[nodiscard]] bool keeps_greeting() const;
    [[nodiscard]] std::uint64_t fresh_nonce();
    [[nodiscard]] std::uint32_t fresh_tag();
    [[nodiscard]] std::uint16_t free_slot() const;
    [[nodiscard]] Duration retry_after(std::uint32_t sent);
    [[nodiscard]] wire::Hello own_hello(std::uint64_t nonce, std::uint32_t tag, bool greets_returned) const;
    void renew_greeting();
    void hasten(Time now, Duration not_within);
    void begin_candidate(Time now, const wire::Hello& hello);
    void drop_candidate();
    void settle(const Agreement& agreement);
    void take_hello(Time now, Outgoing& out);
    void take_answer(Time now, Outgoing& out);
    void take_done(Outgoing& out);

    const OwnTerms* own_;
    Random* random_;
    wire::NodeName peer_name_;
    std::uint16_t slot_base_;
    std::uint16_t last_slot_;  ///< slot of the latest established association
    std::uint32_t nonce_count_ = 0;

    std::optional<Agreement> live_;
    Greeting greeting_;
    std::optional<Candidate> candidate_;
    std::optional<Agreement> superseded_;  ///< the previous candidate, whose confirmation may still arrive

    // Verified facts about the peer, which outlive associations.
    std::optional<std::uint64_t> verified_incarnation_;
    std::uint64_t verified_nonce_ = 0;                   ///< HELLO nonces up to this one are stale
    std::array<std::uint64_t, kDeadRemembered> dead_{};  ///< dead incarnations, the latest first

    Duration rtt_;
    std::uint8_t dead_count_ = 0;  ///< entries of dead_ in use
    bool stopped_ = false;
    bool is_peer_gone_ = false;
    bool has_returned_ = false;

    bool cancel_due_ = false;
    bool associate_due_ = false;
    bool expect_due_ = false;
    bool hello_due_ = false;
    bool answer_due_ = false;
    bool done_due_ = false;
};

}  // namespace bowline::protocol
