#include "engine/replicas/kept_records.hpp"

#include <cstddef>
#include <filesystem>
#include <system_error>
#include <utility>

#include "engine/errors.hpp"
#include "engine/replicas/record_json.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

namespace {

bool is_named_record(const std::string& text) { return read_record(text) && !etcd_cluster_in(text).empty(); }

}  // namespace

KeptRecords::KeptRecords(const std::string& journal, protocol::LogSink log)
    : files_(make_folder_store(journal)), log_(std::move(log)) {}

/// The text is empty for a file that is damaged, so keep() replaces it.
RecordStore::Stored& KeptRecords::kept(const std::string& topic) {
    const auto [entry, is_new] = kept_.try_emplace(topic);
    if (is_new) {
        const Result<RecordStore::Stored> stored = files_->read({&topic, 1}).front();
        entry->second = stored ? *stored : RecordStore::Stored();
        if (entry->second.revision != 0 && !is_named_record(entry->second.text)) {
            entry->second.text.clear();
            log_(protocol::LogLevel::warning,
                 protocol::printable(files_->place_of(topic)) +
                     " is damaged; this node writes it again once it has read its record in etcd");
        }
    }
    return entry->second;
}

void KeptRecords::keep(std::span<const std::string> topics, const RecordStore::Outcomes& records) {
    bool has_failed = false;
    for (std::size_t at = 0; at != topics.size(); ++at) {
        const etcd::ClusterId named{records[at] ? etcd_cluster_in(records[at]->text) : ""};
        const etcd::ClusterId noted{etcd_cluster_in(kept(topics[at]).text)};
        if (named.text.empty() || named == noted || !read_record(records[at]->text)) {
            continue;
        }
        if (!has_failed && write(topics[at], records[at]->text)) {
            return;
        }
        has_failed = true;
        // After a restart, the old file would name a former home. To empty it takes no room on the disk.
        if (!named.continues(noted)) {
            std::error_code ignored;
            std::filesystem::resize_file(files_->place_of(topics[at]), 0, ignored);
        }
    }
}

bool KeptRecords::write(const std::string& topic, const std::string& record) {
    RecordStore::Stored& file = kept(topic);
    const RecordStore::Swap swap{topic, file.revision, record};
    const Result<RecordStore::Stored> written = files_->swap({&swap, 1}).front();
    if (written && written->text == record) {
        file = *written;
        has_warned_ = false;
        return true;
    }
    if (written) {  // the file has changed, so the next attempt needs its revision
        file.revision = written->revision;
    } else if (!std::exchange(has_warned_, true)) {
        log_(protocol::LogLevel::warning,
             "this node cannot note which etcd cluster has its records: " + written.error().message);
    }
    return false;
}

Result<void> KeptRecords::check(std::span<const std::string> topics) {
    for (const std::string& topic : topics) {
        const Result<RecordStore::Stored> writable = files_->try_write({&topic, 1}).front();
        BOWLINE_TRY(writable);
        const Result<RecordStore::Stored> stored = files_->read({&topic, 1}).front();
        BOWLINE_TRY(stored);
        if (stored->revision != 0 && !is_named_record(stored->text)) {
            return system_error(protocol::printable(files_->place_of(topic)) +
                                " is damaged; delete it if you are sure that the other replicas use this etcd cluster");
        }
    }
    return {};
}

bool KeptRecords::has_moved(const std::string& topic, const std::string& record, const etcd::ClusterId& cluster) {
    const std::string& text = kept(topic).text;
    const auto known = read_record(text);
    const auto found = read_record(record);
    return known && found && !cluster.continues({etcd_cluster_in(text)}) &&
           std::pair(found->epoch, found->version) <= std::pair(known->epoch, known->version);
}

}  // namespace bowline::engine
