#pragma once

#include "dataplane/ingest/run_facts.hpp"

/// The rules by which a line joins a run that other lines have begun. The table of the same name in
/// docs/reference/details/FEED_FORMATS.md has them in their order. Pure; any thread.
namespace bowline::dataplane::ingest {

/// For a line whose run other lines have left. 0 if it stays in its own.
[[nodiscard]] Run run_to_join(const RunCase& it);

}  // namespace bowline::dataplane::ingest
