#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "control/counters.hpp"
#include "control/deadline_queue.hpp"
#include "control/key_exchange.hpp"
#include "control/key_trust.hpp"
#include "control/link/link_layer.hpp"
#include "control/liveness.hpp"
#include "control/local_node.hpp"
#include "control/log.hpp"
#include "control/peer_addresses.hpp"
#include "control/peer_change.hpp"
#include "control/token_bucket.hpp"
#include "control/view.hpp"
#include "control/view_changes.hpp"
#include "control/warning_filter.hpp"
#include "dataplane/control_messages.hpp"
#include "protocol/handshake.hpp"
#include "protocol/inspector.hpp"
#include "protocol/random.hpp"
#include "protocol/ring_queue.hpp"
#include "protocol/settings.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/group.hpp"

namespace bowline::control {

/// Shared memory with the process that has this address.
struct HostLink {
    protocol::wire::UdpAddress address;
    std::uint16_t max_packet = 0;  ///< replaces both ends' own, which are for the network
};

/// The control thread's decisions: notices in, commands out. Maintains an association with every configured peer that
/// answers, by coordinating Handshake, LinkLayer and Liveness.
///
/// Owner: the control thread, which runs this loop:
///
///     while (controller.takes_notice() && notices.pop(notice)) controller.on_notice(now, notice);
///     if (controller.next_deadline() <= now) controller.on_deadline(now);
///     while (commands.has_room() && controller.poll_command(command)) commands.push(command);
///
/// Every packet in a notice is returned in exactly one command. The command queue is bounded: work that does not fit
/// stays due, and next_deadline() stays in the past until it is issued. Allocates only on construction, on
/// reconfiguration, for a host link, for groups, for key exchanges and for log messages.
class Controller final : private LinkOwner {
public:
    /// Command queue capacity (a power of two), and the most commands one notice can produce.
    static constexpr std::size_t kCommandsMax = 512;
    static constexpr std::size_t kCommandsPerNotice = 24;

    /// `peers` must have distinct names and addresses. `activity` has one entry per possible peer, at most 32,767, and
    /// must outlive the controller.
    Controller(const protocol::Settings& settings, const LocalNode& local, std::span<const PeerSpec> peers,
               protocol::Random random, std::span<const dataplane::PeerActivity> activity, LogSink log);

    /// Before start(), which then probes the address for `duration` first. Until it is found free, nothing else is sent
    /// or answered.
    void probe_address_first(protocol::Duration duration) { link_->probe_first(duration); }
    /// Readable from any thread.
    [[nodiscard]] AddressStatus address_status() const { return link_->address_status(); }

    [[nodiscard]] const LocalNode& local() const { return local_; }

    /// Announces our address and starts a handshake with every peer.
    void start(protocol::Time now);
    /// The device's address, which may change. start() or on_link_back() follows.
    void set_own_mac(protocol::wire::MacAddress mac);
    /// The link is up again, and either end may have another MAC address. Needs takes_notice().
    void on_link_back(protocol::Time now);
    /// For what concerns no peer: set_groups() at any time, and send_to_server(), which needs takes_notice().
    [[nodiscard]] LinkLayer& link() { return *link_; }
    /// Sends CLOSE to every associated peer and stops starting or answering handshakes. A CLOSE waits for a handshake
    /// that is half open, for Handshake::kHalfOpen at most. stop_said() is true once the worker has all the commands.
    void begin_stop(protocol::Time now);
    [[nodiscard]] bool stop_said() const { return stopping_ && closes_left_ == 0 && commands_.empty(); }

    /// True if on_notice() may be called: the queue has room for any commands it produces.
    [[nodiscard]] bool takes_notice() const { return commands_.size() + kCommandsPerNotice <= kCommandsMax; }
    void on_notice(protocol::Time now, const dataplane::Notice& notice);

    void on_deadline(protocol::Time now);
    [[nodiscard]] protocol::Time next_deadline() const;

    // — another configuration; between notices —

