#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bowline/config.hpp"
#include "control/member_list.hpp"
#include "engine/etcd/http.hpp"

namespace bowline::engine::etcd {

/// The calls that membership needs of etcd's JSON gateway, and the format of the entries. Logs in when it has to. An
/// error is of kind `configuration` if credentials are at fault.
///
/// Thread: one. Every request blocks for at most `etcd_timeout`.
class Gateway {
public:
    using LeaseId = std::int64_t;
    struct Listing {
        control::StoreVersion version;
        std::vector<control::EntryChange> entries;
    };

    /// `http` must outlive this object.
    Gateway(const Config& config, Http& http);

    void use(std::string endpoint) { endpoint_ = std::move(endpoint); }

    /// A linearizable read of the cluster's entries.
    Result<Listing> list();
    Result<void> put(const control::MemberEntry& entry, LeaseId lease);
    Result<void> remove(const control::MemberEntry& entry);

    Result<LeaseId> grant();
    /// Returns false if the lease has expired.
    Result<bool> keep_alive(LeaseId lease);
    /// Like keep_alive(), without renewing it.
    Result<bool> knows(LeaseId lease);
    Result<void> revoke(LeaseId lease);

    /// Starts watching the changes after `revision`, in place of any earlier watch.
    Result<void> watch(std::int64_t revision);
    /// Waits up to `patience` for changes. Error: the watch is over, and changes may have been missed.
    Result<std::vector<control::EntryChange>> changes(protocol::Duration patience);

    /// As last seen, in seconds since the Unix epoch.
    [[nodiscard]] std::optional<std::int64_t> server_time() const { return server_time_; }
    [[nodiscard]] std::optional<std::int64_t> certificate_end() const { return certificate_end_; }

private:
    struct Reply;

    Result<Reply> send(const char* path, const std::string& body);
    Result<Reply> call(const char* path, const std::string& body);
    Result<void> log_in();
    [[nodiscard]] Error error_of(const Reply& reply) const;
    [[nodiscard]] std::string range() const;

    Config config_;
    Http& http_;
    std::string prefix_;
    std::string endpoint_;
    std::string password_;
    std::optional<std::string> token_;  ///< nullopt: not logged in; empty: etcd asks for none
    std::optional<std::int64_t> server_time_;
    std::optional<std::int64_t> certificate_end_;
};

}  // namespace bowline::engine::etcd
