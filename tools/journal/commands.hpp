#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bowline/journal.hpp"
#include "tools/cli/command.hpp"

namespace bowline::tools {

// The subcommands of `bowline journal`, and the words that they share.

void add_journal_list(Command& journal, Run& chosen);
void add_journal_verify(Command& journal, Run& chosen);
void add_journal_cat(Command& journal, Run& chosen);

/// Like list_journal(), with an error in the command's words if the folder does not exist.
Result<std::vector<JournalLog>> list_journal_folder(const std::string& folder);
/// The 16 hexadecimal digits of a log's id or an epoch.
std::string journal_id_text(std::uint64_t id);
/// The publisher's name as one word. That of a replica's journal log has a space.
std::string journal_publisher_word(const JournalLog& log);
/// `'orders' from 'desk'`, safe on a terminal.
std::string journal_log_text(const JournalLog& log);
/// `messages 3..7 of 'orders' from 'desk' are damaged in FILE`, safe on a terminal.
std::string journal_gap_text(const JournalLog& log, const JournalEntry& gap);

}  // namespace bowline::tools
