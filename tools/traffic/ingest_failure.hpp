#pragma once

#include <string>

#include <fmt/format.h>

#include "bowline/message.hpp"

namespace bowline::tools {

/// The error with which a command ends after the event `ingest_failed`.
inline std::string describe_ingest_failure(const Event& event) {
    return fmt::format("the capture that was played on '{}' is incomplete: the node '{}' has logged why", event.topic(),
                       event.peer.name());
}

}  // namespace bowline::tools
