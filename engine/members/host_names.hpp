#pragma once

#include <functional>
#include <span>
#include <string>
#include <utility>

#include "control/controller.hpp"
#include "control/named_peers.hpp"
#include "engine/members/resolver.hpp"
#include "engine/members/roster.hpp"
#include "os/entropy.hpp"

namespace bowline::engine {

/// Peers that are configured by a host name: passes NamedPeers' questions to the Resolver, the answers back, and the
/// addresses to the roster.
///
/// Thread: control, once that has started.
class HostNames {
public:
    struct Parts {
        Roster& roster;  ///< outlives the HostNames, as the controller does
        control::Controller& controller;
        Resolve resolve;
        std::function<void()> wake;  ///< any thread: has the control thread call tend()
        control::LogSink log;
    };
    /// `configured` are the controller's peers.
    HostNames(std::span<const control::PeerSpec> configured, Parts parts)
        : resolver_(std::move(parts.resolve), std::move(parts.wake)),
          named_(parts.controller, configured, protocol::Random(os::entropy()),
                 {.look_up = [this](const std::string& host_name) { resolver_.look_up(host_name); },
                  .on_moved = std::bind_front(&Roster::set_resolved, &parts.roster),
                  .log = std::move(parts.log)}) {}

    /// Follows Controller::change_peers().
    void change_peers(std::span<const control::PeerChange> changes) { named_.change_peers(changes); }
    /// Does what is due, and returns when to call again at the latest.
    protocol::Time tend(protocol::Time now) {
        for (const control::Resolution& answer : resolver_.take_answers()) {
            named_.on_resolved(now, answer);
        }
        if (named_.next_deadline() <= now) {
            named_.on_deadline(now);
        }
        return named_.next_deadline();
    }

private:
    Resolver resolver_;
    control::NamedPeers named_;
};

}  // namespace bowline::engine
