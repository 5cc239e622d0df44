#pragma once

#include "bowline/result.hpp"
#include "dataplane/topics/log_writer.hpp"
#include "os/descriptor.hpp"

namespace bowline::engine {

/// Puts a copy of a shared topic log in the place of the original, at the same address. Threads of this process go on
/// reading without noticing. Other processes keep the original, which gets no more messages and tells them so.
///
/// `exported` is a descriptor of the original. Returns a read-only descriptor of the copy. That is empty if the process
/// is short of descriptors, and the copy is then private. After an error nothing has changed. Thread: the publishing
/// one.
Result<os::Descriptor> move_log(const dataplane::topics::TopicWriter& writer, const os::Descriptor& exported);

}  // namespace bowline::engine
