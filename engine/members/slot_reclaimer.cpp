#include "engine/members/slot_reclaimer.hpp"

#include <algorithm>

#include "engine/members/discovery.hpp"
#include "engine/members/host_group.hpp"

namespace bowline::engine {

using dataplane::PeerIndex;
using protocol::Time;

namespace {

constexpr protocol::Duration kReclaimPause = protocol::Duration::ms(5);
/// For a slot that stays in use, for example by a Sender.
constexpr protocol::Duration kReclaimPauseMax = protocol::Duration::s(1);

}  // namespace

Time SlotReclaimer::tend(Time now, const ControlInbox& requests) {
    if (const std::uint64_t shortages = table().shortages(); std::exchange(shortages_seen_, shortages) != shortages) {
        wants_all_ = true;
    }
    if (chosen_.empty() && choose_at_ <= now && (wants_all_ || surplus() != 0)) {
        choose_at_ = now + kReclaimPause;
        choose();
        wants_all_ = wants_all_ && !chosen_.empty();
    }
    if (!chosen_.empty() && have_workers_obeyed() && release_chosen(requests)) {
        ask_at_ = now;
        ask_pause_ = {};
    }
    if (table().leaving_count() != 0 && ask_at_ <= now) {
        ask_pause_ = std::clamp(ask_pause_ * 2, kReclaimPause, kReclaimPauseMax);
        ask_at_ = now + ask_pause_;
        parts_.ask_owner();
    }
    if (const std::uint64_t frees = table().frees(); std::exchange(frees_seen_, frees) != frees) {
        if (parts_.host != nullptr) {
            parts_.host->on_room();
        }
        if (parts_.discovery != nullptr) {
            parts_.discovery->on_room();
            return now;
        }
    }
    return !chosen_.empty() ? now + kReclaimPause : table().leaving_count() != 0 ? ask_at_ : Time::never();
}

/// How many slots are to be taken from departed peers.
std::size_t SlotReclaimer::surplus() const {
    const std::size_t free = table().free_count();
    const std::size_t departed = table().capacity() - std::min(table().capacity(), free + parts_.roster.slots_in_use());
    return departed < free ? 0 : std::min(departed, departed - free + 1);
}

bool SlotReclaimer::is_departed(PeerIndex slot) const {
    return table().is_bound(slot) && !parts_.roster.is_configured(slot) && parts_.controller.has_departed(slot);
}

void SlotReclaimer::choose() {
    learn_names();
    for (PeerIndex slot = 0; slot < parts_.controller.peer_count(); ++slot) {
        if (is_departed(slot)) {
            chosen_.emplace_back(parts_.controller.changed_at(slot), slot);
        }
    }
    std::ranges::sort(chosen_);
    commands_before_.clear();
    for (const auto& link : parts_.channels.links) {
        commands_before_.push_back(link->commands.pushed());
    }
}

/// Then no command or notice about the chosen peers is under way.
bool SlotReclaimer::have_workers_obeyed() const {
    auto given = commands_before_.begin();
    return std::ranges::all_of(parts_.channels.links, [&](const auto& link) {
        return link->commands.has_popped(*given++) && link->notices.empty();
    });
}

bool SlotReclaimer::release_chosen(const ControlInbox& requests) {
    const auto kept = parts_.roster.slots().keep_slots();
    if (requests.has_posted()) {
        return false;  // reloads may have added a chosen peer, and removed it again
    }
    const std::size_t wanted = std::exchange(wants_all_, false) ? chosen_.size() : surplus();
    std::size_t released = 0;
    for (const Departure& departure : chosen_) {
        const PeerIndex slot = departure.second;
        const auto release = [&] {
            parts_.roster.slots().begin_leaving(slot, parts_.controller.handshake(slot).history());
            return true;
        };
        if (released < wanted && is_departed(slot) && parts_.controller.changed_at(slot) == departure.first &&
            (parts_.host != nullptr ? parts_.host->release_if_idle(slot, release) : release())) {
            ++released;
        }
    }
    chosen_.clear();
    return released != 0;
}

}  // namespace bowline::engine
