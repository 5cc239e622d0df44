// The words in which the subcommands of `bowline journal` name a journal log or a gap.
#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include <fmt/format.h>

#include "tools/journal/commands.hpp"
#include "tools/support/text.hpp"

namespace bowline::tools {

namespace {

const char* fate_of(JournalEntry::Cause cause) {
    switch (cause) {
        case JournalEntry::Cause::expired:
            return "are no longer kept";
        case JournalEntry::Cause::not_recorded:
            return "were not recorded";
        case JournalEntry::Cause::truncated:
            return "are cut off from";
        case JournalEntry::Cause::missing:
            return "are missing with";
        case JournalEntry::Cause::foreign:
            return "are displaced by the foreign file";
        case JournalEntry::Cause::damaged:
        case JournalEntry::Cause::none:
            break;
    }
    return "are damaged in";
}

}  // namespace

Result<std::vector<JournalLog>> list_journal_folder(const std::string& folder) {
    Result<std::vector<JournalLog>> logs = list_journal(folder);
    if (std::error_code unknown; !logs && !folder.empty() && !std::filesystem::exists(folder, unknown) && !unknown) {
        return Error{logs.error().kind,
                     fmt::format("there is no journal directory '{}'; check the path", printable(folder))};
    }
    return logs;
}

std::string journal_id_text(std::uint64_t id) { return fmt::format("{:016x}", id); }

std::string journal_publisher_word(const JournalLog& log) {
    std::string word = printable(log.publisher);
    std::ranges::replace(word, ' ', '_');
    return word;
}

std::string journal_log_text(const JournalLog& log) {
    return printable(fmt::format("'{}' from '{}'", log.topic, log.publisher));
}

std::string journal_gap_text(const JournalLog& log, const JournalEntry& gap) {
    return fmt::format("messages {}..{} of {} {}{}{}", gap.number, gap.last, journal_log_text(log), fate_of(gap.cause),
                       gap.file.empty() ? "" : " ", printable(gap.file));
}

}  // namespace bowline::tools
