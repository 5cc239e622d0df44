#include "engine/lifecycle/address_check.hpp"

#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <thread>

#include "control/link/address_probe.hpp"
#include "engine/config/address.hpp"
#include "protocol/settings_text.hpp"

namespace bowline::engine {

using control::AddressStatus;
using protocol::Duration;
using protocol::Time;

namespace {

Result<Duration> probe_duration() {
    const char* const text = std::getenv("BOWLINE_ADDRESS_PROBE_MS");
    if (text == nullptr || *text == '\0') {
        return Duration::ms(100);
    }
    const std::optional<std::int64_t> ms = protocol::parse_integer(text);
    if (!ms || *ms < 0 || *ms > 10'000) {
        return Error{Error::Kind::configuration,
                     "environment variable BOWLINE_ADDRESS_PROBE_MS: expected milliseconds from 0 (no probe) to 10000"};
    }
    return Duration::ms(*ms);
}

bool may_have_other_hosts(const dataplane::DeviceSpec& spec) {
    return !spec.shares_memory() && spec.kind != dataplane::DeviceKind::host &&
           spec.kind != dataplane::DeviceKind::null && spec.option("rx_pcap") == nullptr;
}

/// The application cannot poll yet. Nothing is read, so it misses no event.
void turn_inline_worker(detail::EngineState& state) {
    state.worker->receive(state.now);
    state.worker->send(state.now);
    state.control->worker_turned(*state.links.front());
}

}  // namespace

Result<void> start_control_and_check_address(detail::EngineState& state) {
    const Result<Duration> duration = probe_duration();
    if (!duration) {
        return duration.error();
    }
    const bool is_behind_share = state.host != nullptr && state.control->follow(*state.host);
    if (duration->ns() > 0 && (is_behind_share || may_have_other_hosts(state.device->spec()))) {
        state.controller->probe_address_first(*duration);
    }
    state.control->start();

    const Time deadline = state.clock.now() + *duration + Duration::s(2);  // a flapping link restarts the probe
    while (state.controller->address_status().state == AddressStatus::State::probing && state.device->link_up() &&
           state.now < deadline) {
        state.now = state.clock.now();
        if (!state.is_dedicated()) {
            turn_inline_worker(state);
        }
        std::this_thread::sleep_for(std::chrono::microseconds(200));
    }
    if (const AddressStatus status = state.controller->address_status(); status.state == AddressStatus::State::taken) {
        return Error{Error::Kind::system,
                     control::address_taken_text(status.taken_of(own_address(state.config)), status.holder)};
    }
    return {};
}

}  // namespace bowline::engine
