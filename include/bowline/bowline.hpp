#pragma once

/// @file
/// Bowline: reliable, ordered, exactly-once messaging between nodes, at device speed. See README.md.
#include "bowline/clock.hpp"           // IWYU pragma: export
#include "bowline/config.hpp"          // IWYU pragma: export
#include "bowline/engine.hpp"          // IWYU pragma: export
#include "bowline/journal.hpp"         // IWYU pragma: export
#include "bowline/merged_journal.hpp"  // IWYU pragma: export
#include "bowline/message.hpp"         // IWYU pragma: export
#include "bowline/peer.hpp"            // IWYU pragma: export
#include "bowline/peer_group.hpp"      // IWYU pragma: export
#include "bowline/recorder.hpp"        // IWYU pragma: export
#include "bowline/result.hpp"          // IWYU pragma: export
#include "bowline/sender.hpp"          // IWYU pragma: export
#include "bowline/topic.hpp"           // IWYU pragma: export
#include "bowline/topic_list.hpp"      // IWYU pragma: export
#include "bowline/waker.hpp"           // IWYU pragma: export
