#pragma once

#include "journal/folder.hpp"

namespace bowline::journal {

/// Call after Folder::open(), before any Writer is opened. A power cut may leave a log's mark behind its synced
/// messages. While the folder is locked, readers of a topic that delivers only synced messages stop at the mark. So
/// this syncs each such log that was not closed, and moves its mark to the end. A log with a fault is left to recovery.
/// Returns whether the folder has any log.
bool restore_marks(Folder& folder);

}  // namespace bowline::journal
