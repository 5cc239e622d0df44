#pragma once

#include <cstdint>
#include <string>

#include "journal/disk.hpp"
#include "journal/writer.hpp"

namespace bowline::topics::replicas {

/// The journal that gets what the replica's log at that path gives up for that history.
[[nodiscard]] std::string discarded_journal(const std::string& log, std::uint64_t history);

/// Copies the log's messages from `first` on to there, durably (R41). After a fault, another call goes on. Thread: the
/// journal's writing one.
journal::Outcome<void> keep_discarded(journal::Disk& disk, const journal::Writer& log, std::uint64_t first,
                                      std::uint64_t history);

}  // namespace bowline::topics::replicas
