#include "engine/state.hpp"

#include <cstdint>
#include <functional>
#include <utility>

#include "engine/config/cpu_list.hpp"
#include "engine/config/device.hpp"
#include "engine/journal/journal_threads.hpp"

namespace bowline::detail {

EngineState::EngineState(const Config& c, engine::SimulatedMachine* machine)
    : config(c),
      roster(c),
      background{engine::background_cpus_of(c), machine},
      owner(this, c),
      holds(c.held_max, c.mode == Config::Mode::dedicated),
      channels(c.workers, static_cast<std::uint16_t>(roster.capacity()), engine::has_host_device(c)) {
    owner.batch.engine = this;
    roster.slots().set_on_bound(std::bind_front(&PeerHandles::on_bound, &handles));
    owners_end.watch_this_thread();
}

void EngineState::on_owners_end() {
    owner.shared_thread().store(ended_thread_token());
    peers.for_attached([](PeerState& peer) { peer.on_thread_end(thread_token()); });
}

EngineState::~EngineState() { end_threads(*this); }

Result<void> EngineState::check_running() const {
    if (!owner.is_caller()) {
        return not_owner_error("engine");
    }
    if (stop.has_begun()) {
        return Error{Error::Kind::misuse, kStoppedEngine};
    }
    return control->has_failed() ? engine::ControlThread::failure() : Result<void>();
}

Result<void> EngineState::post(engine::ControlRequest request) const {
    request.made_at = clock.now();
    const auto posted = stop.has_begun() ? engine::ControlInbox::Posted::closed : control->post(std::move(request));
    switch (posted) {
        case engine::ControlInbox::Posted::yes:
            return {};
        case engine::ControlInbox::Posted::full:
            return Error{Error::Kind::system, "too many requests are pending: poll and try again"};
        case engine::ControlInbox::Posted::closed:
            break;
    }
    return control->has_failed() ? engine::ControlThread::failure() : Error{Error::Kind::misuse, kStoppedEngine};
}

}  // namespace bowline::detail
