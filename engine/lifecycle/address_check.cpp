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

Result<Duration> address_probe_duration() {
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

Result<void> await_address_probe(const Config& config, const control::Controller& controller,
                                 const dataplane::Transport& transport, Workers& workers, Duration duration) {
    // A flapping link restarts the probe.
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::nanoseconds((duration + Duration::s(2)).ns());
    while (controller.address_status().state == AddressStatus::State::probing && transport.link().up &&
           std::chrono::steady_clock::now() < deadline) {
        workers.turn_unread();
        std::this_thread::sleep_for(std::chrono::microseconds(200));
    }
    if (const AddressStatus status = controller.address_status(); status.state == AddressStatus::State::taken) {
        return Error{Error::Kind::system,
                     control::address_taken_text(status.taken_of(own_address(config)), status.holder)};
    }
    return {};
}

}  // namespace bowline::engine
