#pragma once

#include <map>
#include <memory>
#include <span>
#include <string>

#include "engine/etcd/cluster_id.hpp"
#include "engine/replicas/record_store.hpp"
#include "protocol/log_sink.hpp"

namespace bowline::engine {

/// Keeps each topic's record in the journal's directory, as it was first read in its present etcd cluster. A restore
/// can bring an earlier cluster back under its old id, and after a restart only these files show that it is not the
/// home.
///
/// Thread: one.
class KeptRecords {
public:
    KeptRecords(const std::string& journal, protocol::LogSink log);

    /// Takes what has been read in the home. It writes at most one file, since a failover may wait for this thread.
    void keep(std::span<const std::string> topics, const RecordStore::Outcomes& records);
    /// Whether this node has read this record, or a later one, in a cluster that `cluster` does not continue.
    [[nodiscard]] bool has_moved(const std::string& topic, const std::string& record, const etcd::ClusterId& cluster);
    /// Fails if has_moved() may miss a move, because a file is damaged or cannot be written. It looks at the disk anew.
    [[nodiscard]] Result<void> check(std::span<const std::string> topics);

private:
    [[nodiscard]] bool write(const std::string& topic, const std::string& record);
    RecordStore::Stored& kept(const std::string& topic);

    std::unique_ptr<RecordStore> files_;
    protocol::LogSink log_;
    std::map<std::string, RecordStore::Stored> kept_;
    bool has_warned_ = false;
};

}  // namespace bowline::engine
