#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/config.hpp"
#include "control/peer_change.hpp"
#include "dataplane/control_messages.hpp"
#include "engine/members/slot_table.hpp"
#include "protocol/wire/address.hpp"

namespace bowline::engine {

/// The engine's peer capacity: `peers_max`, or the initial peer count plus a few.
std::size_t places_for_peers(const Config& config);
/// The peers that packets and workers are planned for: the configured ones or, if peers are discovered, all that there
/// is room for.
std::size_t expected_peers(const Config& config);

/// An engine's peers by the numbers of their slots, shared by all its threads: which are configured, and where they
/// are.
///
/// Thread: any. Each peer is configured and removed by one: control if it is discovered, otherwise a reload. With
/// `views = "host"`, any thread may also expect a peer.
class Roster {
public:
    explicit Roster(const Config& config);

    [[nodiscard]] SlotTable& slots() { return slots_; }
    [[nodiscard]] const SlotTable& slots() const { return slots_; }
    /// See SlotTable::bind().
    std::optional<dataplane::PeerIndex> reserve(std::string_view name) { return slots_.bind(name); }
    void configure(dataplane::PeerIndex peer, const control::PeerSpec& spec);
    /// Control thread: what a peer's host name stands for at present; unspecified if nothing.
    void set_resolved(dataplane::PeerIndex peer, protocol::wire::IpAddress ip);
    /// reserve() and configure().
    std::optional<dataplane::PeerIndex> put(const control::PeerSpec& spec);
    void remove(dataplane::PeerIndex peer);
    /// Why a member of a host group is a peer even while it is absent. The later reasons count for more.
    enum class Expected : std::uint8_t { no, by_program, by_configuration };
    [[nodiscard]] Expected expected(dataplane::PeerIndex peer) const;
    /// remove(), unless the peer is expected for a better reason than `most`.
    [[nodiscard]] bool remove_unless_expected(dataplane::PeerIndex peer, Expected most = Expected::no);
    /// With `views = "host"`: expects the peers of a new configuration, in place of those of the previous one.
    [[nodiscard]] Result<void> expect_configured(std::span<const PeerConfig> peers);
    /// Whether peers come and go without a reload.
    [[nodiscard]] bool discovers() const;
    /// Whether `views = "host"`.
    [[nodiscard]] bool follows_folder() const { return views_ == Config::Views::host; }
    /// Grows whenever find_or_expect() has configured a peer.
    [[nodiscard]] std::uint64_t expectations() const { return expectations_.load(std::memory_order_acquire); }

    /// See SlotTable. The reference to a name stays valid.
    [[nodiscard]] std::size_t capacity() const { return slots_.capacity(); }
    [[nodiscard]] std::size_t size() const { return slots_.size(); }
    [[nodiscard]] const std::string& name(std::size_t peer) const { return slots_.name(peer).text; }
    /// The slots that a new peer cannot get: those of configured peers, and those that are still waiting to be freed.
    [[nodiscard]] std::size_t slots_in_use() const { return configured_count_ + slots_.leaving_count(); }
    /// The error for a name that reserve() has refused.
    [[nodiscard]] Error no_room_for(std::string_view name) const;
    /// Unspecified while a host name is unresolved.
    [[nodiscard]] protocol::wire::IpAddress ip(std::size_t peer) const;
    /// The peer's port if its IP address may not be enough to tell it from other nodes; otherwise 0.
    [[nodiscard]] std::uint16_t telling_port(std::size_t peer) const;
    /// For a person: the IP address, or else the host name; with the port unless that is this node's too.
    /// Empty if the peer is found by its name.
    [[nodiscard]] std::string address(std::size_t peer) const;
    [[nodiscard]] bool is_configured(std::size_t peer) const {
        return peer < size() && configured_[peer].load(std::memory_order_acquire);
    }

    /// The number bound to `name`, whether or not the peer is still configured.
    [[nodiscard]] std::optional<dataplane::PeerIndex> number_of(std::string_view name) const {
        return slots_.find(name);
    }
    /// The number of the named peer. Error: no such peer is configured.
    [[nodiscard]] Result<dataplane::PeerIndex> find(std::string_view name) const;
    /// Like find(), but with etcd it reserves a number for a peer that has yet to appear. With `views = "host"` that
    /// peer is also configured from then on.
    [[nodiscard]] Result<dataplane::PeerIndex> find_or_expect(std::string_view name);
    /// Converts a view's member names to peer numbers, in order. Skips the node's own name, since a node is always in
    /// its own view. Errors: an unknown or duplicate name, or views are not external.
    [[nodiscard]] Result<std::vector<dataplane::PeerIndex>> find_view(std::span<const std::string_view> names) const;

private:
    void set_configured(dataplane::PeerIndex peer, bool is_configured);
    [[nodiscard]] std::string known_names(std::string_view meant) const;

    std::string own_name_;
    std::uint16_t own_port_;
    Config::Views views_;
    bool is_found_by_name_;
    SlotTable slots_;
    mutable std::mutex mutex_;  ///< for the addresses, and for `expected_`
    std::vector<protocol::wire::IpAddress> ips_;
    std::vector<std::uint16_t> ports_;
    std::map<std::size_t, std::string> host_names_;  ///< of the peers that are configured by one
    std::map<std::size_t, protocol::wire::IpAddress> resolved_;
    std::vector<std::atomic<bool>> configured_;
    std::atomic<std::size_t> configured_count_{0};
    std::vector<Expected> expected_;
    std::atomic<std::uint64_t> expectations_{0};
};

}  // namespace bowline::engine
