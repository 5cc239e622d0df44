#pragma once

#include <cstdint>

#include "engine/control/parts.hpp"
#include "engine/control/shared.hpp"

namespace bowline::engine {

/// Tells the controller, the worker and the log when the device's link comes and goes. Thread: control.
class LinkWatch {
public:
    LinkWatch(const ControlParts& parts, ControlShared& shared) : parts_(parts), shared_(shared) {}

    [[nodiscard]] protocol::Time deadline() const { return tend_at_; }
    /// The link may have changed.
    void make_due(protocol::Time now) { tend_at_ = now; }
    void on_deadline(protocol::Time now, bool is_stopping);
    void log_device_news();

private:
    void follow_link(protocol::Time now, bool is_stopping);

    const ControlParts& parts_;
    ControlShared& shared_;
    protocol::Time tend_at_;
    std::uint64_t link_epoch_ = 0;  ///< that the controller knows; 0: it has not begun, since the link was never up
    bool link_was_up_ = false;
};

}  // namespace bowline::engine
