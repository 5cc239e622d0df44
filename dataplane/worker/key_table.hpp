#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <span>
#include <vector>

#include "dataplane/touch.hpp"
#include "dataplane/worker/pause_guard.hpp"
#include "protocol/mutant.hpp"
#include "protocol/security/aes_gcm.hpp"
#include "protocol/security/replay_window.hpp"
#include "protocol/wire/envelope.hpp"

namespace bowline::dataplane {

struct WorkerConfig;

/// The sessions of one worker's peers: puts packets into envelopes and takes them out (§10.1 of docs/PROTOCOL.md). A
/// peer has one worker, so a session's counter has one writer.
///
/// Owner: the worker. Allocates only on construction.
class KeyTable {
public:
    /// A session stops sending at this multiple of `rekey_bytes`.
    static constexpr std::uint64_t kLimitFactor = 4;

    struct Session {
        std::uint32_t local_id = 0;  ///< 0: the place is empty
        bool use_reported = false;   ///< to control
        bool wear_reported = false;
        protocol::wire::Nonce next;
        std::uint64_t bytes_sent = 0;
        protocol::ReplayWindow window;
        protocol::AesGcm::Key sending;
        protocol::AesGcm::Key receiving;
    };
    enum class Opened : std::uint8_t { yes, replayed, forged };

    /// `config.settings.security` must not be `none`.
    explicit KeyTable(const WorkerConfig& config);

    /// Replaces the session in one of the peer's places. It only receives, until send_with() names it.
    void put(std::uint16_t peer, std::size_t place, const protocol::SessionKeys& keys) {
        Sessions& sessions = *peers_[peer];
        Session& session = sessions.places[place];
        if (sessions.sending == &session) {
            sessions.sending = nullptr;
        }
        protocol::wipe(session);
        if (keys.local_id != 0) {
            session.local_id = keys.local_id;
            session.next.session = keys.remote;
            cipher_.expand(keys.sending, session.sending);
            cipher_.expand(keys.receiving, session.receiving);
            if (keys.first_is_read) {
                session.window.accept(0);
            }
        }
    }
    /// With kSessionsPerPeer for a place, nothing is sent until the next call.
    void send_with(std::uint16_t peer, std::size_t place) {
        peers_[peer]->sending = place == protocol::kSessionsPerPeer ? nullptr : &at(peer, place);
    }
    /// See touch().
    void touch_session(std::uint16_t peer) const {
        touch(*this);
        if (const Session* const session = peers_[peer]->sending) {
            touch(*session);
        }
    }
    /// The place must not be empty.
    [[nodiscard]] Session& at(std::uint16_t peer, std::size_t place) {
        BOWLINE_CHECK(peers_[peer]->places[place].local_id != 0);
        return peers_[peer]->places[place];
    }

    /// The session to send with, or nullptr.
    [[nodiscard]] Session* sending(std::uint16_t peer) { return peers_[peer]->sending; }
    [[nodiscard]] PauseGuard& pause_guard() { return pause_guard_; }
    [[nodiscard]] bool is_spent(const Session& session) const {
        return session.bytes_sent >= kLimitFactor * rekey_bytes_;
    }
    [[nodiscard]] bool is_worn(const Session& session) const { return session.bytes_sent >= rekey_bytes_; }

    /// The session that a received envelope names, or nullptr.
    [[nodiscard]] Session* find(protocol::SessionName name) {
        if (name.id != 0 && name.peer < peers_.size() && peers_[name.peer] != nullptr) {
            for (Session& session : peers_[name.peer]->places) {
                if (session.local_id == name.id) {
                    return &session;
                }
            }
        }
        return nullptr;
    }

    /// Writes the envelope of `packet`, which is kTrailerBytes longer, to `out`: another buffer, or the same place.
    void protect(Session& session, std::span<const std::byte> packet, std::byte* out) const {
        namespace wire = protocol::wire;
        const std::size_t clear = clear_bytes(packet.size());
        wire::copy_header_as(encrypts_ ? wire::kMagicSealed : wire::kMagicAuthenticated, packet.data(), out);
        if (!encrypts_ && out != packet.data()) {
            std::memcpy(out + wire::kHeaderBytes, packet.data() + wire::kHeaderBytes, clear - wire::kHeaderBytes);
        }
        std::byte* const nonce = out + packet.size();
        session.next.store(nonce);
        ++session.next.counter;
        session.bytes_sent += packet.size();
        cipher_.encrypt(session.sending, nonce, associated(out, clear), packet.subspan(clear), out + clear,
                        nonce + wire::Nonce::kBytes);
    }

    /// Turns an envelope back into its packet, in place; the trailer stays behind it. Requires is_envelope(). Our own
    /// level decides how, whatever the first byte claims.
    [[nodiscard]] Opened open(Session& session, std::span<std::byte> envelope) const {
        namespace wire = protocol::wire;
        const std::span<std::byte> packet = envelope.first(envelope.size() - wire::kTrailerBytes);
        const std::byte* const nonce = &envelope[packet.size()];
        const std::uint64_t counter = wire::Nonce::load(nonce).counter;
        if (!session.window.is_new(counter) && !protocol::mutated("r11_no_replay_window")) [[unlikely]] {
            return Opened::replayed;
        }
        const std::size_t clear = clear_bytes(packet.size());
        if (!cipher_.decrypt(session.receiving, nonce, associated(packet.data(), clear), packet.subspan(clear),
                             packet.data() + clear, nonce + wire::Nonce::kBytes)) [[unlikely]] {
            return Opened::forged;
        }
        session.window.accept(counter);
        wire::restore_magic(packet.data());
        return Opened::yes;
    }

private:
    struct Sessions {
        ~Sessions() { protocol::wipe(places); }

        Session* sending = nullptr;
        std::array<Session, protocol::kSessionsPerPeer> places{};
    };

    [[nodiscard]] std::size_t clear_bytes(std::size_t packet_bytes) const {
        return encrypts_ ? protocol::wire::kHeaderBytes : packet_bytes;
    }
    [[nodiscard]] static std::span<const std::byte> associated(const std::byte* packet, std::size_t clear) {
        const std::size_t skipped = protocol::mutated("r11_header_left_out") ? protocol::wire::kHeaderBytes : 0;
        return {packet + skipped, clear - skipped};
    }

    protocol::AesGcm cipher_;
    bool encrypts_;
    std::uint64_t rekey_bytes_;
    PauseGuard pause_guard_;
    std::vector<std::unique_ptr<Sessions>> peers_;  ///< by peer index; null for other workers' peers
};

/// The table that a worker with this configuration needs; nullptr if security is off.
[[nodiscard]] std::unique_ptr<KeyTable> make_key_table(const WorkerConfig& config);

}  // namespace bowline::dataplane
