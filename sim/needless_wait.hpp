#pragma once

#include "sim/node.hpp"

/// The rule that a message which may be sent does not wait (R9). Whether it may be sent is judged from the numbers of
/// windows, cursors and rings, and not by the conditions that the worker uses. A timer that would find it later is no
/// excuse.
namespace bowline::sim {

/// After a step of `sender`: names what it could send to `receiver`, and has no plan to send. nullptr: nothing.
[[nodiscard]] const char* find_needless_wait(const Node& sender, const Node& receiver);

/// After a step of either node: whether a message waits for a log that its reader has read to the end, while nothing is
/// under way that would tell the writer.
[[nodiscard]] bool waits_for_finished_reader(const Node& writer, const Node& reader);

}  // namespace bowline::sim
