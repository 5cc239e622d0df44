#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "bowline/config.hpp"
#include "control/member_list.hpp"
#include "engine/etcd/cluster_id.hpp"
#include "engine/etcd/http.hpp"

namespace bowline::engine::etcd {

/// The calls that membership and replicas need of etcd's JSON gateway, and the format of the entries. Logs in when it
/// has to, and no more often, since a login costs etcd as much as hundreds of other calls. An error is of kind
/// `configuration` if credentials are at fault.
///
/// Thread: one. Every request blocks for at most `etcd_timeout`.
class Gateway {
public:
    using LeaseId = std::int64_t;
    struct Listing {
        control::StoreVersion version;
        std::size_t count = 0;  ///< of all entries
        std::vector<control::EntryChange> entries;
    };

    /// `http` must outlive this object.
    Gateway(const Config& config, Http& http);

    void use(std::string endpoint) { endpoint_ = std::move(endpoint); }
    [[nodiscard]] const std::string& endpoint() const { return endpoint_; }
    /// From now on, a request that is not answered promptly is repeated at these endpoints, and the one that answers
    /// is used. Only for a caller whose requests are safe to repeat, as get(), swap() and try_put() are.
    void repeat_among(std::vector<std::string> endpoints) { repeats_among_ = std::move(endpoints); }

    /// Asks all these endpoints at once to which etcd cluster they belong. After the first answer it waits 100 ms for
    /// the others. If `is_patient`, it waits up to a second for more than half of them to agree.
    std::vector<Result<ClusterId>> ask_clusters(const std::vector<std::string>& endpoints, bool is_patient = true);
    /// The etcd cluster that gave the last answer. This costs a request if `asks_anew`, if the member or its term has
    /// changed, and every few seconds.
    Result<ClusterId> origin(bool asks_anew = false);

    /// A linearizable read of the cluster's entries. Until the next one, an answer with another cluster id is an error.
    Result<Listing> list();
    /// Cheaper reads: only the version, at the same cost for any cluster; also the count; also the entries written
    /// after a revision.
    Result<control::StoreVersion> version();
    Result<Listing> count();
    Result<Listing> written_after(std::int64_t revision);

    /// False once list() has found that this user may read the members, but not the revoked keys.
    [[nodiscard]] bool reads_revocations() const { return reads_revocations_; }
    /// Finds out whether it may by now.
    Result<void> ask_for_revocations();
    /// Why it may not, and what to do.
    [[nodiscard]] std::string revocations_denied() const;

    /// A revocation gets no lease.
    Result<void> put(const control::MemberEntry& entry, LeaseId lease);
    /// Fails where put() would, and changes nothing.
    Result<void> try_put(const control::MemberEntry& entry);
    Result<void> remove(const control::MemberEntry& entry);

    /// A key outside the members' entries.
    struct Value {
        std::string text;
        std::uint64_t revision = 0;  ///< of its last change; 0 if it does not exist
    };
    struct Swap {
        std::string key;
        std::uint64_t revision = 0;
        std::string wanted;
    };
    // Each of these three is one request, for one or more different keys.
    Result<std::vector<Value>> get(std::span<const std::string> keys);
    /// Fails where a write of those keys would, and changes nothing.
    Result<void> try_put(std::span<const std::string> keys);
    /// Writes all if each key still has its revision, and otherwise none. Returns what they have afterwards.
    Result<std::vector<Value>> swap(std::span<const Swap> swaps);

    [[nodiscard]] std::string record_key(const std::string& topic) const;
    /// A note beside the replicas' records says in which etcd cluster they were last used. It outlasts their deletion.
    struct HomeNote {
        std::optional<ClusterId> home;
        bool has_records = false;
    };
    Result<HomeNote> home_note();
    /// Writes nothing where that topic has no record.
    Result<void> note_home(const ClusterId& home, const std::string& topic);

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

    /// As last seen. The time is in seconds since the Unix epoch.
    [[nodiscard]] std::optional<std::int64_t> server_time() const { return server_time_; }
    [[nodiscard]] std::optional<Validity> certificate() const { return certificate_; }

private:
    struct Reply;
    /// An endpoint's last refusal of a password.
    struct Refusal {
        std::string password;
        Error error;
        std::chrono::seconds pause{};
        std::chrono::steady_clock::time_point until;
    };

    /// Who gave an answer.
    struct Source {
        std::string endpoint;
        std::uint64_t cluster = 0;
        std::uint64_t member = 0;
        std::uint64_t term = 0;
        bool operator==(const Source&) const = default;
    };
    struct Origin {
        Source source;
        ClusterId cluster;
        std::chrono::steady_clock::time_point until;
    };

    Result<ClusterId> ask_cluster();
    [[nodiscard]] Result<void> check_cluster(const Reply& reply) const;
    Result<Reply> send(const char* path, const std::string& body, const std::string& token);
    Result<Reply> call(const char* path, const std::string& body);
    Result<void> log_in();
    Result<void> test_token();
    Result<Listing> read(const std::string& request);
    [[nodiscard]] std::string key_of(const control::MemberEntry& entry) const;
    [[nodiscard]] control::EntryChange change_of(const nlohmann::json& pair) const;
    [[nodiscard]] Error error_of(const Reply& reply) const;
    [[nodiscard]] std::string range(bool with_revocations) const;
    [[nodiscard]] std::string smallest_read() const;

    Config config_;
    Http& http_;
    std::string prefix_;
    std::string revoked_prefix_;  ///< sorts right before `prefix_`, so that one range has both
    bool reads_revocations_ = true;
    std::string endpoint_;
    std::vector<std::string> repeats_among_;
    std::uint64_t listed_cluster_ = 0;  ///< 0: none
    Source source_;                     ///< of the last answer
    Origin origin_;
    std::string password_;
    std::optional<std::string> token_;  ///< nullopt: not logged in; empty: etcd asks for none
    bool doubts_token_ = false;
    std::map<std::string, Refusal> refusals_;  ///< by endpoint
    std::optional<std::int64_t> server_time_;
    std::optional<Validity> certificate_;
};

}  // namespace bowline::engine::etcd
