#pragma once

#include <optional>
#include <string>

#include "topics/replicas/record.hpp"

// A record as it is stored (docs/reference/FORMATS.md). Pure; any thread.

namespace bowline::engine {

std::string write_record(const std::string& topic, const topics::replicas::Record& record);
/// Nothing if it is malformed, or of a later format.
std::optional<topics::replicas::Record> read_record(const std::string& text);

/// The etcd cluster that a record names. Empty if it names none.
std::string etcd_cluster_in(const std::string& text);
/// `text`: a sound record.
std::string with_etcd_cluster(const std::string& text, const std::string& cluster);

}  // namespace bowline::engine
