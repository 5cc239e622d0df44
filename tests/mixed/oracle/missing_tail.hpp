#pragma once

#include <string>

#include "tests/mixed/oracle/reader_ledger.hpp"

namespace bowline::mixed {

/// A reader has had neither the last messages of a topic nor a gap for them. Returns the cause of that failure, or an
/// empty string if the manual allows it: see "Closing a topic" in docs/reference/details/TOPICS.md.
std::string judge_missing_tail(const ReaderLedger& ledger, const Opening& opening);

}  // namespace bowline::mixed
