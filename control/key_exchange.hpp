#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "control/token_bucket.hpp"
#include "protocol/security/key_message.hpp"
#include "protocol/security/noise.hpp"
#include "protocol/time.hpp"

namespace bowline::control {

/// What all of a node's key exchanges share.
struct KeyTerms {
    std::string name;
    protocol::PrivateKey key;
    protocol::Security level;
    protocol::Duration rekey_after;
    std::uint16_t max_packet;  ///< as in KeyMessage
    protocol::Entropy entropy;
    std::uint64_t first_stamp;  ///< the time of day at the start, in ns. A wrong one only costs a round trip
};

/// Keeps a session with one peer (§10.2 and §10.3 of docs/PROTOCOL.md). It knows nothing of associations or streams.
///
///     initiator                                 responder
///     INIT(stamp, ticket)               ->      may be a replay: RETRY, and nothing changes
///     sends with the new keys           <-      RESPONSE; a candidate beside what is in use
///     any packet under the new keys     ->      on_used(): sends with them too
///
/// An INIT is new if its stamp is above all that the peer has shown. A peer whose clock was set back echoes a ticket
/// instead, which is good once.
///
/// Owner: the control thread. Sans-IO. After any input the caller drains poll_change() and poll_switch(), in this
/// order, and only then sends the reply or poll_init().
class KeyExchange {
public:
    /// How long a replaced session still receives.
    static constexpr protocol::Duration kOverlap = protocol::Duration::s(2);

    enum class Verdict : std::uint8_t {
        taken,
        stale,        ///< a replay, a duplicate, or the loser of a simultaneous start
        too_often,    ///< the peer asks for more X25519 operations than its share
        other_level,  ///< the peer's `security` differs
        no_key,       ///< we have no usable public key for the peer
        wrong_key,    ///< keys or names differ between the two, or it is a forgery
    };
    struct Outcome {
        Verdict verdict = Verdict::taken;
        std::optional<protocol::KeyMessage> reply{};
    };

    /// `index` is our number for the peer. `terms` must outlive the exchange.
    KeyExchange(const KeyTerms& terms, std::string peer_name, std::uint16_t index);
    ~KeyExchange() { protocol::wipe(sessions_); }

    // — input —

    /// A different key ends all sessions at once.
    void set_peer_key(protocol::Time now, const std::optional<protocol::PublicKey>& key);
    /// The key in `terms` has changed. The session stays until it is replaced or expires, which gives the peer's
    /// operator time to follow.
    void on_own_key_changed(protocol::Time now);
    /// A copy of this process may have used every secret in it. The session stops sending, and receives for kOverlap.
    void on_clock_jump(protocol::Time now);
    /// Asks for a new session, unless one is being made.
    void want(protocol::Time now);
    /// There is a new way to the peer, so an unanswered INIT is repeated at once.
    void hasten(protocol::Time now);
    /// Whether the peer has signed the message. It costs one HMAC, and changes nothing in the exchange.
    [[nodiscard]] bool is_from_peer(const protocol::KeyMessage& message) {
        return derive_mac() && mac_->verifies(message);
    }
    [[nodiscard]] Outcome on_message(protocol::Time now, const protocol::KeyMessage& message);
    /// Opens the packet that came behind a RESPONSE. Call it right after on_message() has taken that.
    [[nodiscard]] std::optional<std::vector<std::byte>> open_first(protocol::ByteView envelope);
    /// An authentic packet has arrived in this session.
    void on_used(protocol::Time now, std::uint32_t local_id);
    /// This session has sent its share of bytes.
    void on_worn(protocol::Time now, std::uint32_t local_id);
    void on_deadline(protocol::Time now);

    // — output —

