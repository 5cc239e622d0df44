#pragma once

#include <atomic>
#include <cstdint>

#include "protocol/time.hpp"

namespace bowline::polling {

/// The stages of an orderly stop (R12). The program goes on polling, and calls advance() between its polls. The order
/// lets each end know what became of every message: what the node has accepted leaves first, then it admits nothing
/// more, then its handler gets what was admitted, and only then does it tell its peers where it has stopped.
///
/// Thread: the polling one, but any may read the stage. Pure.
class Stop {
public:
    enum class Stage : std::uint8_t { running, draining, handing_out, saying_farewell, reporting, done };

    [[nodiscard]] Stage stage() const { return stage_; }
    [[nodiscard]] bool has_begun() const { return stage_ != Stage::running; }
    [[nodiscard]] bool is_done() const { return stage_ == Stage::done; }
    /// Whether messages that were accepted and are queued outside the worker may still be given to it.
    [[nodiscard]] bool sends_accepted() const { return stage_ <= Stage::draining; }
    /// When the present stage waits no longer for other nodes or threads.
    [[nodiscard]] protocol::Time deadline() const { return deadline_; }
    /// Whether draining has ended at its deadline.
    [[nodiscard]] bool has_lingered() const { return has_lingered_; }

    void begin(protocol::Time now, protocol::Duration linger) { enter(Stage::draining, now + linger); }
    /// Leaves out the remaining stages.
    void end() { stage_ = Stage::done; }

    /// Goes on by one stage, if it can. `node.workers()` has the steps of a stop that WorkerPoll has.
    template <typename Node>
    void advance(Node node, protocol::Time now) {
        auto& workers = node.workers();
        const bool is_late = now >= deadline_;
        switch (stage()) {
            case Stage::running:
            case Stage::done:
                break;
            case Stage::draining:
                // Without a handler, only Senders would hear how the peers' applications have fared.
                has_lingered_ = !node.drain(is_late) || !workers.drained(!is_unread || node.has_senders());
                if (!has_lingered_ || is_late) {
                    node.give_up_submissions();
                    workers.stop_admitting();
                    stage_ = Stage::handing_out;
                }
                break;
            case Stage::handing_out:
                // Nothing is admitted any more, so this ends, and what the peers are then told is final.
                if ((is_unread || !node.has_unread()) && (is_late || !node.other_threads_have_unread())) {
                    if (is_unread && !is_in_doubt) {
                        workers.stop_reading();
                    }
                    node.begin_farewell();
                    enter(Stage::saying_farewell, now + kFarewellPatience);
                }
                break;
            case Stage::saying_farewell:
                if (node.has_said_farewell() || is_late) {
                    workers.report_all(now);
                    enter(Stage::reporting, now + kBacklogPatience);
                }
                break;
            case Stage::reporting:
                if ((is_unread || !node.has_unread()) && (is_late || !workers.has_backlog())) {
                    stage_ = Stage::done;
                }
                break;
        }
    }

    bool is_unread = false;    ///< the stop has no handler
    bool is_in_doubt = false;  ///< the program may have had any part of a batch that it has not confirmed

private:
    /// For the control thread to have the farewell sent. A half-open handshake delays that by up to a second.
    static constexpr protocol::Duration kFarewellPatience = protocol::Duration::s(2);
    /// For a neighbour to make room for the farewell in its ring.
    static constexpr protocol::Duration kBacklogPatience = protocol::Duration::ms(200);

    void enter(Stage stage, protocol::Time deadline) {
        stage_ = stage;
        deadline_ = deadline;
    }

    std::atomic<Stage> stage_{Stage::running};
    bool has_lingered_ = false;
    protocol::Time deadline_;
};

}  // namespace bowline::polling
