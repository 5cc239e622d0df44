// The calls with which a program explains the state of its node.
#include <cstddef>
#include <new>
#include <optional>
#include <string_view>

#include "bowline/engine.hpp"
#include "engine/state.hpp"
#include "os/memory_limit.hpp"
#include "protocol/check.hpp"
#include "protocol/printable.hpp"

namespace bowline {

Result<Health> Engine::health() const try {
    BOWLINE_TRY(detail::check_handle(state_.get()));
    Health health{.device_error = state_->control->device_trouble()};
    health.has_seen_peer = state_->handles.has_met_former_peer;
    for (std::size_t peer = 0; peer < state_->roster.size(); ++peer) {
        if (state_->control->has_met(peer)) {
            health.has_seen_peer = true;
        } else if (state_->roster.is_configured(peer)) {
            health.unseen_peers.emplace(state_->roster.name(peer), state_->roster.address(peer));
        }
    }
    if (state_->config.views == Config::Views::etcd) {
        const Result<engine::Report> report = state_->admin->view();
        const engine::etcd::Status etcd = report && report->etcd ? *report->etcd : engine::etcd::Status();
        health.is_etcd_connected = etcd.connected;
        health.etcd_endpoint = etcd.endpoint;
        health.etcd_error = report ? etcd.trouble : report.error().message;
    }
    return health;
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

void Engine::log(Config::LogLevel level, std::string_view text) const try {
    if (state_ != nullptr && !detail::is_inherited()) {
        state_->control->log(static_cast<control::LogLevel>(level), protocol::printable(text));
    }
} catch (const std::bad_alloc&) {
    return;  // the line is dropped
}

std::optional<NicClock> Engine::nic_clock() const {
    const bool is_running = state_ != nullptr && state_->owner.is_caller() && !state_->stop.has_begun();
    const std::optional<dataplane::CardTime> card =
        is_running ? state_->runtime->transport().card_time() : std::nullopt;
    return card ? std::optional(NicClock{card->ns_since_arrival, card->hz, card->drift_ppm}) : std::nullopt;
}

}  // namespace bowline