    /// Applies all changes at once. New peers get the next free indexes, in order, while there is room; a returning
    /// peer keeps its index. In a static view, every configured peer is a member.
    void change_peers(protocol::Time now, std::span<const PeerChange> changes);
    /// Binds an index to a name, without configuring the peer. It is the next new index, or that of a departed peer
    /// whose slot the worker has freed (R47). `history`: of the name's handshake in its previous slot.
    void reserve_peer(dataplane::PeerIndex index, const protocol::wire::NodeName& name,
                      const protocol::Handshake::History& history = {});
    /// True if the peer is not configured, and no further command for it will be queued.
    [[nodiscard]] bool has_departed(dataplane::PeerIndex peer) const {
        return !peers_[peer].configured && due_.deadline_of(peer).is_never() && !host_links_.contains(peer);
    }
    /// Before start(): peers come from a Membership. Those added later join the view only once they answer, and a HELLO
    /// from an unknown address is no cause for a warning, since it may simply have overtaken the sender's entry.
    void expect_discovery() { discovers_ = true; }
    /// Gives a configured peer another IP address, or none. As on a reload, its streams go on.
    void move_peer(protocol::Time now, dataplane::PeerIndex peer, protocol::wire::IpAddress ip);
    /// The configured peer with this address, or kNoPeer.
    [[nodiscard]] dataplane::PeerIndex holder_of(const protocol::wire::UdpAddress& address) const {
        return addresses_.holder_of(address);
    }
    /// Hears of a greeting from where no peer of that name is; `name` is empty if keys hide it. Returns true if that
    /// is no cause for a warning yet. It must not call the controller's mutating functions.
    using OnStranger = std::function<bool(protocol::Time now, std::string_view name, protocol::wire::IpAddress from)>;
    void set_on_stranger(OnStranger on_stranger) { on_stranger_ = std::move(on_stranger); }
    /// See Liveness::set_worker_behind().
    void set_worker_behind(bool behind) { liveness_.set_worker_behind(behind); }
    /// The number of indexes that have ever been bound to a name.
    [[nodiscard]] std::size_t peer_count() const { return peers_.size(); }

    // — peers on this machine; between notices —

    /// Changes whenever address_of() may have.
    [[nodiscard]] std::uint64_t peers_version() const { return peers_version_; }
    /// Nullopt unless the peer is configured and has an address.
    [[nodiscard]] std::optional<protocol::wire::UdpAddress> address_of(dataplane::PeerIndex peer) const;
    /// Sends the peer's packets to its wire::host_mac(). Returns the addresses that its own are to appear with.
    protocol::wire::Endpoints on_host_link(protocol::Time now, dataplane::PeerIndex index, const HostLink& link);
    /// After the notices of the link's last packets. Needs takes_notice().
    void on_host_link_lost(protocol::Time now, dataplane::PeerIndex index);
    [[nodiscard]] bool is_on_host(dataplane::PeerIndex peer) const;

    // — security; between notices —

    /// Is shown the keys of every new session.
    using KeyLog = std::function<void(const protocol::SessionKeys&)>;
    /// Required right after construction, unless `settings.security` is `none`. See KeyTerms for `first_stamp`.
    void secure(Keyring keyring, protocol::Entropy entropy, std::uint64_t first_stamp, KeyLog key_log = {});
    /// Requires secure(). See KeyExchange for what becomes of the sessions.
    void change_keys(protocol::Time now, Keyring keyring);
    /// The keys that the source of members has revoked; see KeyTrust. Their sessions end at once.
    void revoke_keys(protocol::Time now, std::span<const protocol::PublicKey> keys);
    /// nullptr if security is off.
    [[nodiscard]] const KeyTrust* key_trust() const { return is_secured() ? &keys_->trust : nullptr; }
    /// Grows whenever key_trust() may answer differently.
    [[nodiscard]] std::uint64_t trust_version() const { return is_secured() ? keys_->version : 0; }
    /// Requires secure(). No session sends any more, and all are replaced; see ClockWatch.
    void on_clock_jump(protocol::Time now);
    /// True until poll_command() has been given all commands with which on_clock_jump() stops the sessions.
    [[nodiscard]] bool has_halts_due() const { return keys_->halts_due != 0; }
    /// Replaces the session with the peer. Streams notice nothing.
    void rekey(protocol::Time now, dataplane::PeerIndex peer);
    [[nodiscard]] protocol::Security security() const { return settings_.security; }
    /// nullptr if security is off.
    [[nodiscard]] const KeyExchange* key_exchange(dataplane::PeerIndex peer) const {
        return is_secured() ? &keys_->peers[peer]->exchange : nullptr;
    }

    // — views, and an operator's word; between notices —

