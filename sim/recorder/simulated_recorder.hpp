#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "journal/fault.hpp"
#include "journal/recorder/recorder.hpp"
#include "sim/clock.hpp"
#include "sim/journal/machine.hpp"
#include "sim/topics/topic_oracle.hpp"
#include "topics/poll/manager.hpp"

namespace bowline::sim {

/// Runs the production journal::Recorder in a simulated process, as `bowline sub --journal` does. Where that command
/// would exit with an error, this closes the recorder, and opens it again after a pause.
class SimulatedRecorder {
public:
    /// The references outlive the recorder.
    struct Parts {
        NodeId node;
        const Clock& clock;
        Machine& machine;
        TopicOracle& oracle;
        topics::TopicManager& manager;
    };

    SimulatedRecorder(Parts parts, topics::Interest interest, Duration sync_delay)
        : parts_(parts), interest_(std::move(interest)), sync_delay_(sync_delay) {}

    [[nodiscard]] const std::string& pattern() const { return interest_.pattern; }
    /// Opens the recording or writes to it, if that is due.
    void turn(Time local);
    void on_item(const std::string& publisher, const topics::Feed& feed, const topics::Item& item);
    /// Closes the recording for good. In a stop, the subscription stays if a message is not stored.
    void close(bool is_stop);

    [[nodiscard]] bool has_room() const { return recorder_ == nullptr || recorder_->has_room(); }
    /// Call after anything that may have given it work.
    [[nodiscard]] Time deadline(Time local);
    [[nodiscard]] bool is_busy() const { return recorder_ != nullptr ? !recorder_->has_stored_all() : !is_closed_; }
    /// A crash has fallen into a call of the disk.
    [[nodiscard]] bool has_died() const { return parts_.machine.disk().is_down(); }

private:
    [[nodiscard]] journal::Recorder::Options recorder_options() const;
    void open(Time local);
    void end(bool is_stop);
    /// Shows the oracle a fault, unless the process has died.
    [[nodiscard]] bool has_succeeded(const journal::Outcome<void>& outcome) const;
    void mark_stored();

    const Parts parts_;
    topics::Interest interest_;
    const Duration sync_delay_;
    std::unique_ptr<journal::Recorder> recorder_;  ///< null while the recording is not open
    std::uint64_t subscription_ = 0;
    Time step_at_;  ///< of the next open or write
    bool is_closed_ = false;
};

}  // namespace bowline::sim
