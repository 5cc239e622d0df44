#include "engine/lifecycle/simulated_controls.hpp"

#include <memory>
#include <string>
#include <utility>

#include "engine/lifecycle/reload.hpp"
#include "engine/observe/admin.hpp"
#include "engine/operate/ctl_call.hpp"
#include "engine/operate/ctl_desk.hpp"
#include "engine/operate/services.hpp"
#include "engine/simulation/summary.hpp"
#include "engine/topics/topics.hpp"

namespace bowline::engine {

namespace {

std::string answer_operator(detail::EngineState& engine, const std::string& request) {
    if (const Result<CtlCall> call = parse_call(request); !call) {
        return write_refusal(call.error());  // also for a capture, which needs a thread and a real file
    }
    const auto kept = engine.shared_from_this();  // its program may end meanwhile
    return answer_call(
        *kept->admin, [&] { return kept->services->request_stop(); },
        [&] { return detail::reload_for_operator(*kept); }, request);
}

/// A batch or a claim may be open, so the worker receives nothing.
void transmit_beside_program(detail::EngineState& engine) {
    const SlotTable& slots = engine.roster.slots();
    for (std::size_t slot = 0; slot != slots.size(); ++slot) {
        detail::PeerState* const peer = slots.name(slot).handle;
        if (peer != nullptr && peer->index == slot && peer->accepted >= engine.machine()->claimed[slot]) {
            detail::Access::handle(*peer).transmit();
        }
    }
    if (Topics* const topics = engine.topics.get(); topics != nullptr && !engine.stop.has_begun()) {
        topics->poll.flush_if_published();
    }
    engine.runtime->workers->keep_alive(protocol::Duration::ns(engine.config.heartbeat_ns));
}

/// The worker's part of a poll that takes no items.
void turn_beside_program(detail::EngineState& engine) {
    if (engine.owner.batch.phase != detail::Batch::Phase::idle) {
        return transmit_beside_program(engine);
    }
    engine.owner.waiter->before_poll();
    Poller& poller = *engine.owner.poller;
    poller.choose([&](auto path) {
        if (engine.owner.expires) {
            decltype(path)::check_ages(poller);
        }
        decltype(path)::begin_poll(poller, 0);
        decltype(path)::end_poll(poller);
    });
    if (Topics* const topics = engine.topics.get()) {
        topics->poll.flush();
    }
    engine.owner.alarm->ring();
}

}  // namespace

SimulatedMachine::Controls controls_of(detail::EngineState& engine, std::function<void()> request_stop) {
    return {.alarm = engine.owner.alarm.get(),
            .request_stop = std::move(request_stop),
            .kill = [&engine] { detail::end_threads(engine); },
            .describe = [&engine] { return summarize(engine.roster, engine.control->view(), engine.admin->topics()); },
            .is_stop_requested = [&engine] { return engine.stop_request.is_made.load(); },
            .is_stopping = [&engine] { return engine.stop.has_begun(); },
            .answer = [&engine](const std::string& request) { return answer_operator(engine, request); },
            .turn_worker = [&engine] { turn_beside_program(engine); },
            .transmit = [&engine] { transmit_beside_program(engine); },
            .watch_sends = [&engine] { engine.owner.sends.turn_on_for_good(); }};
}

}  // namespace bowline::engine
