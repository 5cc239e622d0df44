#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "dataplane/host/link_poller.hpp"

namespace bowline::dataplane::host {

/// Brings the workers' links into line with the mesh's, and keeps each connection alive while a worker uses it. A
/// place's old link is read to its end before its loss is reported, and that before a new link takes the place.
///
/// Thread: the LinkPollers' control thread. Outlives their ports.
template <typename Connection>
class LinkManager {
public:
    void want(const std::map<std::uint32_t, std::shared_ptr<Connection>>& places) {
        for (const auto& [place, connection] : places) {
            wanted_[place] = connection;
        }
    }

    /// `LinkPoller& on_link_up(place, connection)` prepares a new link and names its worker. `bool on_link_down(place,
    /// connection)` hears of a link that has ended, and may ask to hear it later. True if a worker has been given
    /// something to do.
    template <typename OnLinkUp, typename OnLinkDown>
    bool step(OnLinkUp on_link_up, OnLinkDown on_link_down) {
        bool posted = false;
        std::erase_if(retired_, [](const auto& connection) { return !is_pinned(*connection); });
        std::erase_if(wanted_, [&](const auto& change) {
            const auto& [place, connection] = change;
            if (const auto found = attached_.find(place); found != attached_.end()) {
                Attached& old = found->second;
                if (old.link_poller != nullptr) {
                    std::exchange(old.link_poller, nullptr)->detach(old.connection->link);
                    posted = true;
                }
                if (!old.connection->link.released.load(std::memory_order_acquire) ||
                    !on_link_down(place, *old.connection)) {
                    return false;
                }
                if (is_pinned(*old.connection)) {
                    retired_.push_back(old.connection);
                }
                attached_.erase(found);
            }
            if (connection != nullptr) {
                LinkPoller& link_poller = on_link_up(place, *connection);
                attached_[place] = {connection, &link_poller};
                link_poller.attach(connection->link);
                posted = true;
            }
            return true;
        });
        return posted;
    }

    [[nodiscard]] bool uses(std::uint32_t place) const { return attached_.contains(place) || wanted_.contains(place); }
    /// step() has more to do, once a worker has taken a turn.
    [[nodiscard]] bool is_waiting() const { return !wanted_.empty(); }

private:
    struct Attached {
        std::shared_ptr<Connection> connection;
        LinkPoller* link_poller = nullptr;  ///< nullptr once detached
    };

    static bool is_pinned(const Connection& connection) {
        return connection.link.log.is_pinned.load(std::memory_order_acquire);
    }

    std::vector<std::shared_ptr<Connection>> retired_;  ///< ended, with logs that the worker still needs
    std::map<std::uint32_t, std::shared_ptr<Connection>> wanted_;
    std::map<std::uint32_t, Attached> attached_;
};

}  // namespace bowline::dataplane::host
