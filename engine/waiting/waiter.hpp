#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>

#include "bowline/result.hpp"
#include "dataplane/control_messages.hpp"
#include "dataplane/dpdk/queue_alarm.hpp"
#include "engine/threads/alarm.hpp"
#include "os/unique_fd.hpp"
#include "protocol/time.hpp"

namespace bowline::detail {

class Batch;
struct Conversation;
struct EngineState;

/// Lets a polling thread sleep until its next poll has work. It exists from that thread's first wait() or descriptor().
///
/// In dedicated mode the workers ring the thread's Alarm. In inline mode the thread is the worker, so it also waits for
/// the device and for a timer, and the control thread rings for its commands.
///
/// Thread: the polling one.
class Waiter {
public:
    /// `conversation`: the thread's, or nullptr in inline mode.
    Waiter(EngineState& engine, Conversation* conversation, std::shared_ptr<engine::Alarm> alarm)
        : engine_(engine), conversation_(conversation), alarm_(std::move(alarm)) {}
    Result<void> open();
    /// Lets go of the device and the workers. The descriptor stays readable.
    void close();

    /// From now on, every poll leaves the descriptor up to date.
    int descriptor();
    /// `frame`: on the stack, of the program's call; see ReleasedPoll.
    Result<bool> wait(std::chrono::nanoseconds timeout, const void* frame);

    /// Needed in inline mode only.
    void before_poll();
    void after_poll();
    /// Inline mode: a message that was accepted between polls needs one to leave.
    void on_accepted();
    /// A send to the peer was back-pressured.
    void on_refused(dataplane::PeerIndex peer);

private:
    [[nodiscard]] const Batch& polled_batch() const;
    [[nodiscard]] bool is_owners() const;
    [[nodiscard]] bool has_work();
    /// Prepares for sleep. False if there is work instead.
    [[nodiscard]] bool arm();
    [[nodiscard]] bool arm_worker();
    void set_timer(protocol::Time now, protocol::Time deadline);
    [[nodiscard]] std::uint64_t packets_moved() const;

    EngineState& engine_;
    Conversation* conversation_;
    std::shared_ptr<engine::Alarm> alarm_;
    os::UniqueFd epoll_;
    bool exported_ = false;
    bool has_room_ = false;   ///< seen, and not followed by a poll yet
    bool stop_seen_ = false;  ///< `ctl stop` wakes once

    // inline mode
    os::UniqueFd timer_;
    protocol::Time timer_at_;
    std::optional<dataplane::dpdk::QueueAlarm> device_;
    std::uint64_t moved_before_ = 0;
    bool asleep_ = false;
    bool refused_ = false;
    bool stuck_ = false;  ///< the last poll had packets to send, and the device took none
};

}  // namespace bowline::detail
