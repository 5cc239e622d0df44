#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/config.hpp"
#include "bowline/result.hpp"
#include "dataplane/ingest/format.hpp"
#include "dataplane/ingest/line.hpp"

// The ingests of a configuration. Pure; any thread.

namespace bowline::engine {

// — what an ingest means: ingest.cpp —

/// What is wrong with an ingest, and the key that says it.
struct IngestFault {
    std::string_view key;
    std::string text;
};

/// Whether the line is a *source*, which is written `TOPIC@NODE`: the topic of that node's ingest.
inline bool is_source(std::string_view line) { return line.contains('@'); }
/// Parses `ADDRESS:PORT` with its options.
Result<dataplane::ingest::Line> parse_line(std::string_view text);
/// Checks an ingest by itself, and against the `earlier` ones.
std::optional<IngestFault> fault_of_ingest(std::span<const IngestConfig> earlier, const IngestConfig& ingest);
/// For Config::validate(): also checks the node's own ingests against its device and its addresses.
std::optional<std::string> check_ingests(const Config& config);

/// Those that this node runs.
std::vector<IngestConfig> own_ingests(const Config& config);
/// `capture` and `more_captures`, sorted. Ingests for which these are equal share a reader.
std::vector<std::string> captures_of(const IngestConfig& ingest);
/// These two need a valid configuration.
dataplane::ingest::Format format_of(const IngestConfig& ingest);
/// The lines of own_ingests() that have no capture, in order, without the sources.
std::vector<dataplane::ingest::Line> live_lines(const Config& config);

/// Each change needs a restart.
std::vector<ConfigChange> compare_ingests(const std::vector<IngestConfig>& running,
                                          const std::vector<IngestConfig>& wanted);
/// Carries what a program has changed in the `loaded` ingests over to the `fresh` ones of the file. Returns whether
/// that overrules a change in the file.
bool keep_ingests(const std::vector<IngestConfig>& loaded, const std::vector<IngestConfig>& given,
                  std::vector<IngestConfig>& fresh);

// — how one is written: ingest_keys.cpp —

/// Appends the ingest that `TOPIC KEY=VALUE...` describes. Returns an error instead, if there is one.
std::optional<std::string> append_ingest(std::vector<IngestConfig>& ingests, std::string_view text);
/// The section of docs/reference/CONFIGURATION.md.
std::string ingest_reference();

}  // namespace bowline::engine