    /// Pops a change to the worker's table: new keys for a place, or none. Keys are handed out once and then forgotten,
    /// so no counter can start again under them.
    [[nodiscard]] bool poll_change(std::size_t& place, protocol::SessionKeys& keys);
    /// Pops the place to send with from now on.
    [[nodiscard]] std::optional<std::size_t> poll_switch();
    /// Pops whether the worker must stop sending. It precedes poll_switch().
    [[nodiscard]] bool poll_halt() { return std::exchange(halt_due_, false); }
    [[nodiscard]] bool has_halt() const { return halt_due_; }
    [[nodiscard]] bool has_init() const { return init_due_; }
    /// Pops the INIT to send at `now`. Returns nullopt if none is due, or for lack of a usable key.
    [[nodiscard]] std::optional<protocol::KeyMessage> poll_init(protocol::Time now, bool wants_hello);
    /// The answer to a packet that the worker has no keys for; nullopt if the session does exist.
    [[nodiscard]] std::optional<protocol::KeyMessage> disown(std::uint32_t local_id);
    [[nodiscard]] protocol::Time next_deadline() const;

    // — state —

    [[nodiscard]] bool has_session() const { return current_ != kNowhere; }
    /// Whether the session in use began with our INIT.
    [[nodiscard]] bool is_initiator() const { return is_initiator_; }
    /// Valid right after an INIT has been taken.
    [[nodiscard]] std::size_t candidate_place() const { return candidate_; }
    [[nodiscard]] bool is_wanted() const { return init_due_ || !init_at_.is_never(); }
    [[nodiscard]] const std::optional<protocol::PublicKey>& peer_key() const { return peer_key_; }
    /// Sessions that have come into use.
    [[nodiscard]] std::uint64_t sessions_made() const { return sessions_made_; }
    void check_invariants() const;

private:
    static constexpr std::size_t kNowhere = protocol::kSessionsPerPeer;

    /// Our own unanswered INIT.
    struct Initiation {
        protocol::NoiseKk noise;
        protocol::KeyMessage message;
    };

    [[nodiscard]] Outcome on_init(protocol::Time now, const protocol::KeyMessage& init);
    [[nodiscard]] Outcome respond(protocol::Time now, const protocol::KeyMessage& init);
    [[nodiscard]] Outcome on_response(protocol::Time now, const protocol::KeyMessage& response);
    [[nodiscard]] Outcome on_retry(const protocol::KeyMessage& retry);

    [[nodiscard]] bool derive_mac();
    [[nodiscard]] protocol::KeyMessage sign(protocol::KeyMessage message) const;
    [[nodiscard]] protocol::NoiseKk begin_noise(protocol::NoiseKk::Role role) const;
    [[nodiscard]] std::uint64_t draw() const;
    [[nodiscard]] std::uint32_t fresh_id() const;
    [[nodiscard]] bool knows(std::uint32_t local_id) const;
    void add_candidate(const protocol::NoiseKk& noise, std::uint32_t local_id, protocol::SessionName remote);
    void promote(protocol::Time now, protocol::NoiseKk::Role role);
    void drop(std::size_t& place);
    void end_initiation();

    const KeyTerms& terms_;
    std::string peer_name_;
    std::uint16_t index_;
    std::optional<protocol::PublicKey> peer_key_;
    std::optional<protocol::PairMac> mac_;
    bool mac_is_derived_ = false;

    std::array<protocol::SessionKeys, protocol::kSessionsPerPeer> sessions_{};
    std::array<bool, protocol::kSessionsPerPeer> changed_{};
    std::size_t previous_ = kNowhere;
    std::size_t current_ = kNowhere;
    std::size_t candidate_ = kNowhere;
    bool is_initiator_ = false;
    bool switch_due_ = false;
    bool halt_due_ = false;
    std::uint64_t sessions_made_ = 0;
    protocol::Time retire_at_;  ///< of `previous_`
    protocol::Time expire_at_;  ///< of `current_`
    protocol::Time renew_at_ = protocol::Time::never();

    std::optional<Initiation> initiation_;
    bool init_due_ = false;
    protocol::Time init_at_ = protocol::Time::never();
    std::uint32_t inits_sent_ = 0;
    std::uint64_t own_stamp_ = terms_.first_stamp;  ///< of our latest INIT

    std::uint64_t peer_stamp_ = 0;   ///< the highest that the peer has shown
    std::uint64_t ticket_ = 0;       ///< admits one INIT whatever its stamp; 0 at first contact
    protocol::KeyMessage response_;  ///< that made the candidate, to be repeated
    TokenBucket work_{protocol::Duration::ms(10), 16};
};

}  // namespace bowline::control
