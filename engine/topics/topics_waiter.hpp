#pragma once

#include <cstdint>
#include <utility>

#include "bowline/result.hpp"
#include "engine/threads/clock.hpp"
#include "engine/waiting/waiter.hpp"
#include "os/descriptor.hpp"

namespace bowline::engine {

struct Topics;

/// Lets the owner sleep until its topics have work. Thread: the owner.
class TopicsWaiter final : public Waiter::Guest {
public:
    struct Descriptors {
        static Result<Descriptors> open(SimulatedMachine* machine);

        os::Descriptor epoll;  ///< the timer, and the alarms of publishers on this machine
        os::Descriptor timer;
        SimulatedMachine* machine = nullptr;  ///< takes the place of both
    };

    TopicsWaiter(Topics& topics, const Clock& clock, Descriptors descriptors)
        : topics_(topics),
          clock_(clock),
          epoll_(std::move(descriptors.epoll)),
          timer_(std::move(descriptors.timer)),
          machine_(descriptors.machine) {}

    [[nodiscard]] int descriptor() const override { return epoll_.get(); }
    [[nodiscard]] bool has_work() override;
    [[nodiscard]] bool arm() override;

private:
    Topics& topics_;
    const Clock& clock_;
    os::Descriptor epoll_;
    os::Descriptor timer_;
    SimulatedMachine* machine_;
    protocol::Time timer_at_ = protocol::Time::never();
    struct {
        protocol::Time at;          ///< when arm() first found the device full
        std::uint64_t packets = 0;  ///< that had been sent by then
    } blocked_;
};

}  // namespace bowline::engine
