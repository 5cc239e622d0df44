#pragma once

#include <cstdint>
#include <string_view>

#include "dataplane/ingest/run_facts.hpp"

/// The rules that tell a copy from a restart. The table of the same name in docs/reference/details/FEED_FORMATS.md has
/// them in their order. Pure; any thread.
namespace bowline::dataplane::ingest {

/// What a datagram is to the run that its line is in.
enum class Verdict : std::uint8_t {
    fits,         ///< nothing says that it is of another run
    old,          ///< it is proved to begin no run, whatever its number
    earlier_run,  ///< see earlier_run_of()
    restart,      ///< it may begin a run
    jump,         ///< it may have a wild number
};

struct RestartRule {
    std::string_view name;
    Verdict verdict = Verdict::fits;
    bool (*applies)(const RunCase&) = nullptr;
};

/// The first rule that applies. The last one always does.
[[nodiscard]] const RestartRule& restart_rule_for(const RunCase& it);
/// For Verdict::earlier_run. RunHistory::kBygone if it has no record.
[[nodiscard]] Run earlier_run_of(const RunCase& it);

// Two of the rules, which also decide whether a held datagram is believed.

/// A lower number was sent later.
[[nodiscard]] bool is_sent_later(const RunCase& it);
/// The line's run goes on, while the one that has replaced it fell silent at once.
[[nodiscard]] bool outlives_newest(const RunCase& it);

}  // namespace bowline::dataplane::ingest
