#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "dataplane/transport.hpp"
#include "engine/members/host_group.hpp"
#include "engine/threads/clock.hpp"
#include "engine/waiting/waiter.hpp"
#include "os/descriptor.hpp"
#include "protocol/time.hpp"

namespace bowline::engine {

/// The Waiter of a thread that is the worker. It also waits for the transport, the neighbours and a timer, and the
/// control thread rings for its commands.
class InlineWaiter final : public Waiter {
public:
    /// What the waiter needs of the worker.
    class Worker {
    public:
        struct Outlook {
            std::uint64_t packets_moved = 0;  ///< ever, in both directions
            bool is_readable = false;
            bool has_to_send = false;
            bool has_backlog = false;  ///< see HostPort
            bool was_idle = false;     ///< in its last turn
        };
        Worker() = default;
        virtual ~Worker() = default;
        Worker(const Worker&) = delete;
        Worker& operator=(const Worker&) = delete;

        [[nodiscard]] virtual Outlook outlook() const = 0;
        virtual void end_glances() = 0;
        /// Polls the port, and looks at the timers.
        [[nodiscard]] virtual bool finds_work(protocol::Time now) = 0;
        /// Returns the next deadline.
        virtual protocol::Time fall_asleep(protocol::Time now, bool was_awake) = 0;
        virtual void wake_up() = 0;
    };

    /// `host` may be nullptr. All stay valid until close().
    InlineWaiter(Setup setup, Worker& worker, dataplane::Transport& transport, HostGroup* host, const Clock& clock)
        : Waiter(std::move(setup)), worker_(worker), transport_(transport), host_(host), clock_(clock) {}

    void before_poll() override;
    void on_refused(dataplane::PeerIndex /*peer*/) override { refused_ = true; }

private:
    bool attach(int epoll) override;
    void detach() override { device_.reset(); }
    bool has_own_work() override;
    bool arm_sources() override;
    void suspend() override;
    bool resume() override;
    bool has_made_room() override;
    void set_timer(protocol::Time now, protocol::Time deadline);

    Worker& worker_;
    dataplane::Transport& transport_;
    HostGroup* host_;
    Clock clock_;
    os::Descriptor timer_;
    protocol::Time timer_at_;
    std::unique_ptr<dataplane::DeviceAlarm> device_;
    std::uint64_t moved_before_ = 0;
    bool asleep_ = false;
    bool refused_ = false;
    bool stuck_ = false;  ///< the last poll had packets to send, and the device took none
};

}  // namespace bowline::engine