    /// Sets the view to this node and `peers`, in order, and starts a handshake with each new member. Existing
    /// associations are unaffected; messages flow only between members.
    void install_view(protocol::Time now, std::span<const dataplane::PeerIndex> peers);
    [[nodiscard]] const View& view() const { return view_; }
    [[nodiscard]] bool in_view(dataplane::PeerIndex peer) const { return peers_[peer].in_view; }
    /// Removes the peer from the current view.
    void exclude(protocol::Time now, dataplane::PeerIndex peer);
    /// Closes the peer's connections in both directions (CLOSE), as idle expiry does. The next message opens a new one.
    void close(protocol::Time now, dataplane::PeerIndex peer);
    /// Moves the connection to a new conn-id and retransmits everything unacknowledged under it (R7).
    void rotate(protocol::Time now, dataplane::PeerIndex peer);
    /// Drops the association with the peer and the memory of its stream (R5).
    void forget(protocol::Time now, dataplane::PeerIndex peer);

    /// Pops the next command for the worker. Returns false if there is none.
    [[nodiscard]] bool poll_command(dataplane::Command& command);

    /// Readable from any thread.
    [[nodiscard]] const Counters& counters() const { return counters_; }
    [[nodiscard]] bool associated(dataplane::PeerIndex peer) const { return peers_[peer].handshake.in_use(); }
    /// True if the peer is associated and has not fallen silent.
    [[nodiscard]] bool answers(protocol::Time now, dataplane::PeerIndex peer) const;
    /// When the peer was last added, came up, went down, or joined or left the view.
    [[nodiscard]] protocol::Time changed_at(dataplane::PeerIndex peer) const { return peers_[peer].changed_at; }
    /// True if the peer's next hop is known.
    [[nodiscard]] bool reaches(dataplane::PeerIndex peer) const { return route_to(peer).has_value(); }
    [[nodiscard]] const protocol::Handshake& handshake(dataplane::PeerIndex peer) const {
        return peers_[peer].handshake;
    }

    void check_invariants() const;

private:
    friend struct bowline::Inspector;
    struct Peer {
        [[nodiscard]] std::string_view name() const { return handshake.peer_name().view(); }

        protocol::Handshake handshake;
        TokenBucket resets;
        std::optional<std::uint64_t> incarnation{};  ///< of the previous association, until on_associated()
        protocol::Time unreached_said{};             ///< last warning that large packets do not arrive
        std::int64_t silence_said_ns = INT64_MAX;    ///< start of the last silence that was logged
        std::uint64_t data_packets = 0;              ///< count at the last idle check
        protocol::Time busy_at{};                    ///< when data_packets last changed
        protocol::Time changed_at{};
        std::optional<protocol::wire::MacAddress> static_mac{};
        dataplane::DownReason out_reason = dataplane::DownReason::excluded;  ///< why the peer is out of view
        std::uint8_t greetings_from_elsewhere = 0;                           ///< since it last answered
        bool configured : 1 = false;    ///< false: no handshake is started or answered
        bool adopt_due : 1 = false;     ///< added, worker not yet told
        bool part_due : 1 = false;      ///< removed, worker not yet told
        bool endpoints_due : 1 = true;  ///< the worker's endpoints are stale
        bool close_due : 1 = false;
        bool in_view : 1 = false;
        bool worker_has_in_view : 1 = false;  ///< in_view as last sent to the worker
        bool close_connections_due : 1 = false;
        bool rotate_due : 1 = false;
        bool forget_due : 1 = false;
        bool advertises : 1 = false;   ///< as far as its greetings tell
        bool restart_due : 1 = false;  ///< the worker may still have the association of its dead predecessor
    };

    struct PeerKeys {
        KeyExchange exchange;
        std::optional<protocol::PublicKey> listed;
        TokenBucket complaints{protocol::Duration::ms(10), 4};
    };
    struct Keys {
        KeyTerms terms;
        KeyTrust trust;
        KeyLog log;
        std::vector<std::unique_ptr<PeerKeys>> peers;
        std::uint64_t version = 0;
        std::size_t halts_due = 0;
        TokenBucket trials{protocol::Duration::us(50), 4096};  ///< of keys, in search of a key message's sender
        std::size_t next_trial = 0;                            ///< the peer with which that search goes on
    };

    /// A frame for this node.
    struct Frame : protocol::wire::ParsedFrame {
        dataplane::PeerIndex sender = dataplane::kNoPeer;  ///< of a datagram: by its content, or else by its address
    };

