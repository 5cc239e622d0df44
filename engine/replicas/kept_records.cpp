#include "engine/replicas/kept_records.hpp"

#include <cstddef>
#include <utility>

#include "engine/replicas/record_json.hpp"

namespace bowline::engine {

KeptRecords::KeptRecords(const std::string& journal, protocol::LogSink log)
    : files_(make_folder_store(journal)), log_(std::move(log)) {}

/// A file that is damaged names no cluster, so keep() replaces it.
RecordStore::Stored& KeptRecords::kept(const std::string& topic) {
    const auto [entry, is_new] = kept_.try_emplace(topic);
    if (is_new) {
        const Result<RecordStore::Stored> stored = files_->read({&topic, 1}).front();
        entry->second = stored ? *stored : RecordStore::Stored();
    }
    return entry->second;
}

void KeptRecords::keep(std::span<const std::string> topics, const RecordStore::Outcomes& records) {
    for (std::size_t at = 0; at != topics.size(); ++at) {
        const etcd::ClusterId named{records[at] ? etcd_cluster_in(records[at]->text) : ""};
        RecordStore::Stored& file = kept(topics[at]);
        if (named.text.empty() || named.text == etcd_cluster_in(file.text)) {
            continue;
        }
        const RecordStore::Swap swap{topics[at], file.revision, records[at]->text};
        const Result<RecordStore::Stored> written = files_->swap({&swap, 1}).front();
        if (written) {
            file = *written;
        } else if (!has_warned_) {
            log_(protocol::LogLevel::warning,
                 "this node cannot note which etcd cluster has its records: " + written.error().message);
        }
        has_warned_ = !written;
        return;
    }
}

bool KeptRecords::has_moved(const std::string& topic, const std::string& record, const etcd::ClusterId& cluster) {
    const std::string& text = kept(topic).text;
    const auto known = read_record(text);
    const auto found = read_record(record);
    return known && found && !cluster.continues({etcd_cluster_in(text)}) &&
           std::pair(found->epoch, found->version) <= std::pair(known->epoch, known->version);
}

}  // namespace bowline::engine
