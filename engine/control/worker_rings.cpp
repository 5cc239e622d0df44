#include "engine/control/worker_rings.hpp"

#include <algorithm>
#include <memory>
#include <span>
#include <string>

#include "dataplane/device/kernel_listeners.hpp"
#include "engine/members/slot_reclaimer.hpp"
#include "os/memory_limit.hpp"
#include "protocol/wire/host_mac.hpp"

namespace bowline::engine {

using protocol::Time;

namespace {

/// A frame for a peer on this machine has to leave through the worker that has the link.
dataplane::PeerIndex peer_of(const dataplane::Command& command) {
    if (command.kind != dataplane::Command::Kind::transmit) {
        return command.peer;
    }
    const std::byte* const mac = command.frame.bytes.data();
    return command.frame.peer == dataplane::kNoPeer && protocol::wire::is_host_mac(mac)
               ? protocol::wire::peer_of_host_mac(mac)
               : command.frame.peer;
}

bool is_left_to_kernel(const std::string& device, const dataplane::Command& command) {
    bool is_left = false;
    if (command.kind == dataplane::Command::Kind::transmit) {
        const std::span frame = std::span(command.frame.bytes).first(command.frame.length);
        os::try_allocating([&] { is_left = dataplane::leaves_kernels_group(device, frame); });
    }
    return is_left;
}

}  // namespace

void WorkerRings::take_notices(Time now, bool& worked) {
    for (const std::unique_ptr<WorkerLink>& link : parts_.channels.links) {
        while (parts_.controller.takes_notice()) {
            const dataplane::Notice* notice = link->notices.front();
            if (notice == nullptr) {
                break;
            }
            parts_.slots.learn_names();  // it may be about a peer that the program has just named
            parts_.controller.on_notice(now, *notice);
            link->notices.pop();
            worked = true;
        }
    }
}

bool WorkerRings::has_notices() const {
    return std::ranges::any_of(parts_.channels.links, [](const auto& link) { return !link->notices.empty(); });
}

void WorkerRings::push_commands(bool& worked) {
    while (has_command_ || next_command()) {
        // The application must see a view change after the events of the peers it adds or removes, on any worker.
        const bool must_wait = command_.kind == dataplane::Command::Kind::view_changed && !others_have_told();
        if (must_wait || !parts_.channels.links[to_worker_]->commands.try_push(command_)) {
            return;
        }
        has_command_ = false;
        worked = true;
        shared_.wake_worker();
    }
}

/// Routes a command to the worker that owns the peer: a HELLO carries that worker's state, and the association must
/// take effect there before HELLO_DONE is sent. Commands without a peer go to the first worker.
bool WorkerRings::next_command() {
    bool has_one = parts_.controller.poll_command(command_);
    while (has_one && is_left_to_kernel(parts_.device, command_)) {
        has_one = parts_.controller.poll_command(command_);
    }
    if (has_one) {
        to_worker_ = parts_.channels.spread.owner(peer_of(command_));
        has_command_ = true;
    } else if (snapshots_.poll_command(command_)) {
        to_worker_ = snapshots_.worker();
        has_command_ = true;
    }
    return has_command_;
}

bool WorkerRings::others_have_told() const {
    return std::all_of(parts_.channels.links.begin() + 1, parts_.channels.links.end(), [](const auto& link) {
        return link->told.load(std::memory_order_acquire) == link->commands.pushed();
    });
}

bool WorkerRings::all_obeyed() const {
    return !has_command_ &&
           std::ranges::all_of(parts_.channels.links, [](const auto& link) { return link->commands.empty(); });
}

}  // namespace bowline::engine