    /// Length of the reply to send in a notice's packet; 0 returns the packet to its pool.
    using ReplyBytes = std::uint32_t;

    // — frames —
    [[nodiscard]] ReplyBytes on_frame(protocol::Time now, const dataplane::Notice& notice);
    void on_greeting(protocol::Time now, Frame frame);
    void warn_of_stranger(protocol::Time now, std::string_view name, const protocol::wire::UdpAddress& from);
    void on_hello(protocol::Time now, dataplane::PeerIndex index, const Frame& frame,
                  const protocol::wire::Hello& hello);
    void on_hello_ack(protocol::Time now, dataplane::PeerIndex index, const Frame& frame,
                      const protocol::wire::Hello& hello);
    void on_hello_done(protocol::Time now, dataplane::PeerIndex index, const Frame& frame,
                       const protocol::wire::Segment& segment);
    void on_unknown_tag(protocol::Time now, const dataplane::Notice& notice);
    void on_reset(protocol::Time now, const dataplane::Notice& notice);
    void on_close(protocol::Time now, const dataplane::Notice& notice);
    [[nodiscard]] bool parse_ours(const dataplane::Notice& notice, Frame& frame);
    [[nodiscard]] bool parse_datagram(const dataplane::Notice& notice, Frame& frame, protocol::wire::Segment& segment);
    void refuse(protocol::Time now, protocol::HandshakeRefusal refusal, dataplane::PeerIndex index,
                const protocol::wire::Hello& hello);

    // — senders whose address is translated: each may replace `frame.sender` —
    void find_sender_by_name(protocol::Time now, Frame& frame, const protocol::wire::Hello& hello);
    void find_sender_by_key(protocol::Time now, Frame& frame, const protocol::KeyMessage& message);
    void find_sender_by_number(protocol::Time now, Frame& frame, dataplane::PeerIndex index);
    void find_sender_of_reset(protocol::Time now, Frame& frame, const protocol::wire::Header& header);
    void set_sender(protocol::Time now, Frame& frame, dataplane::PeerIndex index);
    void note_greeting(protocol::Time now, const Frame& frame);
    [[nodiscard]] bool is_translated(bool peer_advertises) const;

    // — security —
    [[nodiscard]] bool is_secured() const { return settings_.security != protocol::Security::none; }
    [[nodiscard]] KeyExchange& exchange_of(dataplane::PeerIndex index) { return keys_->peers[index]->exchange; }
    void list_key(protocol::Time now, dataplane::PeerIndex index, std::optional<protocol::PublicKey> listed);
    void list_keys_again(protocol::Time now);
    void say_keys(protocol::Time now, dataplane::PeerIndex index);
    void send_key_message(dataplane::PeerIndex index, const protocol::KeyMessage& message, const Route& route);
    [[nodiscard]] bool attribute(Frame& frame);
    void on_key_notice(protocol::Time now, const dataplane::Notice& notice);
    void on_unproven(protocol::Time now, const dataplane::Notice& notice);
    [[nodiscard]] bool may_complain(protocol::Time now, dataplane::PeerIndex index);
    void on_key_message(protocol::Time now, dataplane::PeerIndex index, const Frame& frame,
                        const protocol::KeyMessage& message);
    void send_response(protocol::Time now, dataplane::PeerIndex index, const Route& route,
                       const protocol::KeyMessage& response, bool wants_hello);
    void read_first_packet(protocol::Time now, dataplane::PeerIndex index, Frame frame);
    void log_refusal(protocol::Time now, dataplane::PeerIndex index, KeyExchange::Verdict verdict,
                     protocol::Security theirs);

    // — the link layer —
    [[nodiscard]] std::unique_ptr<LinkLayer> make_link(std::size_t peers);
    void on_route_changed(protocol::Time now, dataplane::PeerIndex index) override;
    void on_address_free(protocol::Time now) override;
    [[nodiscard]] std::optional<Route> route_to(dataplane::PeerIndex index) const;
    [[nodiscard]] protocol::wire::Endpoints endpoints_to(const protocol::wire::UdpAddress& to,
                                                         const Route& route) const;

