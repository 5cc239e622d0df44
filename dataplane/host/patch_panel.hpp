#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "dataplane/host/switchboard.hpp"

namespace bowline::dataplane::host {

/// Brings the workers' links into line with the mesh's, and keeps each connection alive while a worker uses it. A
/// place's old link is read to its end before its loss is reported, and that before a new link takes the place.
///
/// Thread: the switchboards' control thread. Outlives their ports.
template <typename Connection>
class PatchPanel {
public:
    void want(const std::map<std::uint32_t, std::shared_ptr<Connection>>& places) {
        for (const auto& [place, connection] : places) {
            wanted_[place] = connection;
        }
    }

    /// `Switchboard& plug(place, connection)` prepares a new link and names its worker. `bool unplug(place,
    /// connection)` hears of a link that has ended, and may ask to hear it later. True if a worker has been given
    /// something to do.
    template <typename Plug, typename Unplug>
    bool step(Plug plug, Unplug unplug) {
        bool posted = false;
        std::erase_if(retired_, [](const auto& connection) { return !is_pinned(*connection); });
        std::erase_if(wanted_, [&](const auto& change) {
            const auto& [place, connection] = change;
            if (const auto found = plugged_.find(place); found != plugged_.end()) {
                Plugged& old = found->second;
                if (old.board != nullptr) {
                    std::exchange(old.board, nullptr)->detach(old.connection->link);
                    posted = true;
                }
                if (!old.connection->link.released.load(std::memory_order_acquire) || !unplug(place, *old.connection)) {
                    return false;
                }
                if (is_pinned(*old.connection)) {
                    retired_.push_back(old.connection);
                }
                plugged_.erase(found);
            }
            if (connection != nullptr) {
                Switchboard& board = plug(place, *connection);
                plugged_[place] = {connection, &board};
                board.attach(connection->link);
                posted = true;
            }
            return true;
        });
        return posted;
    }

    /// step() has more to do, once a worker has taken a turn.
    [[nodiscard]] bool is_waiting() const { return !wanted_.empty(); }

private:
    struct Plugged {
        std::shared_ptr<Connection> connection;
        Switchboard* board = nullptr;  ///< nullptr once detached
    };

    static bool is_pinned(const Connection& connection) {
        return connection.link.log.is_pinned.load(std::memory_order_acquire);
    }

    std::vector<std::shared_ptr<Connection>> retired_;  ///< ended, with logs that the worker still needs
    std::map<std::uint32_t, std::shared_ptr<Connection>> wanted_;
    std::map<std::uint32_t, Plugged> plugged_;
};

}  // namespace bowline::dataplane::host
