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
#include "protocol/wire/address.hpp"

namespace bowline::engine {

/// The engine's peer capacity: `peers_max`, or the initial peer count plus a few.
std::size_t places_for_peers(const Config& config);
/// The peers that packets and workers are planned for: the configured ones or, if peers are discovered, all that there
/// is room for.
std::size_t expected_peers(const Config& config);

/// An engine's peers by number, shared by all its threads. A number stays bound to its name while the engine runs, even
/// if the peer is removed, so a stored number (in a handle, event or packet in flight) never refers to a different
/// peer.
///
/// Thread: any. Each peer is configured and removed by one: control if it is discovered, otherwise a reload. With
/// `views = "host"`, any thread may also expect a peer.
class Roster {
public:
    explicit Roster(const Config& config);

    /// Assigns the peer its previous number, or the next free one. Returns nullopt if none is left.
    std::optional<dataplane::PeerIndex> reserve(std::string_view name);
    void configure(dataplane::PeerIndex peer, const control::PeerSpec& spec);
    /// Control thread: what a peer's host name stands for at present; unspecified if nothing.
    void set_resolved(dataplane::PeerIndex peer, protocol::wire::IpAddress ip);
    /// reserve() and configure().
    std::optional<dataplane::PeerIndex> put(const control::PeerSpec& spec);
    void remove(dataplane::PeerIndex peer) { configured_[peer].store(false, std::memory_order_relaxed); }
    /// With `views = "host"`: remove(), unless the peer is in the configuration or the program has asked for it.
    [[nodiscard]] bool remove_unless_expected(dataplane::PeerIndex peer);
    /// Whether `views = "host"`.
    [[nodiscard]] bool follows_folder() const { return views_ == Config::Views::host; }
    /// Grows whenever find_or_expect() has configured a peer.
    [[nodiscard]] std::uint64_t expectations() const { return expectations_.load(std::memory_order_acquire); }

    /// How many peer numbers exist, and how many are assigned.
    [[nodiscard]] std::size_t capacity() const { return places_.size(); }
    [[nodiscard]] std::size_t size() const { return size_.load(std::memory_order_acquire); }
    /// The slots that a new name cannot get.
    [[nodiscard]] std::size_t slots_in_use() const { return size(); }
    /// Requires `peer` < size(). The reference stays valid.
    [[nodiscard]] const std::string& name(std::size_t peer) const { return places_[peer].name; }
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
    [[nodiscard]] std::optional<dataplane::PeerIndex> number_of(std::string_view name) const;
    /// The number of the named peer. Error: no such peer is configured.
    [[nodiscard]] Result<dataplane::PeerIndex> find(std::string_view name) const;
    /// Like find(), but with etcd it reserves a number for a peer that has yet to appear. With `views = "host"` that
    /// peer is also configured from then on.
    [[nodiscard]] Result<dataplane::PeerIndex> find_or_expect(std::string_view name);
    /// Converts a view's member names to peer numbers, in order. Skips the node's own name, since a node is always in
    /// its own view. Errors: an unknown or duplicate name, or views are not external.
    [[nodiscard]] Result<std::vector<dataplane::PeerIndex>> find_view(std::span<const std::string_view> names) const;

private:
    struct Place {
        std::string name;  ///< written before size_ publishes the slot
        protocol::wire::IpAddress ip;
    };

    void add_to_index(std::size_t peer);
    [[nodiscard]] std::string known_names(std::string_view meant) const;

    std::string own_name_;
    std::uint16_t own_port_;
    Config::Views views_;
    bool is_found_by_name_;
    mutable std::mutex mutex_;  ///< for reserving, and for the addresses
    std::vector<Place> places_;
    std::vector<std::uint16_t> ports_;               ///< apart, like `configured_`
    std::map<std::size_t, std::string> host_names_;  ///< of the peers that are configured by one
    std::map<std::size_t, protocol::wire::IpAddress> resolved_;
    std::vector<std::atomic<bool>> configured_;  ///< apart, since it would add 8 bytes to a Place
    /// Hash table of names with linear probing, at most half full: a peer's number plus one, or 0. Entries are only
    /// ever added, so readers need no lock.
    std::vector<std::atomic<std::uint16_t>> index_;
    std::atomic<std::size_t> size_{0};
    std::vector<bool> expected_;  ///< under the lock
    std::atomic<std::uint64_t> expectations_{0};
};

}  // namespace bowline::engine
