#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bowline/engine.hpp"
#include "control/controller.hpp"
#include "dataplane/host/link_manager.hpp"
#include "dataplane/host/mesh.hpp"
#include "dataplane/spread.hpp"
#include "dataplane/transport.hpp"
#include "engine/members/folder_members.hpp"
#include "engine/members/roster.hpp"

namespace bowline::engine {

/// An engine's part in a host group of processes on this machine: a link for each peer that is there and, if the engine
/// has no device of its own, one from each worker to `bowline share`.
class HostGroup {
public:
    struct Options {
        std::string group;
        bool has_device = false;
        std::uint32_t packet_bytes_max = 0;
        control::LogSink log;
    };
    /// Takes the node's addresses, or else its name, in the host group. `config` and `roster` outlive the result.
    static Result<std::unique_ptr<HostGroup>> open(const Config& config, Roster& roster, dataplane::Spread spread,
                                                   Options options);
    /// Starts linking. `wake` tells the control thread of news. True if `bowline share` is there.
    bool start(std::function<void()> wake);

    [[nodiscard]] dataplane::host::LinkPoller& link_poller(std::uint16_t worker) { return *link_pollers_[worker]; }
    /// See HostPort::join().
    [[nodiscard]] std::optional<std::uint32_t> uplink() const;
    /// Inline mode: see LinkPoller::take_wake_ups().
    [[nodiscard]] int wake_ups() const { return wake_ups_.get(); }

    // — any thread —

    /// nullptr if this node keeps its messages in envelopes.
    [[nodiscard]] dataplane::host::Mesh* mesh_for_logs() const { return offers_logs_ ? mesh_.get() : nullptr; }
    [[nodiscard]] const std::string& folder() const { return folder_.path(); }
    /// See Mesh::refused() and Mesh::refusers().
    [[nodiscard]] auto refused() const { return mesh_->refused(); }
    [[nodiscard]] auto refusers() const { return mesh_->refusers(); }
    [[nodiscard]] bool may_link(dataplane::PeerIndex peer) const { return mesh_->may_link(peer); }
    void set_tap(dataplane::FrameTap* tap);
    /// `group` may be nullptr.
    static void add_counters(const HostGroup* group, std::vector<Counter>& counters);

    // — the control thread —

    /// Follows the controller's peers. Call when the workers have obeyed it, or a removed peer would miss its farewell.
    void assign_peers(const control::Controller& controller);
    /// Applies the mesh's news. `is_caught_up` says whether the workers' notices have all been taken. True if a worker
    /// has been given something to do.
    bool tend(protocol::Time now, control::Controller& controller, const std::function<bool()>& is_caught_up);
    /// See Mesh::release_if_idle().
    [[nodiscard]] bool release_if_idle(dataplane::PeerIndex peer, const std::function<bool()>& release) {
        const bool is_assigned = !members_ && assigned_[peer] != protocol::wire::UdpAddress();
        return !is_assigned && !link_manager_.uses(peer) && mesh_->release_if_idle(peer, release);
    }
    /// A slot has become free.
    void on_room() { mesh_->call_refused(); }
    [[nodiscard]] bool has_news() const { return mesh_->has_changes(); }
    /// Something is left to do that no wake-up will announce.
    [[nodiscard]] bool is_waiting(const control::Controller& controller) const;
    /// Makes the device's link that of the engine, which has begun whatever the device does.
    void amend(dataplane::LinkStatus& link) const;

private:
    HostGroup(const Config& config, Roster& roster, dataplane::Spread spread, Options options);
    dataplane::host::LinkPoller& on_uplink_up(std::uint16_t worker, const dataplane::host::Connection& connection);
    [[nodiscard]] std::optional<dataplane::host::Mesh::Assignment> assignment_for(const std::string& node);
    void warn(const std::string& text) const;

    const Config& config_;
    Roster& roster_;
    std::optional<FolderMembers> members_;  ///< with `views = "host"`
    dataplane::Spread spread_;
    Options options_;
    dataplane::host::GroupFolder folder_;
    std::function<void()> wake_ = [] {};
    std::vector<dataplane::host::SharedBells> bells_;
    std::vector<std::unique_ptr<dataplane::host::LinkPoller>> link_pollers_;
    os::Descriptor wake_ups_;
    std::vector<protocol::wire::UdpAddress> assigned_;  ///< by peer
    std::optional<std::uint64_t> peers_version_;
    std::optional<protocol::wire::MacAddress> share_mac_;
    bool offers_logs_ = false;
    std::uint64_t share_epoch_ = 0;
    std::atomic<std::uint64_t> links_{0};
    std::atomic<bool> share_up_{false};
    dataplane::host::LinkManager<dataplane::host::Connection> link_manager_;
    std::unique_ptr<dataplane::host::Mesh> mesh_;  ///< places: the peers, then each worker's uplink
};

}  // namespace bowline::engine