    // — configuration —
    void put_peer(protocol::Time now, const PeerChange& change);
    void remove_peer(protocol::Time now, dataplane::PeerIndex index);
    void say_configuration(dataplane::PeerIndex index);
    void set_address(dataplane::PeerIndex index, const PeerSpec& spec);
    void index_addresses();
    [[nodiscard]] bool is_expected(protocol::Time now, std::string_view name, protocol::wire::IpAddress from) const {
        return on_stranger_ && on_stranger_(now, name, from);
    }
    void choose_way(dataplane::PeerIndex index);
    void look_for_way(dataplane::PeerIndex index);

    // — views —
    [[nodiscard]] bool is_static() const { return settings_.views == protocol::ViewSource::fixed; }
    void set_in_view(protocol::Time now, dataplane::PeerIndex index, bool in_view, dataplane::DownReason reason);
    void change_view(dataplane::PeerIndex changed);
    void rebuild_view();
    void leave(protocol::Time now, dataplane::PeerIndex index, dataplane::DownReason reason);
    void on_heard(protocol::Time now, dataplane::PeerIndex index);
    void say_view(protocol::Time now, dataplane::PeerIndex index);
    void count_membership(const Peer& peer);
    void say_operators_word(protocol::Time now, dataplane::PeerIndex index);
    [[nodiscard]] bool is_view_due() const { return memberships_left_ == 0 && view_said_ != view_.id; }
    void say_view_changed();
    void look_for_idle(protocol::Time now, dataplane::PeerIndex index);

    // — peers —
    void on_confirmed(protocol::Time now, const dataplane::Notice& notice);
    void on_associated(protocol::Time now, dataplane::PeerIndex index);
    void on_unreached(protocol::Time now, const dataplane::Notice& notice);
    void dissociate(protocol::Time now, dataplane::PeerIndex index, dataplane::DownReason reason,
                    protocol::Duration greet_after);
    void service(protocol::Time now, dataplane::PeerIndex index);
    void say_actions(dataplane::PeerIndex index);
    [[nodiscard]] dataplane::Association association_of(dataplane::PeerIndex index,
                                                        const protocol::Agreement& agreement) const;
    void say_endpoints(dataplane::PeerIndex index);
    void transmit_handshake(protocol::Time now, dataplane::PeerIndex index);
    void on_liveness(protocol::Time now, const Liveness::Due& due);

    // — output —
    [[nodiscard]] bool has_room_for_deadline() const override {
        return commands_.size() + 2 * kCommandsPerNotice <= kCommandsMax;
    }
    void push(const dataplane::Command& command) { commands_.push(command); }
    void say(dataplane::Command::Kind kind, dataplane::PeerIndex index, std::uint64_t number = 0);
    void transmit(const dataplane::ControlFrame& frame) override;
    void warn(protocol::Time now, const std::string& text) override;
    void log(LogLevel level, const std::string& text) const override;
    /// The peer's address, for the log.
    [[nodiscard]] std::string where(dataplane::PeerIndex index) const;
    /// Its name and, if it has one, its address.
    [[nodiscard]] std::string who(dataplane::PeerIndex index) const;

    protocol::Settings settings_;
    LocalNode local_;
    protocol::OwnTerms own_terms_;  ///< advertised in every handshake
    protocol::Random random_;
    LogSink log_;
    OnStranger on_stranger_;
    Counters counters_;
    PeerAddresses addresses_;
    std::unique_ptr<LinkLayer> link_;
    Liveness liveness_;
    std::vector<Peer> peers_;
    std::unique_ptr<Keys> keys_;  ///< with security on
    std::map<dataplane::PeerIndex, HostLink> host_links_;
    std::uint64_t peers_version_ = 0;
    DeadlineQueue due_;  ///< peers that need service()

    /// Not initialized, and used from its start whenever the queue is empty: only the longest burst costs memory.
    std::unique_ptr<std::byte[]> command_storage_;
    protocol::RingQueue<dataplane::Command> commands_;

    WarningFilter warnings_;
    DeadlineQueue idle_;  ///< each peer's next idle check
    std::span<const dataplane::PeerActivity> activity_;

    View view_;
    ViewChanges view_changes_;
    bool view_is_sorted_ = true;        ///< else it has the order in which it was installed
    std::uint64_t view_said_ = 0;       ///< id of the last view sent to the worker
    std::size_t memberships_left_ = 0;  ///< membership changes not yet sent to the worker
    bool discovers_ = false;
    bool stopping_ = false;
    std::size_t closes_left_ = 0;
};

}  // namespace bowline::control
