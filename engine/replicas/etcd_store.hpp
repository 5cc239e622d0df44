#pragma once

#include <atomic>
#include <memory>

#include "bowline/config.hpp"
#include "engine/replicas/record_store.hpp"
#include "protocol/log_sink.hpp"

namespace bowline::engine {

/// Keeps the records in one cluster among the etcd endpoints of the configuration, whose files have absolute paths.
/// `has_history` outlives the store, and says whether a replica of this node has had a record before this start.
std::unique_ptr<RecordStore> make_etcd_store(const Config& config, const std::atomic<bool>& has_history,
                                             protocol::LogSink log);

}  // namespace bowline::engine
