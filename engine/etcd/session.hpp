#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <thread>
#include <vector>

#include "control/log.hpp"
#include "control/member_list.hpp"
#include "control/registration.hpp"
#include "engine/etcd/endpoints.hpp"
#include "engine/etcd/gateway.hpp"
#include "engine/etcd/status.hpp"
#include "engine/members/member_store.hpp"
#include "engine/threads/clock.hpp"
#include "protocol/random.hpp"

namespace bowline::engine::etcd {

/// The thread that talks to etcd: keeps this node's entry there and follows the others'. After any failure it moves to
/// the next endpoint, lists again and watches from that revision, for ever.
class Session final : public MemberStore {
public:
    /// Called on the session's thread.
    struct Hooks {
        control::LogSink log;
        std::function<void()> has_entries;
        std::function<protocol::wire::MacAddress()> own_mac;  ///< empty: it is not published
        std::function<std::uint16_t()> full_at{};             ///< for MemberEntry::full_at; may be empty
    };

    Session(const Config& config, control::MemberEntry self, const Clock& clock, Hooks hooks);
    ~Session() override { Session::stop(); }

    Result<void> start() override;
    void publish_key(const protocol::PublicKey& key) override;
    void stop() override;
    [[nodiscard]] std::optional<std::vector<control::MemberEntry>> take_entries() override;
    void set_peers(control::Registration::Peers peers) override { peers_ = peers; }
    [[nodiscard]] Status status() const override;

private:
    void run();
    Result<void> step();
    Result<void> follow();
    Result<bool> is_current();
    Result<void> list();
    Result<void> refuse_stray();
    bool has_lost_history();
    Result<void> restore_revocations();
    void note_revocations(const std::vector<control::MemberEntry>& entries);
    Result<void> keep_lease();
    Result<void> settle_own_entry();
    void on_success();
    void on_failure(const Error& error);
    void publish(const std::optional<Result<void>>& start_outcome);

    Endpoints endpoints_;
    const protocol::Duration lease_time_;
    const protocol::Duration timeout_;
    const bool trusts_etcd_;  ///< with keys
    Clock clock_;
    Hooks hooks_;
    protocol::Random random_;
    Http http_;
    Gateway gateway_;
    control::MemberList list_;
    control::Registration registration_;
    std::vector<control::MemberEntry> handed_over_;
    std::set<protocol::KeyBytes> revoked_;  ///< all that etcd has ever listed
    std::string own_key_revoked_;           ///< what to tell the user; empty if it is not
    Status status_;
    Gateway::LeaseId lease_ = 0;
    std::size_t failures_ = 0;      ///< since the last connection that lasted
    std::size_t unlisted_ = 0;      ///< failures since `behind_since_`
    std::optional<Error> refusal_;  ///< of credentials, by any endpoint
    protocol::Time connected_at_;
    protocol::Time behind_since_ = protocol::Time::never();  ///< the first stale listing since the last good one
    bool is_watching_ = false;
    std::size_t counts_ = 0;  ///< checks in a row that only counted the entries
    protocol::Time check_at_;
    protocol::Time renew_at_;
    protocol::Time warn_at_;
    bool has_warned_ = false;
    bool has_explained_ = false;  ///< a failure that needs an operator, since the last success
    bool has_warned_of_revocations_ = false;
    std::atomic<control::Registration::Peers> peers_{control::Registration::Peers::none};

    mutable std::mutex mutex_;  ///< guards the next three members
    Status published_;
    std::optional<protocol::PublicKey> public_key_;
    std::optional<std::vector<control::MemberEntry>> entries_;
    std::optional<Result<void>> start_outcome_;
    std::condition_variable started_;
    std::thread thread_;
};

}  // namespace bowline::engine::etcd
